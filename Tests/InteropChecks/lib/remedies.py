"""Brings findings about, checks that they name their causes, and pastes their commands into a shell."""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from edited_view import Edit, edited_view
from incident_scene import CALLS, Scene, new_scene

from cluster import NODES, new_webhook_secret, wait_until

# These act on the machine, so they are never run.
HOST_COMMANDS = {"sudo systemctl start verdict", "sudo dmesg", "timedatectl", "iostat -x 1"}
UNDELIVERED = 14


class Operator:
    """Works in a directory without a default cluster, so a command that names none fails."""

    def __init__(self, scene: Scene) -> None:
        self.scene = scene
        self.file = scene.directory / "cluster.json"
        self.installed = shutil.copy(scene.binary, str(scene.directory / "verdict"))
        self.pasted: list[str] = []

    def shell(self, *words: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
        environment = self.scene.environment | {"VERDICT_CLUSTER_FILE": ""} | variables
        return subprocess.run(
            words, cwd=self.scene.directory, env=environment, capture_output=True, text=True, timeout=90
        )

    def status(self, file: Path | None = None, binary: str = "") -> str:
        return self.shell(binary or self.scene.binary, "status", "--cluster", file or self.file).stdout

    def line(self, code: str, part: str = "", file: Path | None = None, binary: str = "") -> str:
        pattern = re.compile(rf"(?m)^(.*{re.escape(part)}.*) \[{code}\]$")
        try:
            return wait_until(f"status has {code} with {part!r}", lambda: pattern.search(self.status(file, binary)))[1]
        except TimeoutError:
            print(self.status(file, binary))
            raise

    def served(self, code: str) -> dict:
        def find() -> dict | None:
            return next((each for each in self.scene.read("cluster")["findings"] if each["code"] == code), None)

        return wait_until(f"a node lists {code}", find)

    def take(self, line: str) -> str:
        command = line.split(": run ")[-1]
        assert command not in HOST_COMMANDS and "sudo " not in command, command
        self.pasted.append(command)
        return command.replace(" NUMBER ", " +12025550199 ")

    def paste(self, line: str, status: int = 0, **variables: str) -> str:
        run = self.shell("sh", "-c", self.take(line), **variables)
        assert run.returncode == status, run
        return run.stdout + run.stderr

    def paste_served(self, finding: dict, status: int = 0) -> str:
        """A node knows neither where the operator's program is, nor the cluster file."""
        path = f"{self.scene.directory}:{os.environ['PATH']}"
        return self.paste(finding["command"], status, PATH=path, VERDICT_CLUSTER_FILE=str(self.file))


def healthy(scene: Scene, operator: Operator) -> None:
    ending = f"cluster {scene.read('cluster')['cluster']} ({operator.file}): all is well\n"
    wait_until("all is well", lambda: operator.status().endswith(ending))
    assert operator.shell(scene.binary, "status").returncode == 3
    assert operator.shell(scene.binary, "member", "list", VERDICT_CLUSTER_FILE=str(operator.file)).returncode == 0
    assert operator.shell(scene.binary, "status", "--cluster", operator.file, VERDICT_CLUSTER_FILE="no").returncode == 0


def failing_receiver(scene: Scene, operator: Operator) -> None:
    scene.services.statuses["receiver"] = 500
    for _ in range(UNDELIVERED):
        scene.open(1).enter_code()
    line = operator.line("outcomes_undelivered", f"{UNDELIVERED} items are undelivered")
    assert "status 500 from the receiver" in line, line
    wait_until("the list agrees", lambda: re.search(rf"(?m)^crm .* {UNDELIVERED}$", scene.command("webhook", "list")))
    scene.services.repair()
    operator.paste(line)
    operator.paste(operator.line("webhook_dead_letters"))
    scene.command("webhook", "pause", "crm")
    line = operator.line("webhook_paused", "crm")
    assert line in operator.shell(scene.binary, "status", VERDICT_CLUSTER_FILE=str(operator.file)).stdout
    assert " active " in operator.paste(line)


def dispute(scene: Scene, operator: Operator) -> None:
    attempt = scene.open(1).enter_code().attempt
    claim = {"event": "outcome", "outcome": "rejected", "call": "vendor"}
    response = scene.request(1, "POST", f"/v1/attempts/{attempt}/callbacks", claim, "ingest")
    assert response[0] in (200, 409), response
    assert operator.served("outcomes_disputed")["attempt"] == attempt
    assert attempt in operator.paste(operator.line("outcomes_disputed"))


def refused_credentials(scene: Scene, operator: Operator) -> None:
    scene.services.statuses["trial"] = 401
    for _ in range(CALLS):
        scene.open(1, "dialled", dial=True)
    for code in ("nobody_verifies", "carrier_failing"):
        line = operator.line(code, "status 401: the credentials were refused")
        assert "prefers any other" not in line, line
        assert f"[{code}]\n  since 2" in operator.status()
        report = operator.paste(line, status=1)
        assert "Correct carriers.trial" in report, report


def wrong_codes(scene: Scene, operator: Operator) -> None:
    scene.services.checker_agrees = False
    for _ in range(CALLS):
        scene.open(1, "pin").enter_code()
    assert "wrong_code" in operator.paste(operator.line("nobody_verifies", "flow pin"))


def old_settings(scene: Scene, operator: Operator) -> None:
    scene.configure({"allowed_targets:": "limits: {connections: 900}, allowed_targets:"})
    scene.reload()
    assert "can be stopped" in operator.paste(operator.line("restart_needed"))


def offer_next_level(body: dict) -> None:
    for node in body["nodes"]:
        node["supported_level"] = body["level"] + 1


def rare_states(scene: Scene, operator: Operator) -> None:
    edits: dict[str, Edit] = {}
    view = "/v1/cluster"
    members = "/v1/cluster/members"
    follower = scene.read("cluster")["leader"] % len(NODES)
    states: list[tuple[str, str, Edit]] = [
        ("upgrade_unfinished", view, offer_next_level),
        ("log_time_ahead", view, lambda body: body.update(log_time_lead_ms=10**8)),
        ("member_change", members, lambda body: body.update(changing=3)),
        ("node_unhealthy", view, lambda body: body["nodes"][follower].update(condition="quarantined")),
    ]
    with edited_view(scene, edits) as file:
        for code, path, edit in states:
            edits[path] = edit
            line = operator.line(code, file=file)
            edits.clear()
            operator.paste(line)
    scene.start()


def lost_majority(scene: Scene, operator: Operator) -> None:
    scene.halt(2, 3)
    operator.line("no_majority", "opens get 503, and callers are asked to hold")
    wait_until("the leader is gone", lambda: scene.read("cluster")["leader"] is None)
    assert "[no_majority]" in operator.paste_served(operator.served("no_majority"), status=1)
    assert operator.served("node_unreachable")["command"] == "verdict status"
    for entry, binary in zip(scene.file["nodes"][1:], (scene.binary, operator.installed), strict=True):
        line = operator.line("node_unreachable", f"in {entry['region']} at {entry['http']}", binary=binary)
        scene.run(f"node-{entry['node']}", "sh", "-c", f"exec {operator.take(line)}")
    scene.resume()


def waiting_member(scene: Scene, operator: Operator) -> None:
    node = int(operator.shell(scene.binary, "local", "prepare", "--dir", scene.directory).stdout)
    scene.run(f"node-{node}", scene.binary, "serve", "--config", scene.directory / f"node-{node}.json5", "--join")
    body = wait_until("it responds", lambda: scene.request(node, "GET", "/v1/cluster", role="read")[1])
    assert f"node {node} is a voter" in operator.paste_served(json.loads(body)["findings"][0])


def outdated_members(scene: Scene, operator: Operator) -> None:
    """Node 3 is a founder, whose addition is refused. That of node 4 would wait for it to catch up."""
    for node in (3, 4):
        edits: dict[str, Edit] = {
            "/v1/cluster": lambda body, at=node - 1: body["nodes"][at].update(version="0.7.0", supported_level=7),
            "/v1/cluster/members": lambda body, at=node - 1: body["members"][at].update(condition="repairing"),
        }
        with edited_view(scene, edits) as file:
            line = operator.line("node_outdated", f"node {node} runs 0.7.0", file)
            added = operator.shell(scene.binary, "member", "add", "--node", str(node), "--cluster", file)
            assert added.returncode == 1 and line in added.stderr, added


def none_left_out(scene: Scene, operator: Operator) -> None:
    source = "".join(path.read_text() for path in Path("Sources/Node/Findings").glob("*.swift"))
    commands = set(re.findall(r'(?<!remedy: )"((?:verdict|sudo) [^"]*)"', source))
    commands |= set(re.findall(r'command(?::| =)\s+"([^"]*)"', source))
    pasted = "\n".join(operator.pasted).replace(scene.binary, "verdict")
    for command in commands - HOST_COMMANDS:
        assert re.split(r"\\\(| &&", command)[0] in pasted, f"no step runs {command}"


STEPS = (
    healthy,
    failing_receiver,
    dispute,
    refused_credentials,
    wrong_codes,
    old_settings,
    rare_states,
    lost_majority,
    waiting_member,
    outdated_members,
    none_left_out,
)


def main() -> None:
    with new_scene() as scene:
        once = json.dumps({"url": f"{scene.services.origin}/receiver", "retry_schedule": []})
        scene.configure({'"crm": {': f'"once": {once}, "crm": {{', "flows: {": 'flows: {dialled: {kind: "code"},'})
        scene.edit_secrets({'"crm": {': f'"once": {{"secrets": ["{new_webhook_secret()}"]}}, "crm": {{'})
        scene.start(*NODES)
        wait_until("both are registered", lambda: all(w["registered"] for w in scene.read("webhooks")["webhooks"]))
        operator = Operator(scene)
        try:
            for step in STEPS:
                step(scene, operator)
                print(f"ok {step.__name__}", flush=True)
        finally:
            # cluster/start detaches its node.
            if pid := operator.shell(scene.binary, "local", "pid", "--dir", scene.directory, "--node", "2").stdout:
                os.kill(int(pid), signal.SIGKILL)


if __name__ == "__main__":
    main()
