"""Relays to a cluster's nodes that edit their status, for states that take minutes or another release."""

import contextlib
import json
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from cluster import Cluster

Edit = Callable[[dict], object]


class Relay(ThreadingHTTPServer):
    def __init__(self, cluster: Cluster, node: int, edits: dict[str, Edit]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.cluster = cluster
        self.node = node
        self.edits = edits


class Handler(BaseHTTPRequestHandler):
    server: Relay

    def relay(self) -> None:
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.closing(self.server.cluster.connection(self.server.node)) as connection:
            connection.request(self.command, self.path, request or None, dict(self.headers))
            response = connection.getresponse()
            body = response.read()
        if self.command == "GET" and (edit := self.server.edits.get(self.path)):
            value = json.loads(body)
            edit(value)
            body = json.dumps(value).encode()
        self.send_response(response.status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.relay()

    def do_POST(self) -> None:
        self.relay()

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def edited_view(cluster: Cluster, edits: dict[str, Edit]) -> Iterator[Path]:
    """Yields a cluster file, whose name needs quotes. The caller may change `edits`, which are by path."""
    file = json.loads((cluster.directory / "cluster.json").read_text())
    with contextlib.ExitStack() as stack:
        for node in file["nodes"]:
            relay = stack.enter_context(Relay(cluster, node["node"], edits))
            threading.Thread(target=relay.serve_forever, args=(0.05,), daemon=True).start()
            stack.callback(relay.shutdown)
            node["http"] = f"http://127.0.0.1:{relay.server_port}"
        path = cluster.directory / "the relays' cluster.json"
        path.write_text(json.dumps(file))
        yield path
