"""Checks cluster/examples/checker.py, alone and behind `verdict call`."""

import contextlib
import http.client
import json
import re
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pyotp
from kit.server import Handler, Server
from standardwebhooks import Webhook

from cluster import NODES, Cluster, local_cluster, substitute, wait_until

PLATFORMS = ("twilio", "signalwire", "telnyx", "vonage", "plivo", "bandwidth", "jambonz", "vxml")
# Both are shorter than the flow's limit of 8, and too long to be in a log by chance.
PIN, WRONG = "4829135", "908172"
EXAMPLE = (sys.executable, "cluster/examples/checker.py")


class Checker:
    """The example's process."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.option = ("--cluster", str(cluster.directory / "cluster.json"))
        self.start()

    def start(self) -> None:
        self.cluster.run("checker", *EXAMPLE, "serve", *self.option)
        wait_until("the checker refuses an unsigned request", lambda: self.post(b"{}", {})[0] == 401)

    def restart(self) -> None:
        self.cluster.processes["checker"].kill()
        self.cluster.processes["checker"].wait()
        self.start()

    def enrol(self, subject: str, *options: str) -> str:
        return subprocess.check_output([*EXAMPLE, "enrol", subject, *options, *self.option], input=PIN, text=True)

    def token(self, subject: str) -> pyotp.TOTP:
        return pyotp.parse_uri(self.enrol(subject, "--totp").strip())

    def post(self, body: bytes, headers: dict[str, str]) -> tuple[int, bytes]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.cluster.port + 1000, timeout=30)) as link:
            link.request("POST", "/check", body, headers)
            response = link.getresponse()
            return response.status, response.read()

    def ask(self, entry: str, subject: str, attempt: str, digits: str, age: int = 0, secret: str = "") -> bool | int:
        """Returns the verdict, or the status of a refusal."""
        body = json.dumps({"type": "digits.check", "data": {"subject": subject, "attempt": attempt, "digits": digits}})
        at = datetime.now(timezone.utc) - timedelta(seconds=age)
        signature = Webhook(secret or self.cluster.file["checker"]["secret"]).sign(entry, at, body)
        headers = {"webhook-id": entry, "webhook-timestamp": str(int(at.timestamp())), "webhook-signature": signature}
        status, answer = self.post(body.encode(), headers)
        return json.loads(answer)["right"] if status == 200 else status


@dataclass
class Question:
    node: int
    id: str
    subject: str


class Relay(Server):
    """Passes checks on, and can withhold the answers to node 1; the path names the node."""

    def __init__(self, checker: Checker) -> None:
        super().__init__(RelayHandler)
        self.checker = checker
        self.questions: list[Question] = []
        self.holding = False


class RelayHandler(Handler):
    server: Relay

    def do_POST(self) -> None:
        body = self.body()
        question = Question(int(self.path[1:]), self.headers["webhook-id"], json.loads(body)["data"]["subject"])
        holds = self.server.holding and question.node == 1
        self.server.questions.append(question)
        status, answer = self.server.checker.post(body, dict(self.headers))
        with contextlib.suppress(OSError):
            if holds:
                # Until the node is gone.
                self.rfile.read()
                return
            self.respond(status, answer)


def command(cluster: Cluster, *words: str) -> list[str]:
    return [cluster.binary, *words, "--cluster", str(cluster.directory / "cluster.json")]


def call(cluster: Cluster, platform: str, subject: str, *options: str) -> subprocess.Popen[str]:
    words = command(cluster, "call", "--flow", "pin", "--provider", platform, "--subject", subject, *options)
    return subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=cluster.environment)


def enter(process: subprocess.Popen[str], digits: str) -> None:
    process.stdin.write(f"{digits}#\n")
    process.stdin.flush()


def await_prompt(process: subprocess.Popen[str]) -> None:
    assert any("hears" in line for line in process.stdout), "the call ended without a prompt"


def expect(cluster: Cluster, process: subprocess.Popen[str], status: int, *verdicts: str) -> None:
    """Waits for the end of a call, and compares its exit status and the verdicts in its timeline."""
    process.stdin.close()
    transcript = process.stdout.read()
    assert process.wait() == status, (process.args, transcript)
    words = command(cluster, "attempt", "timeline", transcript.split()[-1])
    timeline = subprocess.check_output(words, text=True, env=cluster.environment)
    judged = re.findall(r"(\w+) code, checker trial", timeline)
    assert judged == list(verdicts) and "asked checker trial" in timeline, (transcript, timeline)


def check_alone(checker: Checker) -> None:
    assert checker.ask("a", "twilio", "va_1", PIN, age=600) == 401
    assert checker.ask("a", "twilio", "va_1", PIN, secret="whsec_" + "abcd" * 8) == 401
    assert checker.ask("a", "nobody", "va_1", PIN) is False
    code = checker.token("tom").now()
    # Two attempts race for one code, each with a repeat.
    with ThreadPoolExecutor(4) as pool:
        first = list(pool.map(lambda name: checker.ask(name, "tom", name, code), "bcbc"))
    assert first in ([True, False] * 2, [False, True] * 2), first
    checker.restart()
    assert [checker.ask(name + "2", "tom", name, code) for name in "bc"] == first[:2]
    checker.enrol("tom")
    assert [checker.ask(name, "tom", name, code) for name in "bc"] == first[:2]


def check_calls(cluster: Cluster, checker: Checker) -> None:
    def play(platform: str, *options: str) -> None:
        expect(cluster, call(cluster, platform, platform, "--keys", f"{WRONG}#,{PIN}#", *options), 0, "wrong", "right")

    with ThreadPoolExecutor(2) as pool:
        list(pool.map(play, PLATFORMS))
    play("twilio", "--dial")
    keys = ("--keys", checker.token("tina").now() + "#")
    expect(cluster, call(cluster, "twilio", "tina", *keys), 0, "right")
    expect(cluster, call(cluster, "twilio", "tina", *keys), 1, "wrong")


def check_kill(cluster: Cluster, checker: Checker, relay: Relay) -> None:
    """All calls start at node 1 and wait for their answers together, so that one kill serves them all."""
    token = checker.token("tess")
    calls = {platform: call(cluster, platform, platform) for platform in PLATFORMS}
    calls["tess"] = call(cluster, "twilio", "tess")
    for process in calls.values():
        await_prompt(process)
        enter(process, WRONG)
        await_prompt(process)
    relay.questions, relay.holding = [], True
    for subject, process in calls.items():
        # The caller is asked again after a hold during an election, or a failed check on a slow machine.
        for digits in [token.now() if subject == "tess" else PIN] * 3:
            enter(process, digits)
    wait_until("node 1 has asked for all calls", lambda: {q.subject for q in relay.questions} == set(calls))
    cluster.stop(1, signal.SIGKILL)
    relay.holding = False
    for subject, process in calls.items():
        expect(cluster, process, 0, "wrong", "right")
        held, again, *_ = [question for question in relay.questions if question.subject == subject]
        assert held.node == 1 and again.node != 1 and again.id == held.id, (held, again)
    cluster.start(1)
    expect(cluster, call(cluster, "twilio", "twilio", "--keys", f"{PIN}#"), 0, "right")
    assert relay.questions[-1].node == 1


def check_advice(cluster: Cluster) -> None:
    """Outside a clone, and without verdict on the PATH, the commands that Verdict suggests still exist."""

    def output(*command: str) -> str:
        return subprocess.check_output(command, cwd="/", text=True, env={"PATH": "/nowhere"})

    binary = str(Path(cluster.binary).resolve())
    welcome = output(binary, "local", "welcome", "--dir", str(cluster.directory))
    assert "--flow pin" in welcome, welcome
    assert all(Path("/", script).exists() for script in re.findall(r"\S+\.py", welcome)), welcome
    transcript = output(binary, "call", "--cluster", str(cluster.directory / "cluster.json"))
    assert "verified" in output("/bin/sh", "-c", transcript.split("details: ")[1])


def main() -> None:
    with local_cluster("--checker") as cluster:
        checker = Checker(cluster)
        relay = Relay(checker)
        for node in NODES:
            path = cluster.directory / f"node-{node}.json5"
            url = f'"{relay.origin}/{node}", timeout_ms: 10000'
            path.write_text(substitute(path.read_text(), {json.dumps(cluster.file["checker"]["url"]): url}))
        cluster.start(*NODES)
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(checker.enrol, PLATFORMS))
        check_advice(cluster)
        check_alone(checker)
        check_calls(cluster, checker)
        check_kill(cluster, checker, relay)
        for path in cluster.directory.glob("checker.*"):
            assert PIN.encode() not in path.read_bytes() and WRONG.encode() not in path.read_bytes(), path


if __name__ == "__main__":
    main()
