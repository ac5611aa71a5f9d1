"""The sweep's responses of carriers, a token endpoint, a checker and a webhook's receiver."""

import itertools
import json
import socketserver
import threading
from collections.abc import Callable, Iterator
from functools import partial

from sweep_node import CARRIERS, Node, Request
from sweep_routes import CODE
from sweep_texts import BODY_BYTES, Text, module, with_each_member

HEADERS = ("content-type", "content-length", "transfer-encoding", "connection", "retry-after", "location", "unread")
# What every service may answer.
VALID = {"right": True, "access_token": "token", "expires_in": 3600}
TOKEN_PATH = b"/api/v1/oauth2/token"


def response(body: object = VALID, status: str = "200 OK", headers: dict[str, str] | None = None) -> bytes:
    text = (body if isinstance(body, str) else json.dumps(body, ensure_ascii=False)).encode()
    fields = {"content-length": str(len(text)), "connection": "close"} | (headers or {})
    head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    return f"HTTP/1.1 {status}\r\n{head}\r\n".encode() + text


class Handler(socketserver.StreamRequestHandler):
    server: "Services"

    def handle(self) -> None:
        head = list(iter(lambda: self.rfile.readline().strip(), b""))
        if not head:
            return
        lengths = [line.split(b":")[1] for line in head if line.lower().startswith(b"content-length:")]
        self.rfile.read(int(lengths[0]) if lengths else 0)
        method, path, _ = head[0].split()
        planned = self.server.take(path) if method == b"POST" else None
        self.wfile.write(planned or response())
        if planned:
            self.server.sent.release()


class Services(socketserver.ThreadingTCPServer):
    """Gives the planned response to the next request for its service, and a valid one to all others."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.origin = f"http://127.0.0.1:{self.server_address[1]}"
        self.planned: dict[str, bytes] = {}
        self.sent = threading.Semaphore(0)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take(self, path: bytes) -> bytes | None:
        kind = {b"/hook": "receiver", b"/check": "checker", TOKEN_PATH: "tokens"}.get(path, "carrier")
        return self.planned.pop(kind, None)


class Caller:
    """Makes the node call a service."""

    def __init__(self, node: Node, services: Services) -> None:
        self.node, self.services = node, services
        self.numbers = itertools.count()

    def open(self, body: dict[str, object]) -> str:
        path = f"/v1/attempts/served-{next(self.numbers)}"
        self.node.api("PUT", path, body)
        return path

    def dial(self, carrier: str) -> None:
        self.open(CODE | {"dial": {"to": f"+1202{5550000 + next(self.numbers)}", "carrier": carrier}})

    def check(self) -> None:
        path = self.open({"flow": "pin", "subject": f"payer-{next(self.numbers)}"})
        entry = {"event": "digits", "call": "c", "sequence": 1, "digits": "482913"}
        self.node.send(self.node.authorized("POST", f"{path}/callbacks", entry))

    def deliver(self) -> None:
        path = self.open({"flow": "delivered"})
        self.node.api("POST", f"{path}/callbacks", {"event": "outcome", "outcome": "verified", "call": "c"})

    def play(self, kind: str, call: Callable[[], None], planned: bytes) -> None:
        self.services.planned[kind] = planned
        call()
        assert self.services.sent.acquire(timeout=60), f"the node has not called the {kind}"
        # The node reads in pieces, and serves a request between them.
        for _ in range(3):
            self.node.send(Request("GET", "/livez"))


def messages(text: str) -> Iterator[tuple[str, bytes]]:
    yield "the reason phrase", response(status=f"200 {text}")
    yield "a header's name", response(headers={text: "1"})
    yield "a folded header", response(headers={"content-type": f"a\r\n {text}"})
    for name in HEADERS:
        yield f"the header {name}", response(headers={name: text})
    yield "a chunk's extension", response(f"1;{text}\r\na\r\n0\r\n\r\n", headers={"transfer-encoding": "chunked"})
    yield "a trailer", response(f"0\r\nunread: {text}\r\n\r\n", headers={"transfer-encoding": "chunked"})
    yield "the whole body", response(text)
    for place, body in with_each_member(VALID, [], text):
        yield place, response(body)
    # With the letter it is no number, which the node would wait for.
    yield "a 429's retry-after", response(status="429 Too Many Requests", headers={"retry-after": f"{text}s"})


def responses(node: Node, services: Services, texts: dict[str, Text]) -> Iterator[tuple[str, Callable[[], None]]]:
    caller = Caller(node, services)
    providers = module("Providers")
    for name, make in texts.items():
        text = make(BODY_BYTES)
        # A refused token is not kept, so each dial asks for another.
        for place, body in with_each_member({}, [providers / "OAuthClient.swift"], text):
            play = partial(caller.play, "tokens", partial(caller.dial, "bandwidth"), response(body))
            yield f"tokens: {name} in {place}", play
    for name, make in texts.items():
        text = make(BODY_BYTES)
        calls = {"receiver": caller.deliver, "checker": caller.check, "carrier": partial(caller.dial, "twilio")}
        for (kind, call), (place, planned) in itertools.product(calls.items(), messages(text)):
            yield f"{kind}: {name} in {place}", partial(caller.play, kind, call, planned)
        for carrier, status in itertools.product(CARRIERS, ("201 Created", "400 Bad Request")):
            files = [file for file in providers.glob("*/*.swift") if file.parent.name.lower() == carrier]
            files = [file for file in files if file.stem.endswith(("Carrier", "Errors"))]
            for place, body in with_each_member(dict.fromkeys(("sid", "code", "message"), "1"), files, text):
                play = partial(caller.play, "carrier", partial(caller.dial, carrier), response(body, status))
                yield f"{carrier}'s {status}: {name} in {place}", play
