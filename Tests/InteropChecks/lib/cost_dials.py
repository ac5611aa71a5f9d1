"""The workload `dial` of `Tests/cost`: dialled verifications on three nodes, with a carrier and a webhook.

The calls advance in lockstep. In each round one call begins, and every other call takes its next step. So the nodes
get the same work in every round, and no dial waits for its carrier's pace.
"""

import html
import json
import re
import select
import socket
import sys
from collections.abc import Iterator
from email.utils import formatdate
from pathlib import Path
from urllib.parse import parse_qs, urljoin, urlsplit

from cost_nodes import TIMEOUT_SECONDS, CountedCluster, counted_cluster, expect, read_message

from cluster import new_webhook_secret, substitute

ROUNDS_PER_BATCH = 3
WARM_UP_ROUNDS = 60
ACCOUNT = f"AC{0:032}"
CALLER_ID = "+15005550001"
DIGITS = "482913"
TARGET = "https://bank.example/verified"


class Service:
    """A carrier or a receiver, which responds only when it is told to."""

    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        self.connections: list[socket.socket] = []

    def next_request(self) -> tuple[socket.socket, str]:
        """Waits for a request, and passes over the nodes' probes, which only connect."""
        while ready := select.select([self.listener, *self.connections], [], [], TIMEOUT_SECONDS)[0]:
            if ready[0] is self.listener:
                self.connections.append(self.listener.accept()[0])
            elif ready[0].recv(1, socket.MSG_PEEK):
                return ready[0], read_message(ready[0])[1]
            else:
                self.connections.remove(ready[0])
                ready[0].close()
        sys.exit("Tests/cost: a dial or a webhook did not arrive")


def respond(connection: socket.socket, status: str, body: str) -> None:
    head = f"HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n"
    connection.sendall(f"{head}\r\n{body}".encode())


def configure(cluster: CountedCluster, carrier: Service, receiver: Service) -> None:
    main = {"name": "main", "provider": "twilio", "from": CALLER_ID, "api": carrier.url, "calls_per_second": 1000}
    settings = {
        "dialing": {"allowed_prefixes": ["+1"], "max_calls_per_hour": 1_000_000, "carriers": [main]},
        "webhooks": {"crm": {"url": f"{receiver.url}/outcomes"}},
        "placement": {"move_leader": False},
    }
    for file in cluster.files.glob("node-*.json5"):
        text = re.sub(r"(?ms)^  dialing: \{.*?^  \}", json.dumps(settings)[1:-1], file.read_text())
        file.write_text(substitute(text, {"flows: {": "flows: {code: {kind: 'code', proof: true},"}))
    secrets = {
        "carriers": {"main": {"account": ACCOUNT, "username": ACCOUNT, "password": "p" * 32}},
        "webhooks": {"crm": {"secrets": [new_webhook_secret()]}},
    }
    file = cluster.files / "secrets.json5"
    file.write_text(re.sub(r"(?m)^  carriers: .*", json.dumps(secrets)[1:-1] + ",", file.read_text()))


class Traffic:
    """Plays the backend, Twilio and the callers."""

    def __init__(self, cluster: CountedCluster, carrier: Service, receiver: Service) -> None:
        self.cluster = cluster
        self.carrier = carrier
        self.receiver = receiver
        self.idle: dict[int, list[socket.socket]] = {node: [] for node in cluster.nodes}
        self.calls: list[Iterator[None]] = []
        self.begun = 0

    def play_round(self) -> None:
        self.calls.append(self.call(self.begun))
        self.begun += 1
        with self.cluster.paused():
            self.advance()
        self.advance()

    def advance(self) -> None:
        for call in list(self.calls):
            try:
                next(call)
            except StopIteration:
                self.calls.remove(call)

    def call(self, number: int) -> Iterator[None]:
        """Each step sends, yields, reads and yields again."""
        node = self.cluster.nodes[number % len(self.cluster.nodes)]
        connection = self.idle[node].pop() if self.idle[node] else self.cluster.connect(node)
        attempt = f"call-{number:010}"
        phone = f"+1500{5_000_000 + number}"
        sid = f"CA{number:032}"
        form = {"AccountSid": ACCOUNT, "CallSid": sid, "Direction": "outbound-api", "From": CALLER_ID, "To": phone}

        def post(url: str, **fields: str) -> None:
            parts = urlsplit(url)
            connection.sendall(self.cluster.twilio_request(node, f"{parts.path}?{parts.query}", form | fields))

        def report(status: str, sequence: int) -> None:
            progress = {"SequenceNumber": str(sequence), "Timestamp": formatdate().replace("-0000", "+0000")}
            post(dial["StatusCallback"][0], CallbackSource="call-progress-events", CallStatus=status, **progress)

        body = {"flow": "code", "subject": attempt, "challenge": {"digits": DIGITS}, "targets": {"verified": TARGET}}
        connection.sendall(self.cluster.open_request(node, attempt, body | {"dial": {"to": phone}}))
        yield
        expect(connection, 201)
        to_carrier, request = self.carrier.next_request()
        dial = parse_qs(request)
        yield
        respond(to_carrier, "201 Created", json.dumps({"sid": sid, "status": "queued"}))
        yield
        yield
        for sequence, status in enumerate(("initiated", "ringing", "in-progress")):
            report(status, sequence)
            yield
            expect(connection, 200)
            yield
        post(dial["Url"][0], CallStatus="in-progress")
        yield
        action = re.findall(r' action="([^"]+)"', expect(connection, 200))[0]
        yield
        post(urljoin(dial["Url"][0], html.unescape(action)), CallStatus="in-progress", Digits=DIGITS)
        yield
        document = expect(connection, 200)
        to_receiver, delivery = self.receiver.next_request()
        outcome = json.loads(delivery)["data"]
        if TARGET not in document or (outcome["attempt"], outcome["state"]) != (attempt, "verified"):
            sys.exit(f"Tests/cost: {attempt} was not verified and delivered: {document} {delivery}")
        yield
        respond(to_receiver, "200 OK", "{}")
        report("completed", 3)
        yield
        expect(connection, 200)
        self.idle[node].append(connection)


def measure(binary: Path, batches: int) -> tuple[str, int]:
    """Returns the profile of all nodes after a warm-up, and the number of its verifications."""
    rounds = batches * ROUNDS_PER_BATCH
    carrier = Service()
    receiver = Service()
    with counted_cluster(binary, 3) as cluster:
        configure(cluster, carrier, receiver)
        cluster.start()
        traffic = Traffic(cluster, carrier, receiver)
        for _ in range(WARM_UP_ROUNDS):
            traffic.play_round()
        cluster.start_counting()
        for _ in range(rounds):
            traffic.play_round()
        return cluster.profile(), rounds
