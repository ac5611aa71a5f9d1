"""Runs the commands of docs/connect/existing-ivr.md on three nodes, and then each case that it describes."""

import contextlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from kit.checker import WRONG, checker

from cluster import NODES, Cluster, free_base_port, local_cluster, substitute, wait_until

GUIDE = Path("docs/connect/existing-ivr.md")
MARKER = "== next block"
VENDOR_TOKEN = "b" * 32


class Reader:
    """A directory that looks like a clone after a build. Only the ports differ from the guide's."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.base = directory, free_base_port()
        (directory / "cluster").symlink_to(Path("cluster").resolve())
        (directory / ".build/release").mkdir(parents=True)
        (directory / ".build/release/verdict").symlink_to(os.environ["VERDICT_BINARY"])

    def run(self, script: str) -> str:
        command, environment = ["timeout", "300", "bash", "-euc", script], os.environ | {"no_proxy": "*"}
        done = subprocess.run(command, cwd=self.directory, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, (done.returncode, done.stdout, done.stderr)
        return done.stdout

    def follow(self, text: str, ports: dict[str, str]) -> None:
        """Runs the sh blocks in one shell. Each must print the text block after it, or else nothing."""
        page = substitute(text, ports | {"--fresh": f"--fresh --base-port {self.base}"})
        blocks = re.findall(r"```sh\n(.*?)```\n(?:\n```text\n(.*?)```)?", page, re.DOTALL)
        outputs = self.run(f"echo {MARKER}\n".join(commands for commands, _ in blocks)).split(f"{MARKER}\n")
        for (commands, expected), output in zip(blocks, outputs, strict=True):
            pattern = re.escape(expected).replace("…", ".*")
            assert re.fullmatch(re.sub(r"(\\ )+", " +", pattern), output), f"{commands}printed\n{output}"

    def get(self, node: int, path: str) -> str:
        header = "Authorization: Bearer $(.build/release/verdict local token read)"
        return self.run(f'curl -fsS --retry 5 -H "{header}" 127.0.0.1:{self.base + node}{path}')

    def audited(self) -> list[dict[str, str]]:
        logs = "".join((self.directory / f".verdict/node-{node}/log").read_text() for node in NODES)
        lines = [line for line in logs.splitlines() if "outcome disputed" in line]
        return [dict(word.split("=", 1) for word in shlex.split(line) if "=" in word) for line in lines]

    def counted(self) -> int:
        metrics = "".join(self.get(node, "/metrics") for node in NODES)
        return sum(map(int, re.findall(r'^verdict_disputed_outcomes_total\{flow="app"\} (\d+)', metrics, re.MULTILINE)))

    def has_one_outcome_and_one_dispute(self) -> None:
        self.run(".build/release/verdict local wait")
        (line,) = self.audited()
        claim = {"event": "outcome", "claimed": "rejected", "client": "vendor_b"}
        assert line.items() >= (claim | {"flow": "app", "outcome": "verified"}).items(), line
        path = f"/v1/attempts/{line['attempt']}"
        for node in NODES:
            # A timeline is read linearizably, so the node has caught up afterwards.
            self.get(node, f"{path}/timeline")
            (item,) = json.loads(self.get(node, "/v1/feed"))["items"]
            assert (item["attempt"], item["state"]) == (line["attempt"], "verified"), item
            (dispute,) = json.loads(self.get(node, path))["disputes"]
            assert dispute.items() >= (claim | {"index": int(line["index"])}).items(), dispute
        assert self.audited() == [line]


def guide() -> None:
    with tempfile.TemporaryDirectory(prefix="verdict-interop-") as directory:
        reader = Reader(Path(directory))
        try:
            reader.follow(GUIDE.read_text(), {":810$((": f":$(({reader.base} + "})
            reader.has_one_outcome_and_one_dispute()
            wait_until("the dispute is counted once", lambda: reader.counted() == 1)
            for stop in ("for node in 1 2 3; do cluster/kill $node; done", "cluster/down"):
                reader.run(f"{stop}; cluster/up")
                reader.has_one_outcome_and_one_dispute()
                assert reader.counted() == 0
        finally:
            reader.run("cluster/down")


class Sender:
    """A client that sends requests about one attempt. Responses also have the members `status` and `disposition`."""

    def __init__(self, cluster: Cluster, attempt: str, token: str = "") -> None:
        self.cluster, self.attempt, self.token = cluster, attempt, token or cluster.file["tokens"]["ingest"]

    def send(self, method: str, path: str, body: object, token: str, key: str = "") -> Any:
        headers = {"Authorization": f"Bearer {token}"} | ({"Idempotency-Key": key} if key else {})

        def exchange() -> Any:
            with contextlib.closing(self.cluster.connection(1)) as connection:
                connection.request(method, f"/v1/attempts/{self.attempt}{path}", body and json.dumps(body), headers)
                response = connection.getresponse()
                head = {"status": response.status, "disposition": response.getheader("Verdict-Disposition")}
                return response.status != 503 and json.load(response) | head

        return wait_until(f"{method} {self.attempt}{path} is answered", exchange)

    def open(self, flow: str = "app", **members: object) -> Any:
        return self.send("PUT", "", {"flow": flow, **members}, self.token)

    def report(self, event: str, key: str = "", **members: object) -> Any:
        return self.send("POST", "/callbacks", {"event": event, "call": self.attempt, **members}, self.token, key)

    def read(self, path: str = "") -> Any:
        return self.send("GET", path, None, self.cluster.file["tokens"]["read"])

    def dispute(self) -> Any:
        (dispute,) = wait_until(f"{self.attempt} is disputed", lambda: self.read().get("disputes"))
        return dispute


def expect(document: Any, **members: object) -> None:
    assert {name: document.get(name) for name in members} == members, document


def early_callback(cluster: Cluster) -> None:
    ivr = Sender(cluster, "early")
    expect(ivr.report("outcome", "a", outcome="verified"), status=404)
    ivr.open()
    expect(ivr.read(), state="open")
    expect(ivr.report("outcome", "a", outcome="verified"), state="verified")


def other_opens(cluster: Cluster) -> None:
    ivr, vendor = Sender(cluster, "twice"), Sender(cluster, "twice", VENDOR_TOKEN)
    first = ivr.open(expires_in=900)
    expect(vendor.open(expires_in=900), status=409, differs=["client"])
    expect(ivr.open(expires_in=899), status=409, differs=["expires_in"])
    expect(ivr.open(expires_in=900), status=200, expires_at=first["expires_at"])
    expect(vendor.report("outcome", "b", outcome="verified"), state="verified")


def repeated_answer(cluster: Cluster) -> None:
    ivr = Sender(cluster, "answer")
    ivr.open()
    ivr.report("answered")
    expect(ivr.report("outcome", outcome="verified"), terminal=True)
    expect(ivr.report("answered"), disposition="repeated", state="open", terminal=False)


def message_ids(cluster: Cluster) -> None:
    by_message, by_entry = Sender(cluster, "message"), Sender(cluster, "entry")
    for ivr in (by_message, by_entry):
        expect(ivr.open("standing", subject=ivr.attempt), tries_left=3)
    for number in range(3):
        by_message.report("digits", f"message-{number}", sequence=1, digits=WRONG)
        by_entry.report("digits", sequence=1, digits=WRONG)
    expect(by_message.read(), state="rejected")
    expect(by_entry.read(), state="open", tries_left=2)


def late_code(cluster: Cluster) -> None:
    pin, code = Sender(cluster, "pin"), Sender(cluster, "code")
    for ivr, subject in ((pin, "1001"), (code, None)):
        ivr.open("login", subject=subject, challenge={"digits": "482913"})
        ivr.report("cancel")
        expect(ivr.report("digits", sequence=1, digits="482913"), disposition="late", state="cancelled")
    (entry,) = wait_until("the digits are recorded", lambda: pin.read("/timeline")["entries"][2:])
    expect(entry, event="digits", disposition="late", code=None)
    expect(pin.read(), disputes=None)
    expect(code.dispute(), event="digits", claimed="verified")


def slow_queue(cluster: Cluster) -> None:
    patient, hasty = Sender(cluster, "patient"), Sender(cluster, "hasty")
    for ivr in (patient, hasty):
        opened = ivr.open(ivr.attempt)
        ivr.report("answered")
        ivr.report("ended")
    wait_until("the short grace period ends", lambda: hasty.read()["terminal"])
    success = {"outcome": "verified", "occurred_at": opened["opened_at"]}
    expect(patient.report("outcome", **success), state="verified")
    expect(hasty.report("outcome", **success), state="abandoned", disposition="contradicted")
    expect(hasty.dispute(), claimed="verified")


def shared_key(cluster: Cluster) -> None:
    ivr, vendor = Sender(cluster, "shared"), Sender(cluster, "shared", VENDOR_TOKEN)
    ivr.open()
    ivr.report("outcome", outcome="verified")
    expect(vendor.report("outcome", outcome="rejected"), status=422, state="verified")
    expect(ivr.dispute(), claimed="rejected", client="vendor")


def early_keys(cluster: Cluster) -> None:
    for key in "19":
        ivr = Sender(cluster, f"key-{key}")
        ivr.open("payment", variables={"amount": "120 euros", "payee": "Ann"})
        expect(ivr.report("digits", sequence=1, digits=key), ignored=True)
        ivr.report("answered")
        expect(ivr.report("digits", sequence=1, digits=key), ignored=True)
        expect(ivr.read(), state="open")


def cases() -> None:
    with local_cluster() as cluster, checker(cluster):
        flows = 'hasty: {kind: "confirm", grace: 1}, patient: {kind: "confirm", grace: 3600},'
        cluster.configure({"app: {": f"{flows} app: {{"})
        secrets = cluster.directory / "secrets.json5"
        clients = json.dumps({"vendor": {"tokens": [VENDOR_TOKEN], "scopes": ["open", "decide"]}})
        secrets.write_text(substitute(secrets.read_text(), {"digest_key:": f"clients: {clients}, digest_key:"}))
        cluster.start(*NODES)
        table = (early_callback, other_opens, repeated_answer, message_ids, late_code, slow_queue)
        for case in (*table, shared_key, early_keys):
            case(cluster)
            print("ok", case.__name__, flush=True)


if __name__ == "__main__":
    guide()
    cases()
