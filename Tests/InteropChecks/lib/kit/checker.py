"""A stand-in for a user's checker, for checks that only need its results."""

import contextlib
import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster import Cluster, new_webhook_secret, substitute

RIGHT, WRONG, FAILS = "482913", "111111", "500500"


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        digits = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"]["digits"]
        body = json.dumps({"right": digits == RIGHT}).encode()
        self.send_response(500 if digits == FAILS else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def checker(cluster: Cluster) -> Iterator[int]:
    """Serves the checker `bank` on the yielded port, and adds its flow `standing`. The digits choose the response."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    section = f'checkers: {{bank: {{url: "http://127.0.0.1:{server.server_port}/", timeout_ms: 10000}}}}'
    cluster.configure({"flows: {": f'{section}, flows: {{standing: {{kind: "code", checker: "bank"}},'})
    secrets = cluster.directory / "secrets.json5"
    section = f'checkers: {{bank: {{secrets: ["{new_webhook_secret()}"]}}}}'
    secrets.write_text(substitute(secrets.read_text(), {"digest_key:": f"{section}, digest_key:"}))
    with server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()
