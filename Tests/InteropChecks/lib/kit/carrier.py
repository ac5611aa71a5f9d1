"""A stand-in for Twilio's create-call API, in place of a local cluster's trial carrier."""

import contextlib
import json
import threading
import urllib.parse
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster import Cluster, substitute

PLACED, FAILS_OVER, DECLINED, UNKNOWN, BLOCKED = (f"+1500555010{digit}" for digit in range(5))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        number = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())["To"][0]
        is_spare = "/ACspare/" in self.path
        statuses = {PLACED: 201, FAILS_OVER: 201 if is_spare else 429, DECLINED: 402, UNKNOWN: 500, BLOCKED: 400}
        status = statuses[PLACED[:-1] + number[-1]]
        body = json.dumps({"sid": f"CAdial{number[-1]}"} if status == 201 else {}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def carriers(cluster: Cluster) -> Iterator[None]:
    """Serves the carrier `trial`, and adds `spare` after it. The number's last digit chooses the response."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    old, api = (f'api: "http://127.0.0.1:{port}" }},' for port in (cluster.port, server.server_port))
    spare = 'name: "spare", provider: "twilio", from: "+15005550002", calls_per_second: 10'
    cluster.configure({old: f"{api} {{{spare}, {api}"})
    secrets = cluster.directory / "secrets.json5"
    account = f'spare: {{account: "ACspare", password: "{"s" * 32}"}},'
    secrets.write_text(substitute(secrets.read_text(), {"carriers: {": f"carriers: {{{account}"}))
    with server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
