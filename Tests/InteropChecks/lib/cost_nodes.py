"""A local cluster under callgrind, for the workloads of `Tests/cost`."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode

from kit.signer import twilio_headers

from cluster import free_base_port, wait_until

# Valgrind slows the node's work, so on a true clock its timers would count for more the slower the machine is.
CLOCK_SPEED = 0.125
FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)
TIMEOUT_SECONDS = 120


def take_turns() -> None:
    """How many messages share a batch must not depend on how many cores are free."""
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))


class CountedCluster:
    """Node N serves on `port + N`. Edit the files in `files` before `start`."""

    def __init__(self, binary: Path, directory: Path, size: int) -> None:
        self.directory = directory
        self.files = directory / "cluster"
        self.nodes = range(1, size + 1)
        self.port = free_base_port()
        self.processes: list[subprocess.Popen[bytes]] = []
        # Valgrind cannot read all of Swift's debug information.
        self.binary = directory / "verdict"
        subprocess.run(["objcopy", "--strip-debug", binary, self.binary], check=True)
        init = ["local", "init", "--dir", str(self.files), "--nodes", str(size), "--base-port", str(self.port)]
        subprocess.run([self.binary, *init], check=True, capture_output=True)
        file = json.loads((self.files / "cluster.json").read_text())
        self.token = file["tokens"]["ingest"]
        self.secret = file["providers"]["twilio"]["secret"]

    def start(self) -> None:
        options = ["--instr-atstart=no", "--compress-strings=no", "--compress-pos=no", "--demangle=no"]
        # The machine's own proxy must not get the nodes' requests.
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        environment |= {"LD_PRELOAD": str(FAKETIME), "FAKETIME": f"+0 x{CLOCK_SPEED}"}
        for node in self.nodes:
            command = ["valgrind", "--tool=callgrind", *options, f"--callgrind-out-file={self.directory}/node-{node}"]
            command += [str(self.binary), "serve", "--config", str(self.files / f"node-{node}.json5")]
            process = subprocess.Popen(
                command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=environment, preexec_fn=take_turns
            )
            self.processes.append(process)
        for node in self.nodes:
            wait_until(f"node {node} is ready", lambda node=node: self.is_ready(node))

    def connect(self, node: int) -> socket.socket:
        if self.processes[node - 1].poll() is not None:
            sys.exit(f"Tests/cost: node {node} has exited under valgrind")
        return socket.create_connection(("127.0.0.1", self.port + node), timeout=TIMEOUT_SECONDS)

    def is_ready(self, node: int) -> bool:
        with self.connect(node) as connection:
            connection.sendall(self.request(node, "GET /readyz", {}, ""))
            return read_response(connection)[0] == 200

    def request(self, node: int, line: str, headers: dict[str, str], body: str) -> bytes:
        fields = {"Host": f"127.0.0.1:{self.port + node}", **headers, "Content-Length": str(len(body))}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        return f"{line} HTTP/1.1\r\n{head}\r\n{body}".encode()

    def open_request(self, node: int, attempt: str, body: dict[str, object]) -> bytes:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        return self.request(node, f"PUT /v1/attempts/{attempt}", headers, json.dumps(body, separators=(",", ":")))

    def twilio_request(self, node: int, target: str, form: dict[str, str]) -> bytes:
        headers = twilio_headers(self.secret, f"http://127.0.0.1:{self.port + node}{target}", form)
        return self.request(node, f"POST {target}", headers, urlencode(sorted(form.items())))

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """What is sent meanwhile always forms one batch at each node."""
        for process in self.processes:
            process.send_signal(signal.SIGSTOP)
        yield
        for process in self.processes:
            process.send_signal(signal.SIGCONT)

    def start_counting(self) -> None:
        self.control("--instr=on")

    def profile(self) -> str:
        """The callgrind files of all nodes, since `start_counting`."""
        self.control("--dump")
        return "".join((self.directory / f"node-{node}.1").read_text() for node in self.nodes)

    def control(self, option: str) -> None:
        pids = [str(process.pid) for process in self.processes]
        subprocess.run(["callgrind_control", option, *pids], check=True, capture_output=True)


@contextlib.contextmanager
def counted_cluster(binary: Path, size: int) -> Iterator[CountedCluster]:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        cluster = CountedCluster(binary, Path(directory), size)
        try:
            yield cluster
        finally:
            for process in cluster.processes:
                process.kill()
                process.wait()


def read_message(connection: socket.socket) -> tuple[str, str]:
    """Reads one request or response, and returns its first line and its body."""
    with connection.makefile("rb") as stream:
        first = stream.readline().decode()
        if not first:
            sys.exit("Tests/cost: a node has closed a connection")
        length = 0
        while line := stream.readline().strip():
            if line.lower().startswith(b"content-length:"):
                length = int(line.split(b":")[1])
        return first, stream.read(length).decode()


def read_response(connection: socket.socket) -> tuple[int, str]:
    first, body = read_message(connection)
    return int(first.split()[1]), body


def expect(connection: socket.socket, status: int) -> str:
    """Reads a response with that status, and returns its body."""
    found, body = read_response(connection)
    if found != status:
        sys.exit(f"Tests/cost: a request got {found} instead of {status}: {body}")
    return body
