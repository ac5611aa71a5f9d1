"""The rows of Tests/slowness that send a state from node 1 to node 3's region."""

import contextlib
import http.client
import math
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from network import Network, address
from routed_cluster import CERTIFIED_NAME, CODE, REGIONS, RoutedCluster

from cluster import NODES, wait_until

MB = 1_000_000
LINK = (1, 3)
LIMIT_SECONDS = 60
OPENS_PER_SECOND = 10
VERIFICATION_BYTES = 1060
PADDED_OPEN_BYTES = 2200
SHORTEST_EXPIRY = 10

# Seconds, by node.
Latencies = dict[int, list[float]]


class Transfer(NamedTuple):
    size: int
    seconds: float

    @property
    def rate(self) -> float:
        return self.size / MB / self.seconds

    def __str__(self) -> str:
        return f"{self.rate:.2f} MB/s ({self.size / MB:.1f} MB in {self.seconds:.1f} s)"

    def against(self, plain: "Transfer") -> str:
        return f"{self}, {self.rate / plain.rate:.2f} of plain TCP"


class Receiver:
    """Follows a process from the start of its download."""

    def __init__(self, network: Network, process: subprocess.Popen[bytes]) -> None:
        self.network, self.process = network, process
        self.begun, self.carried_before = time.time(), network.carried[LINK]
        self.peak_bytes = 0

    def follow(self, until: Callable[[], bool]) -> bool:
        """Returns false if the time limit comes first."""
        deadline = time.monotonic() + LIMIT_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                if peak := re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text()):
                    self.peak_bytes = max(self.peak_bytes, 1024 * int(peak[1]))
            if until():
                return True
            time.sleep(0.05)
        return False

    def so_far(self) -> Transfer:
        """Counts at the router, since files may be preallocated. That includes some Raft traffic."""
        return Transfer(self.network.carried[LINK] - self.carried_before, time.time() - self.begun)

    def memory(self) -> str:
        return f"the receiver's peak memory: {self.peak_bytes / MB:.0f} MB"


def total_size(files: Iterable[Path]) -> int:
    return sum(file.stat().st_size for file in files)


def run(*command: str | Path) -> None:
    result = subprocess.run(command, capture_output=True, text=True)
    assert result.returncode == 0, f"verdict {command[1]} has failed: {result.stderr}"


def restore(cluster: RoutedCluster, node: int, source: Path, data: Path) -> None:
    name = re.findall(r'cluster: "(.*?)"', (cluster.directory / f"node-{node}.json5").read_text())[0]
    options = ["--node", str(node), "--cluster-name", name, "--segment-mib", "4"]
    run(cluster.binaries[node], "restore", "--from", source, "--data", data, *options)


def start_with_state(cluster: RoutedCluster, size: int) -> None:
    """The state comes without its log; an emptied node would replay a short log instead of fetching a snapshot."""
    state, seed = cluster.directory / "bench", cluster.directory / "seed"
    state.mkdir()
    run(cluster.binaries[1], "bench", "--state", state, "--decided", str(size // VERIFICATION_BYTES), "--backup", seed)
    shutil.rmtree(state)
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: restore(cluster, node, seed, cluster.data(node)), NODES))
    shutil.rmtree(seed)
    # The leader sends the snapshot, so it must stay at node 1.
    cluster.configure({"allowed_targets:": "placement: {move_leader: false}, allowed_targets:"})
    cluster.network.round_trips = {}
    cluster.start(*NODES)


def spread_over_regions(cluster: RoutedCluster) -> None:
    cluster.network.round_trips = REGIONS
    cluster.network.bits_per_second[3] = 100e6
    # The usual size of a router's buffer: one round trip.
    cluster.network.queue_seconds = REGIONS[LINK]
    # Otherwise the connections would remember the round trips of one machine.
    for node in NODES:
        cluster.stop(node, signal.SIGTERM)
        cluster.network.ip(node, "tcp_metrics flush")
    cluster.start(*NODES)
    cluster.lead(1)


def plain_tcp(network: Network, size: int) -> Transfer:
    with network.inside(1):
        listener = socket.create_server((address(1), 0))
    with listener, network.inside(3):
        receiver = socket.create_connection(listener.getsockname(), timeout=LIMIT_SECONDS)
        with listener.accept()[0] as connection:
            sender = subprocess.Popen(["head", "-c", str(size), "/dev/zero"], stdout=connection.fileno())
    begun, received = time.monotonic(), 0
    with receiver:
        try:
            while time.monotonic() < begun + LIMIT_SECONDS and (data := receiver.recv(MB)):
                received += len(data)
                # A wake-up for each packet would keep the router from the interpreter.
                time.sleep(0.005)
            return Transfer(received, time.monotonic() - begun)
        finally:
            sender.kill()
            sender.wait()


@contextlib.contextmanager
def commits(cluster: RoutedCluster, nodes: tuple[int, ...]) -> Iterator[Latencies]:
    """Opens attempts at each node, however long the earlier ones take. A failure counts as an endless wait."""
    latencies: Latencies = {node: [] for node in nodes}
    body = {"flow": "login", "challenge": {"digits": CODE}}
    ended = threading.Event()

    def commit(node: int, start: float) -> None:
        status = 0
        with contextlib.suppress(OSError, http.client.HTTPException):
            status = cluster.request(node, "PUT", f"/v1/attempts/va_{uuid.uuid4().hex}", body, "ingest")[0]
        latencies[node].append(time.monotonic() - start if status in (200, 201) else math.inf)

    def schedule() -> None:
        with ThreadPoolExecutor(256) as pool:
            while not ended.is_set():
                for node in nodes:
                    pool.submit(commit, node, time.monotonic())
                    time.sleep(1 / OPENS_PER_SECOND / len(nodes))

    scheduler = threading.Thread(target=schedule)
    scheduler.start()
    try:
        yield latencies
    finally:
        ended.set()
        scheduler.join()


