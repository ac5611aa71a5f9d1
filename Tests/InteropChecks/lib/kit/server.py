"""A local HTTP or HTTPS server, and the base of its handlers."""

import contextlib
import json
import socket
import socketserver
import ssl
import threading
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl


class Handler(BaseHTTPRequestHandler):
    """A subclass adds `do_POST` and the like. Requests are not logged."""

    def body(self) -> bytes:
        """Reads the request's body, which works only once."""
        return self.rfile.read(int(self.headers.get("Content-Length", 0)))

    def form(self) -> dict[str, str]:
        return dict(parse_qsl(self.body().decode()))

    def respond(self, status: int, body: object = b"", **headers: str) -> None:
        """Sends bytes as they are, and any other value as JSON."""
        if not isinstance(body, bytes):
            body, headers = json.dumps(body).encode(), {"Content-Type": "application/json"} | headers
        head = f"{self.protocol_version} {status} {self.responses[status][0]}\r\n"
        head += "".join(f"{name}: {value}\r\n" for name, value in (headers | {"Content-Length": len(body)}).items())
        self.close_connection |= headers.get("Connection") == "close"
        # With two writes, the body could wait for the client to acknowledge the head.
        self.wfile.write(f"{head}\r\n".encode() + body)

    def log_message(self, *_: object) -> None:
        pass


class Server(socketserver.ThreadingTCPServer):
    """Serves in the background from its creation, until the end of a `with` block or of the process."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 256

    def __init__(
        self, handler: type[Handler], port: int = 0, host: str = "127.0.0.1", tls: ssl.SSLContext | None = None
    ) -> None:
        super().__init__((host, port), handler)
        self.tls, self.port = tls, self.server_address[1]
        self.origin = f"{'https' if tls else 'http'}://{host}:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request: socket.socket, client_address: Any) -> None:
        if not self.tls:
            return super().finish_request(request, client_address)
        # Some checks expect a client to refuse the certificate.
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) as connection:
            super().finish_request(connection, client_address)

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


def server_tls(certificate: Path | str, key: Path | None = None) -> ssl.SSLContext:
    """Without `key`, the certificate's file must contain the private key."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    return tls
