"""Three network namespaces, joined by a router that delays and drops packets.

The router runs in user space, because not every kernel has netem. Its TUN devices have no segmentation offload, so it
sees packets at their size on a wire. The namespaces have no names, and end with their last process.
"""

import collections
import contextlib
import ctypes
import fcntl
import heapq
import os
import select
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from cluster import NODES

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
# IPv4, and TCP with timestamps.
HEADER_BYTES = 52
LIBC = ctypes.CDLL(None, use_errno=True)

# The node and the port of each end.
Connection = frozenset[tuple[int, bytes]]


def address(node: int) -> str:
    return f"192.0.2.{node}"


def checked(result: int) -> None:
    if result:
        raise RuntimeError(f"cannot change the network namespace: {os.strerror(ctypes.get_errno())}")


def open_namespace() -> int:
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


class Packet(NamedTuple):
    nodes: tuple[int, int]
    size: int
    connection: Connection


class Network:
    """Set `drops` or `bits_per_second` at any time to inject a fault."""

    def __init__(self, round_trips: dict[tuple[int, int], float]) -> None:
        self.drops: Callable[[Packet], bool] = lambda _: False
        # Limits each direction of each of a node's links.
        self.bits_per_second: dict[int, float] = {}
        # A limited link drops the packets that would wait longer.
        self.queue_seconds = 0.5
        self.round_trips = round_trips
        # The nodes by the last byte of their addresses.
        self.owners = {node: node for node in NODES}
        # Bytes of payload, by source and destination.
        self.carried: dict[tuple[int, int], int] = collections.defaultdict(int)
        self.connections: set[Connection] = set()
        self.busy_until: dict[tuple[int, int], float] = collections.defaultdict(float)
        self.in_flight: list[tuple[float, int, bytes]] = []
        self.home = open_namespace()
        self.namespaces: dict[int, int] = {}
        self.devices: dict[int, int] = {}
        for node in NODES:
            checked(LIBC.unshare(CLONE_NEWNET))
            self.namespaces[node] = open_namespace()
            self.devices[node] = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(self.devices[node], TUNSETIFF, struct.pack("16sH22x", b"peers", IFF_TUN | IFF_NO_PI))
            self.ip(node, "link set lo up", "link set peers up", f"address add {address(node)}/24 dev peers")
        self.closed = False
        self.router = threading.Thread(target=self.route, daemon=True)
        self.router.start()

    def close(self) -> None:
        self.closed = True
        self.router.join()
        for descriptor in (self.home, *self.namespaces.values(), *self.devices.values()):
            os.close(descriptor)

    @contextlib.contextmanager
    def inside(self, node: int) -> Iterator[None]:
        """The sockets and processes that this thread creates meanwhile stay in the node's namespace."""
        checked(LIBC.setns(self.namespaces[node], CLONE_NEWNET))
        try:
            yield
        finally:
            checked(LIBC.setns(self.home, CLONE_NEWNET))

    def ip(self, node: int, *commands: str) -> None:
        with self.inside(node):
            subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)

    def move(self, node: int) -> str:
        """Gives the node a new address, and returns it. Packets to the old one vanish."""
        new = 100 + node
        self.owners[new] = self.owners.pop(node)
        self.ip(node, f"address del {address(node)}/24 dev peers", f"address add {address(new)}/24 dev peers")
        return address(new)

    def dialled(self, source: int, destination: int, port: int) -> set[Connection]:
        """Every connection that `source` has tried to this port so far."""
        listener = (destination, port.to_bytes(2, "big"))
        return {ends for ends in self.connections.copy() if listener in ends and source in dict(ends)}

    def drop_large_packets(self) -> None:
        self.drops = lambda packet: packet.size > 1400

    def drop_existing_connections(self) -> None:
        existing = self.connections.copy()
        self.drops = lambda packet: packet.connection in existing

    def route(self) -> None:
        while not self.closed:
            wait = self.in_flight[0][0] - time.monotonic() if self.in_flight else 0.1
            for device in select.select(self.devices.values(), [], [], max(wait, 0))[0]:
                self.accept(os.read(device, 65536))
            while self.in_flight and self.in_flight[0][0] <= time.monotonic():
                _, node, data = heapq.heappop(self.in_flight)
                os.write(self.devices[node], data)

    def accept(self, data: bytes) -> None:
        nodes = source, destination = self.owners.get(data[15], 0), self.owners.get(data[19], 0)
        # 0x45 is IPv4 without options.
        if data[0] != 0x45 or 0 in nodes:
            return
        packet = Packet(nodes, len(data), frozenset({(source, data[20:22]), (destination, data[22:24])}))
        self.connections.add(packet.connection)
        now = time.monotonic()
        if self.drops(packet) or self.busy_until[nodes] > now + self.queue_seconds:
            return
        self.carried[nodes] += max(len(data) - HEADER_BYTES, 0)
        rate = min(self.bits_per_second.get(node, float("inf")) for node in nodes)
        sent = self.busy_until[nodes] = max(now, self.busy_until[nodes]) + 8 * len(data) / rate
        delay = self.round_trips.get((min(nodes), max(nodes)), 0) / 2
        heapq.heappush(self.in_flight, (sent + delay, destination, data))
