"""An HTTPS webhook receiver that misbehaves as the request's path says."""

import email.utils
import socket
import struct
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from kit import server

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


class Receiver(server.Server):
    def __init__(self, host: str, certificate: Path, key: Path) -> None:
        super().__init__(Handler, host=host, tls=server.server_tls(certificate, key))
        self.arrivals: dict[str, list[Arrival]] = {}
        self.repaired = False
        # While clear, requests are recorded but get no response.
        self.responding = threading.Event()
        self.responding.set()


class Handler(server.Handler):
    protocol_version = "HTTP/1.1"
    server: Receiver
    position = -1

    def do_POST(self) -> None:
        body = self.body()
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
