"""A stand-in for a user's checker, for checks that only need its results."""

import contextlib
import json
from collections.abc import Iterator

from cluster import Cluster, new_webhook_secret, substitute

from .server import Handler, Server

RIGHT, WRONG, FAILS = "482913", "111111", "500500"


class CheckerHandler(Handler):
    def do_POST(self) -> None:
        digits = json.loads(self.body())["data"]["digits"]
        self.respond(500 if digits == FAILS else 200, {"right": digits == RIGHT})


@contextlib.contextmanager
def checker(cluster: Cluster) -> Iterator[int]:
    """Serves the checker `bank` on the yielded port, and adds its flow `standing`. The digits choose the response."""
    with Server(CheckerHandler) as server:
        section = f'checkers: {{bank: {{url: "{server.origin}/", timeout_ms: 10000}}}}'
        flow = 'standing: {kind: "code", checker: "bank", max_failures: 100}'
        cluster.configure({"flows: {": f"{section}, flows: {{{flow},"})
        secrets = cluster.directory / "secrets.json5"
        section = f'checkers: {{bank: {{secrets: ["{new_webhook_secret()}"]}}}}'
        secrets.write_text(substitute(secrets.read_text(), {"digest_key:": f"{section}, digest_key:"}))
        yield server.port
