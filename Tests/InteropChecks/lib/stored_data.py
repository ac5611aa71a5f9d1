"""Opens the data of a release below the floor: stops all its nodes, starts the new build, and finishes the upgrade.

The argument is a build of that release, and VERDICT_BINARY is the new build.
"""

import http.client
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from missing_lines import check_config, paste

from cluster import NODES, Cluster, free_base_port, temporary, wait_until

FINISH = "verdict upgrade finish"
RIGHT, WRONG = "482913", "111111"
LOGIN = {"flow": "login", "challenge": {"digits": RIGHT}, "expires_in": 600}
ANSWERED = {"event": "answered"}


def typed(digits: str, sequence: int) -> dict[str, Any]:
    return {"event": "digits", "digits": digits, "sequence": sequence}


# By attempt: its open, its callbacks, and the state that they leave. Every release must understand them.
CASES: dict[str, tuple[dict[str, Any], list[dict[str, Any]], str]] = {
    "right": (LOGIN, [ANSWERED, typed(RIGHT, 1), {"event": "ended"}], "verified"),
    "second-try": (LOGIN, [ANSWERED, typed(WRONG, 1), typed(RIGHT, 2)], "verified"),
    "wrong": (LOGIN, [ANSWERED, *(typed(str(step) * 6, step) for step in (1, 2, 3))], "rejected"),
    "reported": ({"flow": "app"}, [{"event": "outcome", "outcome": "verified"}], "verified"),
    "cancelled": (LOGIN, [{"event": "cancel"}], "cancelled"),
    "left-open": (LOGIN, [ANSWERED, typed(WRONG, 1)], "open"),
}


class OldCluster(Cluster):
    """Serves plain HTTP, because the first release has no TLS."""

    def __init__(self, directory: Path, old: str) -> None:
        self.directory, self.port, self.processes, self.binary = directory, free_base_port(), {}, old
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        init = ["local", "init", "--dir", str(directory), "--base-port", str(self.port)]
        subprocess.run([old, *init], stdout=subprocess.DEVNULL, check=True)
        self.file = json.loads((directory / "cluster.json").read_text())

    def connection(self, node: int) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.port + node, timeout=10)

    def send(self, node: int, method: str, path: str, body: object = None) -> tuple[int, Any]:
        """Repeats the request after a 503."""

        def answer() -> tuple[int, Any] | None:
            status, text = self.request(node, method, f"/v1/{path}", body, "read" if method == "GET" else "ingest")
            return None if status == 503 else (status, json.loads(text))

        response: tuple[int, Any] = wait_until(f"{method} {path} is answered", answer)
        return response

    def read(self, node: int, path: str) -> Any:
        status, body = self.send(node, "GET", path)
        assert status == 200, (path, status, body)
        return body

    def open(self, node: int, attempt: str) -> tuple[int, Any]:
        return self.send(node, "PUT", f"attempts/{attempt}", CASES[attempt][0] | {"subject": f"Zoë {attempt}"})

    def report(self, node: int, attempt: str, callback: dict[str, Any]) -> Any:
        status, body = self.send(node, "POST", f"attempts/{attempt}/callbacks", callback | {"call": "CA1"})
        assert status == 200, (attempt, callback, status, body)
        return body

    def verdict(self, *words: str) -> subprocess.CompletedProcess[str]:
        command = [self.binary, *words, "--cluster", str(self.directory / "cluster.json")]
        return subprocess.run(command, capture_output=True, text=True, env=self.environment, check=False)


def differences(old: Any, new: Any, path: str) -> Iterator[str]:
    """A later release may add fields, and nothing else."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from differences(value, new.get(key, "missing"), f"{path}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for at, pair in enumerate(zip(old, new, strict=True)):
            yield from differences(*pair, f"{path}[{at}]")
    elif old != new:
        yield f"{path} was {old!r}, and is {new!r}"


def play(cluster: OldCluster) -> dict[str, Any]:
    """Returns what the old release reads, by path."""
    paths = []
    for number, (attempt, (_, callbacks, state)) in enumerate(CASES.items()):
        assert cluster.open(NODES[number % 3], attempt)[0] == 201
        for step, callback in enumerate(callbacks, number):
            cluster.report(NODES[step % 3], attempt, callback)
        assert cluster.read(1, f"attempts/{attempt}")["state"] == state, attempt
        paths += [f"attempts/{attempt}", f"attempts/{attempt}/timeline"]
    # The first release has no feed.
    if cluster.send(1, "GET", "feed")[0] != 404:
        paths.append("feed")
    return {path: cluster.read(1, path) for path in paths}


def compare(cluster: OldCluster, before: dict[str, Any]) -> None:
    for node in NODES:
        found = [line for path, old in before.items() for line in differences(old, cluster.read(node, path), path)]
        assert not found, "\n".join([f"node {node} reads other data:", *found])


def start_new_build(cluster: OldCluster) -> None:
    for node in NODES:
        assert cluster.stop(node, signal.SIGTERM) == 0
    cluster.binary = os.environ["VERDICT_BINARY"]
    for node in NODES:
        file = cluster.directory / f"node-{node}.json5"
        paste(cluster.binary, file)
        assert FINISH in check_config(cluster.binary, file).stdout, "check-config gives no warning"
        cluster.launch(node)


def check_refusals(cluster: OldCluster) -> None:
    def asks_to_finish(status: int, text: bytes) -> bool:
        assert status == 503, (status, text)
        return FINISH in text.decode()

    for node in NODES:
        wait_until(f"/readyz of node {node} names {FINISH}", lambda n=node: asks_to_finish(*cluster.get(n, "/readyz")))
        assert asks_to_finish(*cluster.request(node, "PUT", "/v1/attempts/early", LOGIN, "ingest"))
    status = cluster.verdict("status")
    assert FINISH in status.stdout, status


def finish(cluster: OldCluster) -> None:
    finished = cluster.verdict("upgrade", "finish")
    assert finished.returncode == 0, finished
    # Launches no node, and waits until all are ready.
    cluster.start()


def decide_open_attempt(cluster: OldCluster, first: Any) -> None:
    status, repeated = cluster.open(2, "left-open")
    assert status == 200 and repeated["expires_at"] == first["expires_at"], (status, repeated, first)
    assert cluster.report(3, "left-open", typed(RIGHT, 2))["state"] == "verified"
    last = cluster.read(1, "feed")["items"][-1]
    assert (last["attempt"], last["state"]) == ("left-open", "verified"), last


def main(old: str) -> None:
    with temporary(lambda directory: OldCluster(directory, old)) as cluster:
        cluster.start(*NODES)
        before = play(cluster)
        start_new_build(cluster)
        check_refusals(cluster)
        compare(cluster, before)
        finish(cluster)
        compare(cluster, before)
        decide_open_attempt(cluster, before["attempts/left-open"])
        errors = re.findall(".*level=error.*", "".join(log.read_text() for log in cluster.directory.glob("*.log")))
        assert not errors, errors
    print(f"All {len(before)} reads are the same on each node, and the open attempt is verified.")


if __name__ == "__main__":
    main(sys.argv[1])