def calm_commits(cluster: RoutedCluster, nodes: tuple[int, ...], seconds: int) -> Latencies:
    # A warm-up.
    with commits(cluster, nodes):
        time.sleep(3)
    with commits(cluster, nodes) as latencies:
        time.sleep(seconds)
    return latencies


def compare_commits(busy: Latencies, calm: Latencies) -> Iterator[str]:
    for node in busy:
        during, without = (1000 * sorted(waits)[math.ceil(0.99 * len(waits)) - 1] for waits in (busy[node], calm[node]))
        ratio = f"{during / without:.2f} times the {without:.0f} ms without"
        yield f"p99 of {len(busy[node])} commits at node {node}: {during:.0f} ms, {ratio}"


def snapshot(cluster: RoutedCluster, megabytes: int, calm_seconds: int) -> list[str]:
    start_with_state(cluster, megabytes * MB)
    spread_over_regions(cluster)
    plain = plain_tcp(cluster.network, megabytes * MB)
    cluster.stop(3, signal.SIGKILL)
    calm = calm_commits(cluster, (1, 2), calm_seconds)

    shutil.rmtree(cluster.data(3))
    cluster.data(3).mkdir(0o700)
    (cluster.directory / "node-3.log").unlink()
    cluster.lead(1)
    cluster.launch(3)
    readmit = (1, "POST", "/v1/cluster/readmit", {"node": 3}, "operate")
    wait_until("node 3 is readmitted", lambda: cluster.request(*readmit)[0] == 200)
    wait_until("node 3 downloads a snapshot", lambda: "downloading a snapshot" in cluster.log("node-3"))
    receiver = Receiver(cluster.network, cluster.processes["node-3"])
    with commits(cluster, (1, 2)) as busy:
        installed = receiver.follow(lambda: "snapshot installed" in cluster.log("node-3"))
        transfer = receiver.so_far()
        if installed:
            files = [cluster.data(3) / "CHECKPOINT", *cluster.data(3).glob("*.run")]
            transfer = Transfer(total_size(files), transfer.seconds)
    assert receiver.process.poll() is None, "node 3 has ended"
    result = f"{'installed' if installed else 'stopped'}: {transfer.against(plain)}"
    sources = re.findall(r"downloading a snapshot.* from=(\d)", cluster.log("node-3"))
    if sources != ["1"]:
        result += f" (downloads began from nodes {', '.join(sources)})"
    return [result, f"plain TCP: {plain}", receiver.memory(), *compare_commits(busy, calm)]


def backup(cluster: RoutedCluster, megabytes: int, calm_seconds: int) -> list[str]:
    cluster.configure({'\n  http: "127.0.0.1': '\n  http: "0.0.0.0'})
    with (cluster.etc[3] / "hosts").open("a") as hosts:
        hosts.write(f"{address(1)} {CERTIFIED_NAME}\n")
    # A backup also copies the log. The opens add a quarter of the size to that, and another to the state.
    start_with_state(cluster, megabytes * MB // 2)
    attempts = [f"padded_{number}" for number in range(megabytes * MB // 4 // PADDED_OPEN_BYTES)]
    cluster.open(attempts, padding=2000, expires_in=SHORTEST_EXPIRY)
    # Expired attempts go into the data files, like most of a real state.
    time.sleep(SHORTEST_EXPIRY)
    spread_over_regions(cluster)
    plain = plain_tcp(cluster.network, megabytes * MB)
    calm = calm_commits(cluster, NODES, calm_seconds)

    copy = cluster.directory / "backup"
    options = ("--to", copy, "--cluster", cluster.named_cluster_file(1))

    def downloaded() -> list[Path]:
        return [file for file in copy.glob("*") if not file.name.startswith("BACKUP")]

    def last_write() -> float:
        return max(file.stat().st_mtime for file in downloaded())

    def ended() -> bool:
        assert not command.poll(), "verdict backup has failed"
        return command.returncode == 0

    with commits(cluster, NODES) as busy:
        begun = time.time()
        command = cluster.run_at(3, "backup", cluster.binary, "backup", *options)
        wait_until("the download begins", lambda: ended() or downloaded())
        receiver = Receiver(cluster.network, command)
        complete = receiver.follow(ended)
        # The limit is for the download, so a command that is only verifying may finish.
        if not complete and last_write() < time.time() - 2:
            complete = receiver.follow(ended)
        download, whole_seconds = receiver.so_far(), time.time() - begun
        command.kill()
    if complete:
        download = Transfer(total_size(downloaded()), last_write() - receiver.begun)
    return [
        f"download{'' if complete else ', stopped'}: {download.against(plain)}",
        f"whole command: {Transfer(download.size, whole_seconds).against(plain)}",
        f"plain TCP: {plain}",
        receiver.memory(),
        *compare_commits(busy, calm),
        f"restore: {timed_restore(cluster, copy) if complete else 'the backup is incomplete'}",
    ]


def timed_restore(cluster: RoutedCluster, copy: Path) -> Transfer:
    begun = time.monotonic()
    restore(cluster, 3, copy, cluster.directory / "restored")
    return Transfer(total_size(copy.iterdir()), time.monotonic() - begun)
