"""An HTTPS webhook receiver that misbehaves as the request's path says."""

import contextlib
import email.utils
import http.server
import socket
import socketserver
import ssl
import struct
import threading
import time
from dataclasses import dataclass
from pathlib import Path

PAUSE_SECONDS = 3
# The start of a response, and the part that repeats for ever.
ENDLESS = {
    "body": (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", b"1000\r\n" + b"x" * 4096 + b"\r\n"),
    "head": (b"HTTP/1.1 200 OK\r\nX: ", b"x" * 4096),
    "interim": (b"", b"HTTP/1.1 100 Continue\r\n\r\n" * 100),
}


@dataclass
class Arrival:
    target: str
    headers: dict[str, str]
    body: bytes
    at: float
    # How many requests its connection carried before.
    position: int


class Receiver(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256

    def __init__(self, host: str, certificate: Path, key: Path) -> None:
        super().__init__((host, 0), Handler)
        self.port = self.server_address[1]
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, key)
        self.arrivals: dict[str, list[Arrival]] = {}
        self.repaired = False
        # While clear, requests are recorded but get no response.
        self.responding = threading.Event()
        self.responding.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address) -> None:
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) as connection:
            Handler(connection, client_address, self)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver
    position = -1

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        name = self.path[1:].partition("?")[0]
        self.position += 1
        if name == "stale" and self.position > 0:
            # To the sender this looks like a connection that was closed while idle.
            self.close_connection = True
            return
        arrivals = self.server.arrivals.setdefault(name, [])
        arrival = Arrival(self.path, dict(self.headers), body, time.time(), self.position)
        arrivals.append(arrival)
        self.server.responding.wait()
        if self.server.repaired:
            self.respond(204)
        elif name == "redirect":
            self.respond(307, Location="/followed")
        elif name == "hang":
            self.rfile.read()
        elif name == "reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.close_connection = True
        elif name in ENDLESS:
            self.wfile.write(ENDLESS[name][0])
            while True:
                self.wfile.write(ENDLESS[name][1])
        elif name in ("seconds", "date") and len(arrivals) == 1:
            date = email.utils.formatdate(arrival.at + PAUSE_SECONDS + 1, usegmt=True)
            self.respond(429, **{"Retry-After": date if name == "date" else str(PAUSE_SECONDS)})
        else:
            self.respond(200)

    def respond(self, status: int, **headers: str) -> None:
        self.send_response_only(status)
        for name, value in (headers | {"Content-Length": "0"}).items():
            self.send_header(name, value)
        self.end_headers()
