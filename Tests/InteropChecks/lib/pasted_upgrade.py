"""Upgrades a cluster from an earlier release's `verdict init` under load, and rolls it back.

Beside the sample flows, the cluster has some of an operator's own. The files get only the lines that the new
`check-config` prints. The argument is a build of that release, and VERDICT_BINARY is the new build.
"""

import contextlib
import http.client
import itertools
import json
import os
import re
import signal
import ssl
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from missing_lines import check_config, paste

from cluster import NODES, Cluster, free_base_port, substitute, temporary, wait_until

# The release whose files and opens are described here.
RELEASE = (0, 11, 0)
REQUEST = "You are paying {amount} to {payee}."
OWN_FLOWS = {
    "told": {"kind": "code", "decimal_mark": ".", "prompt": REQUEST, "languages": {"es-MX": {"prompt": REQUEST}}},
    "bare": {"kind": "approve", "on_machine": "hangup"},
}
MISSING = ["flows.told.full_prompt: false,"]
CODE = "482913"
PAYMENT = {"amount": "12.50 EUR", "payee": "Acme"}
LOGIN = {"flow": "login", "challenge": {"digits": CODE}}
# By flow: what its open needs, and the callback that verifies it.
CALLS: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    "login": (LOGIN, {"event": "digits", "sequence": 1, "digits": CODE}),
    "app": ({}, {"event": "outcome", "outcome": "verified"}),
    "payment": ({"variables": PAYMENT}, {"event": "digits", "sequence": 1}),
    "told": (LOGIN | {"variables": PAYMENT}, {"event": "digits", "sequence": 1, "digits": CODE}),
    "bare": ({}, {"event": "digits", "sequence": 1, "digits": "1"}),
    "transfer": (LOGIN | {"variables": PAYMENT}, {"event": "digits", "sequence": 1, "digits": CODE}),
}
# By attempt: the field for which the new build refuses such an open, and its body.
REFUSED: dict[str, tuple[str, dict[str, Any]]] = {
    attempt: (f"variables.{name}", {"flow": flow, "subject": attempt, "variables": others | {name: value}})
    for attempt, flow, others, name, value in [
        ("other-text", "told", PAYMENT, "amount", "5k"),
        ("other-script", "told", PAYMENT, "payee", "王伟"),
        ("unspoken", "bare", {}, "total", "9000 EUR"),
        ("no-minor-unit", "payment", PAYMENT, "amount", "12.500 JPY"),
        ("other-notation", "payment", PAYMENT, "amount", "8,85 EUR"),
    ]
}


def host(node: int) -> str:
    return f"127.0.0.{node + 1}"


