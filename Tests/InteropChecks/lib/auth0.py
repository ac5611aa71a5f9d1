"""Checks cluster/examples/auth0_action.js. Each event gets a new process, so a retry can rely on no memory."""

import hmac
import json
import re
import signal
import socket
import subprocess
from pathlib import Path

from cluster import NODES, Cluster, local_cluster, substitute, wait_until

# Eight digits, so that no timestamp or hash contains a code by chance.
CODE, NEXT_CODE = "07531642", "86420975"
USER, NUMBER, KEY = "auth0|ann", "+12025550103", "key for attempt IDs"
AUTH0_LIMIT_SECONDS = 20
TOKEN = "token-of-the-identity-provider"


def follow_guide(cluster: Cluster) -> None:
    guide = Path("docs/connect/identity-providers.md").read_text()
    flow, clients = re.findall(r"```json5\n(.*?)```", guide, re.DOTALL)
    cluster.configure({"otp: {": f"{flow} sample_otp: {{"})
    secrets = substitute(cluster.secrets, {"digest_key:": clients.replace("…", TOKEN) + "digest_key:"})
    (cluster.directory / "secrets.json5").write_text(secrets)


def execute(cluster: Cluster, user: str = USER, **changes: str | None) -> str:
    """Returns what Auth0 would log. A change in capitals is to a secret, and None removes the member."""
    members = {
        "VERDICT_NODES": " ".join(node["public"] for node in cluster.file["nodes"]),
        "VERDICT_OPEN_TOKEN": TOKEN,
        "ATTEMPT_ID_KEY": KEY,
        "delivery_method": "voice",
        "message_type": "otp_verify",
        "recipient": NUMBER,
        "code": CODE,
        "as_voice": f"Your code is {CODE}.",
        "locale": "fr_CA",
    } | changes
    event = {"user": {"user_id": user} if user else {}, "secrets": {}, "notification": {}}
    for name, value in members.items():
        if value is not None:
            event["secrets" if name.isupper() else "notification"][name] = value
    done = subprocess.run(
        ["node", "Tests/InteropChecks/lib/auth0_runtime.js"],
        input=json.dumps(event),
        env=cluster.environment | {"NODE_EXTRA_CA_CERTS": str(cluster.ca)},
        capture_output=True,
        text=True,
        timeout=AUTH0_LIMIT_SECONDS,
    )
    assert done.returncode == 0, done
    with (cluster.directory / "action.log").open("a") as log:
        log.write(done.stdout + done.stderr)
    print(done.stdout, end="")
    return done.stdout


def deliver(cluster: Cluster, code: str, **changes: str | None) -> str:
    source = json.dumps([USER, NUMBER, code], separators=(",", ":"))
    attempt = "auth0-" + hmac.digest(KEY.encode(), source.encode(), "sha256").hex()[:32]
    assert execute(cluster, code=code, **changes) == f"Verdict has opened {attempt}.\n"
    return attempt


def has_code(text: str, code: str) -> bool:
    return re.search(r"\W*".join(code), text) is not None


def hear(cluster: Cluster, code: str, calls: int) -> None:
    log = cluster.directory / "phone.log"
    wait_until(f"call {calls} has ended", lambda: log.read_text().count("the call has ended") >= calls)
    heard = log.read_text()
    assert has_code(heard, code) and heard.count("rings:") == calls, heard


def bad_input(cluster: Cluster) -> None:
    for changes, reason in (
        ({"VERDICT_NODES": None}, "secret VERDICT_NODES"),
        ({"VERDICT_NODES": f"127.0.0.1:{cluster.port + 1}"}, "must be origins"),
        ({"ATTEMPT_ID_KEY": " "}, "secret ATTEMPT_ID_KEY"),
        ({"VERDICT_OPEN_TOKEN": "wrong"}, "unauthenticated"),
        ({"delivery_method": "text"}, "only voice"),
        ({"message_type": "blocked_account", "code": None}, "blocked_account message has no code"),
        ({"code": CODE + "x"}, "invalid-request in challenge.digits"),
        ({"user": ""}, "in subject"),
        ({"recipient": None}, "invalid-request in dial.to"),
        ({"recipient": "+447700900123"}, "destination-not-allowed"),
    ):
        logged = execute(cluster, **changes)
        assert logged.startswith("drop: ") and reason in logged, changes


def chosen_numbers(cluster: Cluster) -> None:
    """One user cannot ring number after number. The carrier refuses these, so the phone stays free."""
    for turn in range(6):
        logged = execute(cluster, "auth0|bob", recipient=f"+1500555000{turn % 4 + 1}", code=f"1357924{turn}")
        assert ("has opened" if turn < 5 else "attempt-limit") in logged, logged


def retries(cluster: Cluster) -> None:
    """Five retries: during the call, after it, and while the first node hangs and is dead."""
    attempt = deliver(cluster, CODE)
    deliver(cluster, CODE)
    hear(cluster, CODE, calls=1)
    deliver(cluster, CODE)
    cluster.processes["node-1"].send_signal(signal.SIGSTOP)
    deliver(cluster, CODE)
    cluster.stop(1, signal.SIGKILL)
    deliver(cluster, CODE)
    deliver(cluster, CODE)
    read = cluster.request(2, "GET", f"/v1/attempts/{attempt}", role="read")[1].decode()
    assert len(json.loads(read)["dials"]) == 1 and json.loads(read)["subject"] == USER and CODE not in read, read
    hear(cluster, CODE, calls=1)


def outages(cluster: Cluster) -> None:
    """A new code rings although node 1 is dead. Without a majority, the Action asks for a retry in time."""
    deliver(cluster, NEXT_CODE, message_type="otp_enroll", locale=None, recipient=f"{NUMBER[:2]} {NUMBER[2:]}")
    hear(cluster, NEXT_CODE, calls=2)
    cluster.stop(2, signal.SIGKILL)
    logged = execute(cluster, recipient="+12025550104")
    assert logged.startswith("retry: Verdict is unavailable") and "ECONNREFUSED" in logged


def logs(cluster: Cluster) -> None:
    """The Action's log has every attempt's ID."""
    for name in ("action", *(f"node-{node}" for node in NODES)):
        text = (cluster.directory / f"{name}.log").read_text()
        assert text and not has_code(text, CODE) and not has_code(text, NEXT_CODE), name
        assert not any(secret in text for secret in (NUMBER, KEY, TOKEN)), name


with local_cluster() as trial:
    follow_guide(trial)
    trial.start(*NODES)
    trial.run("phone", trial.binary, "phone", "--keys", "drawn", "--cluster", trial.directory / "cluster.json")
    wait_until("the phone listens", lambda: socket.create_connection(("127.0.0.1", trial.port)).close() or True)
    for case in (bad_input, chosen_numbers, retries, outages, logs):
        case(trial)
