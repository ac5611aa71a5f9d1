"""A stand-in for Twilio's create-call API."""

import contextlib
import threading
import uuid
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from email.message import Message
from typing import Any

from cluster import Cluster, substitute

from .server import Handler, Server

PLACED, FAILS_OVER, DECLINED, UNKNOWN, BLOCKED = (f"+1500555010{digit}" for digit in range(5))
# A status and a body, as `Handler.respond` takes them. The status None drops the connection.
Response = tuple[int | None, object]


@dataclass
class Dial:
    path: str
    headers: Message
    form: dict[str, str]
    # A new call ID, which `place` returns to the node.
    call: str

    @property
    def to(self) -> str:
        return self.form["To"]

    @property
    def is_spare(self) -> bool:
        return "/ACspare/" in self.path


def place(dial: Dial) -> Response:
    return 201, {"sid": dial.call}


class Carrier(Server):
    """Records each dial in `dials`, and sends the response that `choose` returns for it.

    `answer` then plays the call in a thread of its own. `routes` has the functions for other paths of the same origin,
    such as a webhook receiver's; each gets a request's body. The other options are those of `Server`.
    """

    def __init__(
        self,
        choose: Callable[[Dial], Response] = place,
        answer: Callable[[Dial], object] | None = None,
        routes: Mapping[str, Callable[[bytes], Response]] | None = None,
        **options: Any,
    ) -> None:
        self.choose, self.answer, self.routes = choose, answer, routes or {}
        self.dials: list[Dial] = []
        super().__init__(CarrierHandler, **options)

    def numbers(self) -> list[str]:
        return [dial.to for dial in self.dials]


class CarrierHandler(Handler):
    server: Carrier

    def do_POST(self) -> None:
        if route := self.server.routes.get(self.path):
            return self.send(*route(self.body()))
        dial = Dial(self.path, self.headers, self.form(), f"CA{uuid.uuid4().hex}")
        self.server.dials.append(dial)
        self.send(*self.server.choose(dial))
        if self.server.answer:
            threading.Thread(target=self.server.answer, args=(dial,), daemon=True).start()

    def send(self, status: int | None, body: object) -> None:
        if status:
            self.respond(status, body)


def by_last_digit(dial: Dial) -> Response:
    statuses = {PLACED: 201, FAILS_OVER: 201 if dial.is_spare else 429, DECLINED: 402, UNKNOWN: 500, BLOCKED: 400}
    status = statuses[PLACED[:-1] + dial.to[-1]]
    return status, {"sid": f"CAdial{dial.to[-1]}"} if status == 201 else {}


@contextlib.contextmanager
def carriers(cluster: Cluster) -> Iterator[None]:
    """Serves the carrier `trial`, and adds `spare` after it. The number's last digit chooses the response."""
    with Carrier(by_last_digit) as carrier:
        old, api = (f'api: "http://127.0.0.1:{port}" }},' for port in (cluster.port, carrier.port))
        spare = 'name: "spare", provider: "twilio", from: "+15005550002", calls_per_second: 10'
        cluster.configure({old: f"{api} {{{spare}, {api}"})
        secrets = cluster.directory / "secrets.json5"
        account = f'spare: {{account: "ACspare", password: "{"s" * 32}"}},'
        secrets.write_text(substitute(secrets.read_text(), {"carriers: {": f"carriers: {{{account}"}))
        yield
