"""A local three-node HTTPS cluster, and the outside programs that run beside it."""

import base64
import contextlib
import http.client
import json
import os
import random
import socket
import ssl
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

NODES = (1, 2, 3)


def wait_until(what: str, condition: Callable[[], object], seconds: float = 60) -> Any:
    """Polls a condition and returns its value; a failed connection counts as not yet."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, http.client.HTTPException):
            if value := condition():
                return value
        time.sleep(0.05)
    raise TimeoutError(f"timed out waiting until {what}")


def substitute(text: str, replacements: dict[str, str]) -> str:
    for old, new in replacements.items():
        assert old in text, f"{old!r} is not in the file"
        text = text.replace(old, new)
    return text


def new_webhook_secret() -> str:
    return "whsec_" + base64.b64encode(os.urandom(32)).decode()


def free_base_port() -> int:
    """Stays below the ephemeral range, so that no client takes a stopped node's port."""
    while True:
        base = random.randrange(10_000, 30_000)
        with contextlib.suppress(OSError):
            for port in (base, *(base + n for n in NODES), *(base + 1000 + n for n in (0, *NODES))):
                socket.create_server(("127.0.0.1", port)).close()
            return base


class Cluster:
    """Node N serves on `port + N`; `port` itself is free for an outside program."""

    def __init__(self, directory: Path, *options: str) -> None:
        self.directory = directory
        self.port = free_base_port()
        self.ca = directory / "ca.pem"
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        # The machine's own proxy must not get the requests of a check.
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.binary = os.environ["VERDICT_BINARY"]
        init = ["local", "init", "--tls", "--dir", str(directory), "--base-port", str(self.port), *options]
        subprocess.run([self.binary, *init], stdout=subprocess.DEVNULL, check=True)
        self.file = json.loads((directory / "cluster.json").read_text())
        self.secrets = (directory / "secrets.json5").read_text()
        self.addresses = {f"10.0.{n}.1:8443": f"127.0.0.1:{self.port + n}" for n in NODES}
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.configure({"allowed_targets:": "journal: {segment_mib: 4}, allowed_targets:"})

    def configure(self, replacements: dict[str, str]) -> None:
        for node in NODES:
            path = self.directory / f"node-{node}.json5"
            path.write_text(substitute(path.read_text(), replacements))

    def set_webhook_secrets(self, secrets: dict[str, list[str]], **shared: object) -> None:
        section = json.dumps({name: {"secrets": values} | shared for name, values in secrets.items()})
        text = substitute(self.secrets, {"digest_key:": f"webhooks: {section}, digest_key:"})
        (self.directory / "secrets.json5").write_text(text)

    def run(self, name: str, *command: str | Path) -> None:
        with (self.directory / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(command, stdout=log, stderr=log, env=self.environment)

    def launch(self, node: int) -> None:
        self.run(f"node-{node}", self.binary, "serve", "--config", self.directory / f"node-{node}.json5")

    def start(self, *nodes: int) -> None:
        for node in nodes:
            self.launch(node)
        wait_until("all nodes are ready", lambda: all(self.get(n, "/readyz")[0] == 200 for n in NODES))

    def stop(self, node: int, signal: int) -> int:
        process = self.processes[f"node-{node}"]
        process.send_signal(signal)
        return process.wait(60)

    def get(self, node: int, path: str) -> tuple[int, bytes]:
        return self.request(node, "GET", path)

    def request(self, node: int, method: str, path: str, body: object = None, role: str = "") -> tuple[int, bytes]:
        with contextlib.closing(self.connection(node)) as connection:
            return self.exchange(connection, method, path, body, role)

    def connection(self, node: int) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.port + node, timeout=10, context=self.tls)

    def exchange(
        self, connection: http.client.HTTPConnection, method: str, path: str, body: object, role: str
    ) -> tuple[int, bytes]:
        headers = {"Authorization": f"Bearer {self.file['tokens'][role]}"} if role else {}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read()


AnyCluster = TypeVar("AnyCluster", bound=Cluster)


def local_cluster(*options: str) -> contextlib.AbstractContextManager[Cluster]:
    return temporary(lambda directory: Cluster(directory, *options))


@contextlib.contextmanager
def temporary(create: Callable[[Path], AnyCluster]) -> Iterator[AnyCluster]:
    """Yields a cluster that is not started yet. Prints the ends of all logs after a failure."""
    with tempfile.TemporaryDirectory(prefix="verdict-interop-") as directory:
        cluster = create(Path(directory))
        try:
            yield cluster
        except BaseException:
            for log in sorted(cluster.directory.glob("*.log")):
                print(f"== {log.name}", *log.read_text().splitlines()[-10:], sep="\n", flush=True)
            raise
        finally:
            for name, process in cluster.processes.items():
                # A killed nginx would leave its workers behind.
                if name.startswith("node-"):
                    process.kill()
                else:
                    process.terminate()
                process.wait(60)