def version(binary: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", subprocess.check_output([binary, "--version"], text=True))[:3]))


class Deployment(Cluster):
    """`binary` is the new build. Each node has a loopback address of its own, and serves on `port`."""

    def __init__(self, directory: Path, old: str) -> None:
        self.directory, self.port, self.processes = directory, free_base_port(), {}
        self.old, self.binary = old, os.environ["VERDICT_BINARY"]
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        init = ["init", "--cluster", "prod", "--http-port", str(self.port), "--peer-port", str(self.port + 1000)]
        init += [f"--node=region-{node}={host(node)}" for node in NODES]
        subprocess.run([old, *init, "--decimal-mark", ".", "--dir", directory], stdout=subprocess.DEVNULL, check=True)
        for path in map(self.configuration, NODES):
            path.write_text(substitute(path.read_text(), {"flows: {": f"flows: {json.dumps(OWN_FLOWS)[:-1]},"}))
        self.file = json.loads((directory / "cluster.json").read_text())
        self.tls = ssl.create_default_context(cafile=directory / "ca.pem")
        self.releases = dict.fromkeys(NODES, old)

    def configuration(self, node: int) -> Path:
        return self.directory / f"node-{node}/verdict.json5"

    def connection(self, node: int) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection(host(node), self.port, timeout=30, context=self.tls)

    def launch(self, node: int) -> None:
        self.run(f"node-{node}", self.releases[node], "serve", "--config", self.configuration(node))

    def reload(self, node: int) -> None:
        subprocess.run([self.old, "reload", str(self.processes[f"node-{node}"].pid)], check=True)

    def replace(self, node: int, binary: str) -> None:
        wait_until(f"node {node} can stop", lambda: self.status(binary, "--can-stop", str(node)).returncode == 0)
        assert self.stop(node, signal.SIGTERM) == 0
        self.releases[node] = binary
        self.start(node)

    def status(self, binary: str, *options: str) -> subprocess.CompletedProcess[str]:
        command = [binary, "status", "--timeout", "10", "--cluster", str(self.directory / "cluster.json"), *options]
        return subprocess.run(command, capture_output=True, text=True, env=self.environment, check=False)

    def differs(self) -> bool:
        """Whether a node, or the command of either release, finds that the configurations differ."""
        views = [self.send([node], "GET", "cluster", role="read")[1].decode() for node in NODES]
        statuses = [self.status(binary, "--json").stdout for binary in (self.old, self.binary)]
        findings = [finding for text in views + statuses for finding in json.loads(text)["findings"]]
        return any(finding["code"] == "configuration_differs" for finding in findings)

    def send(
        self, nodes: list[int], method: str, path: str, body: object = None, role: str = "ingest"
    ) -> tuple[int, bytes]:
        """Tries the next node after a 503 or a connection error."""
        turns = itertools.cycle(nodes)

        def answer() -> tuple[int, bytes] | None:
            status, text = self.request(next(turns), method, f"/v1/{path}", body, role)
            return None if status == 503 else (status, text)

        response: tuple[int, bytes] = wait_until(f"{method} {path} is answered", answer)
        return response

    def accepted(self, nodes: list[int], method: str, path: str, body: object = None, role: str = "ingest") -> Any:
        status, text = self.send(nodes, method, path, body, role)
        assert status in (200, 201), (method, path, status, text)
        return json.loads(text)


class Load:
    """Verifies one attempt after another in each flow. Each has its own subject, so that no limit is met."""

    def __init__(self, cluster: Deployment) -> None:
        self.cluster, self.ending = cluster, threading.Event()
        self.verified = Counter(dict.fromkeys(CALLS, 0))
        self.callers: list[Future[None]] = []

    def call(self, flow: str) -> None:
        opening, deciding = CALLS[flow]
        while not self.ending.wait(0.02):
            number = self.verified[flow]
            name = f"{flow}-{number}"
            # Each step begins at another node, so attempts pass between the releases.
            first, second, third = ([NODES[(number + step + n) % 3] for n in range(3)] for step in range(3))
            self.cluster.accepted(first, "PUT", f"attempts/{name}", opening | {"flow": flow, "subject": name})
            callbacks = f"attempts/{name}/callbacks"
            asked = self.cluster.accepted(second, "POST", callbacks, {"event": "answered", "call": name})
            drawn = {"digits": asked["next"]["drawn_digits"]} if flow == "payment" else {}
            result = self.cluster.accepted(third, "POST", callbacks, deciding | drawn | {"call": name})
            assert result["state"] == "verified", result
            self.verified[flow] += 1

    def go_on(self) -> None:
        """Waits until each flow has verified 30 more attempts, and the nodes have had time to compare settings."""
        before, earliest = self.verified.copy(), time.monotonic() + 2

        def has_gone_on() -> bool:
            for caller in self.callers:
                if caller.done():
                    caller.result()
            return time.monotonic() > earliest and all(self.verified[flow] >= before[flow] + 30 for flow in CALLS)

        wait_until("the load goes on", has_gone_on)

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with ThreadPoolExecutor(len(CALLS)) as pool:
            self.callers = [pool.submit(self.call, flow) for flow in CALLS]
            try:
                yield
            finally:
                self.ending.set()
        for caller in self.callers:
            caller.result()


def edit_and_reload(cluster: Deployment, load: Load) -> None:
    for node in NODES:
        added = paste(cluster.binary, cluster.configuration(node))
        assert added == MISSING, added
        print(f"node {node} gets", *added, flush=True)
        old = check_config(cluster.old, cluster.configuration(node))
        assert old.returncode == 0, old.stdout
        cluster.reload(node)
        load.go_on()
        assert not cluster.differs(), "the pasted lines have changed something"


def check_comparison(cluster: Deployment) -> None:
    """A real difference must be found, or the absence of that finding would show nothing."""
    path = cluster.configuration(1)
    text = path.read_text()
    path.write_text(substitute(text, {"full_prompt: false": "full_prompt: true"}))
    cluster.reload(1)
    wait_until("the configurations differ", cluster.differs)
    path.write_text(text)
    cluster.reload(1)
    wait_until("the configurations are equal again", lambda: not cluster.differs())


def replace_all(cluster: Deployment, load: Load, binary: str, firsts: dict[str, bytes]) -> None:
    for node in NODES:
        cluster.replace(node, binary)
        load.go_on()
        assert not cluster.differs(), cluster.status(cluster.binary).stdout
        for attempt, first in firsts.items():
            response = cluster.send([node], "PUT", f"attempts/{attempt}", REFUSED[attempt][1])
            assert response == (200, first), (attempt, response, first)
        print(f"node {node} runs the {'old' if binary == cluster.old else 'new'} build", flush=True)


def check_stored(cluster: Deployment) -> None:
    """The new build refuses such opens, but still reads, finds and erases the stored ones."""
    nodes = list(NODES)
    for attempt, (field, body) in REFUSED.items():
        status, text = cluster.send(nodes, "PUT", "attempts/another", body)
        assert (status, json.loads(text).get("field")) == (400, field), (attempt, status, text)

        path, subject = f"attempts/{attempt}", body["subject"]
        assert cluster.accepted(nodes, "GET", path, role="read")["subject"] == subject
        search = f"attempts?subject={subject}"
        found = cluster.accepted(nodes, "GET", search, role="read")["attempts"]
        assert [item["attempt"] for item in found] == [attempt], found
        cluster.accepted(nodes, "POST", f"{path}/callbacks", {"event": "cancel"})
        cluster.accepted(nodes, "POST", f"{path}/erase", role="operate")
        rest = cluster.accepted(nodes, "GET", path, role="read")
        assert rest["erased"] and "subject" not in rest, rest
        assert not cluster.accepted(nodes, "GET", search, role="read")["attempts"]


def check(cluster: Deployment) -> None:
    for node in NODES:
        cluster.launch(node)
    bootstrap = [cluster.old, "bootstrap", "--cluster", str(cluster.directory / "cluster.json")]
    subprocess.run(bootstrap, env=cluster.environment, check=True)
    cluster.start()
    firsts = {}
    for attempt, (_, body) in REFUSED.items():
        status, firsts[attempt] = cluster.send(list(NODES), "PUT", f"attempts/{attempt}", body)
        assert status == 201, (attempt, status, firsts[attempt])
    load = Load(cluster)
    with load.running():
        edit_and_reload(cluster, load)
        replace_all(cluster, load, cluster.binary, firsts)
        check_stored(cluster)
        replace_all(cluster, load, cluster.old, {})
    check_comparison(cluster)
    errors = re.findall(".*level=error.*", "".join(log.read_text() for log in cluster.directory.glob("*.log")))
    assert not errors, errors
    print(f"None of {load.verified.total()} opens was refused, and all were verified: {dict(load.verified)}")


def main(old: str) -> None:
    if version(old) != RELEASE:
        print(f"Skipped: this check has the files and opens of release {'.'.join(map(str, RELEASE))}.")
        return
    with temporary(lambda directory: Deployment(directory, old)) as cluster:
        check(cluster)


if __name__ == "__main__":
    main(sys.argv[1])
