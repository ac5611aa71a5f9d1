"""The caller's side of a recipe in docs/connect, and the requests of its product."""

import contextlib
import http.client
import json
import re
import time
import uuid
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from cluster import Cluster

TOKEN = "token-of-the-recipes-ivr"
# For the dialplan that opens its attempt.
OPENER_TOKEN = "token-of-the-recipes-pbx"
FORM = "Content-Type: application/x-www-form-urlencoded"
# The status of a request that the network loses.
LOST = 0
# The statuses that the next requests get instead of reaching a node, by attempt and event.
failures: dict[tuple[str, str], list[int]] = {}


def take_failure(path: str, body: str) -> int | None:
    event = re.search(r"event\W+(\w+)", body)
    statuses = event and failures.get((path.split("/")[-2], event[1]))
    return statuses.pop(0) if statuses else None


def origins(cluster: Cluster) -> list[str]:
    return [f"https://127.0.0.1:{cluster.port + node}" for node in (1, 2)]


def fetch(
    cluster: Cluster, url: str, body: str | None, headers: Iterable[str], timeout: float
) -> tuple[int, str, http.client.HTTPMessage]:
    """Sends a POST, or a GET if there is no body. The status is 0 if the node does not respond."""
    parts = urlsplit(url)
    if (status := take_failure(parts.path, body or "")) is not None:
        return status, "" if status == LOST else json.dumps({"status": status}), http.client.HTTPMessage()
    port = {"us.verdict.example.com": cluster.port + 1, "eu.verdict.example.com": cluster.port + 2}
    link = http.client.HTTPSConnection(
        "127.0.0.1", parts.port or port[str(parts.hostname)], timeout=timeout, context=cluster.tls
    )
    with contextlib.closing(link), contextlib.suppress(OSError, http.client.HTTPException):
        link.putrequest("GET" if body is None else "POST", f"{parts.path}?{parts.query}")
        for header in (*headers, f"Content-Length: {len(body or '')}"):
            link.putheader(*header.split(": ", 1))
        link.endheaders((body or "").encode())
        response = link.getresponse()
        return response.status, response.read().decode(), response.headers
    return 0, "", http.client.HTTPMessage()


@dataclass
class Caller:
    attempt: str
    # One for each prompt; "" is silence, and "heard" repeats the last digits. A prompt beyond the last is an error.
    entries: list[str]
    call: str = field(default_factory=lambda: str(uuid.uuid4()))
    url_token: str = ""
    # The seconds that replace the recipe's own.
    patience: int = 30
    expires_in: int = 600
    before_entry: Callable[[], object] = lambda: None
    # The code with which the dialplan opens the attempt.
    opens_with: str = ""
    # The dialplan's third argument, or None if it is called with two.
    subject: str | None = None
    # How Amazon Connect starts the contact of each further visit, or None if the caller stays in the same contact.
    next_contact: str | None = "TRANSFER"
    holds: int = 0
    heard: list[str] = field(default_factory=list)

    def enter(self) -> str:
        assert self.entries, f"{self.attempt} is prompted too often"
        self.before_entry()
        entry = self.entries.pop(0)
        return self.heard[-1] if entry == "heard" else entry

    def hear(self, speech: str) -> None:
        if digits := "".join(filter(str.isdigit, speech)):
            self.heard.append(digits)

    def hold(self) -> None:
        self.holds += 1
        time.sleep(0.5)
