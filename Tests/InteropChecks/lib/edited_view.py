"""Relays to a cluster's nodes that edit their status, for states that take minutes or another release."""

import contextlib
import json
from collections.abc import Callable, Iterator
from pathlib import Path

from kit.server import Handler, Server

from cluster import Cluster

Edit = Callable[[dict], object]


class Relay(Server):
    def __init__(self, cluster: Cluster, node: int, edits: dict[str, Edit]) -> None:
        super().__init__(RelayHandler)
        self.cluster = cluster
        self.node = node
        self.edits = edits


class RelayHandler(Handler):
    server: Relay

    def do_GET(self) -> None:
        request = self.body()
        with contextlib.closing(self.server.cluster.connection(self.server.node)) as connection:
            connection.request(self.command, self.path, request or None, dict(self.headers))
            response = connection.getresponse()
            body = response.read()
        if self.command == "GET" and (edit := self.server.edits.get(self.path)):
            value = json.loads(body)
            edit(value)
            body = json.dumps(value).encode()
        self.respond(response.status, body, Connection="close")

    do_POST = do_GET


@contextlib.contextmanager
def edited_view(cluster: Cluster, edits: dict[str, Edit]) -> Iterator[Path]:
    """Yields a cluster file, whose name needs quotes. The caller may change `edits`, which are by path."""
    file = json.loads((cluster.directory / "cluster.json").read_text())
    with contextlib.ExitStack() as stack:
        for node in file["nodes"]:
            node["http"] = stack.enter_context(Relay(cluster, node["node"], edits)).origin
        path = cluster.directory / "the relays' cluster.json"
        path.write_text(json.dumps(file))
        yield path
