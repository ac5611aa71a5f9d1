"""Proxies and name servers for the namespaces of a routed cluster."""

import contextlib
import socket
import socketserver
import struct
import threading
from collections.abc import Iterator

from network import Network, address
from routed_cluster import RoutedCluster

from cluster import NODES

SIDECAR_PORT = 9443


def start_sidecars(cluster: RoutedCluster) -> None:
    """Makes each peer connection pass an HAProxy at both of its ends, as in a service mesh."""
    cluster.set_hosts(dict.fromkeys(NODES, "127.0.0.1"))
    cluster.configure({'peer: "0.0.0.0': 'peer: "127.0.0.1'})
    for node in NODES:
        # No timeout of the proxy may heal a link for the nodes.
        lines = ["global", "maxconn 100", "nbthread 1", "defaults", "mode tcp"]
        lines += ["timeout connect 5s", "timeout client 1h", "timeout server 1h"]
        for peer in NODES:
            inner, outer = f"127.0.0.1:{cluster.peer_port(peer)}", f"{address(peer)}:{SIDECAR_PORT}"
            front, back = (outer, inner) if peer == node else (inner, outer)
            lines += [f"listen to-{peer}", f"bind {front}", f"server next {back}"]
        configuration = cluster.directory / f"sidecar-{node}.cfg"
        configuration.write_text("\n".join(lines) + "\n")
        cluster.run_at(node, f"sidecar-{node}", "haproxy", "-db", "-f", configuration)


class LoopbackAnswer(socketserver.DatagramRequestHandler):
    def handle(self) -> None:
        header, body = self.rfile.read(12), self.rfile.read()
        # A name that ends in a zero, a type and a class.
        question = body[: body.index(0) + 5]
        wants_ipv4 = question[-4:-2] == b"\0\1"
        self.wfile.write(header[:2] + struct.pack("!5H", 0x8180, 1, wants_ipv4, 0, 0) + question)
        if wants_ipv4:
            self.wfile.write(question + struct.pack("!IH", 0, 4) + socket.inet_aton("127.0.0.1"))


@contextlib.contextmanager
def name_server(network: Network, node: int, host: str) -> Iterator[None]:
    """Resolves every name to 127.0.0.1."""
    with network.inside(node):
        server = socketserver.UDPServer((host, 53), LoopbackAnswer)
    with server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def silent_name_server(network: Network, node: int, host: str) -> socket.socket:
    """Lets lookups time out; at a closed port they would fail at once."""
    with network.inside(node):
        server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((host, 53))
    return server
