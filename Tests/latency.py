#!/usr/bin/env python3
"""Measures the latency of waiting calls, failover, carriers and checkers in a three-node cluster on this machine.

Usage: VERDICT_BINARY=.build/release/verdict python3 Tests/latency.py
"""

import http.client
import json
import queue
import signal
import socket
import statistics
import sys
import time
from collections.abc import Iterable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "InteropChecks/lib"))
from kit.server import Handler, Server  # noqa: E402
from kit.signer import twilio_headers  # noqa: E402

from cluster import NODES, Cluster, local_cluster, new_webhook_secret  # noqa: E402

SAMPLES = 300
BACKLOG = 10_000
FAILOVERS = 9
TARGET = "https://bank.example/ivr/ok"
arrivals: queue.Queue[float] = queue.Queue()


class Service(Handler):
    """A carrier and a checker that answer at once."""

    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        self.body()
        arrivals.put(time.perf_counter())
        self.respond(200, b'{"sid":"CA1","right":true}')


class Client:
    """Sends one request at a time, to each node in turn."""

    def __init__(self, cluster: Cluster) -> None:
        self.nodes = [http.client.HTTPSConnection("127.0.0.1", cluster.port + n, context=cluster.tls) for n in NODES]
        self.headers = {"Authorization": f"Bearer {cluster.file['tokens']['ingest']}"}
        self.secret = cluster.file["providers"]["twilio"]["secret"]
        self.count = 0

    def post(self, path: str, body: object) -> float:
        node = self.nodes[self.count % len(self.nodes)]
        begun = time.perf_counter()
        node.request("POST", f"/v1/attempts/va_{self.count}{path}", json.dumps(body).encode(), self.headers)
        response = node.getresponse()
        text = response.read()
        assert response.status < 300, text
        return time.perf_counter() - begun

    def open(self, **members: object) -> float:
        self.count += 1
        return self.post("", {"flow": "login"} | members)

    def warm_up(self) -> None:
        """New nodes are busy with their first files for a moment."""
        for _ in range(3000):
            self.open()

    def dial(self, prefix: str) -> float:
        return self.open(dial={"to": f"{prefix}{self.count % 10_000:04}"})

    def enter(self, **members: object) -> float:
        self.open(subject=f"user-{self.count}", **members)
        return self.post("/callbacks", {"event": "digits", "digits": "482913", "call": "CA1", "sequence": 1})

    def ring(self) -> float:
        """Returns the time from an open's response to the carrier's request."""
        time.sleep(0.015)  # Stays below the carrier's pace.
        self.dial("+1500555")
        answered = time.perf_counter()
        return arrivals.get(timeout=10) - answered

    def redirect(self) -> float:
        """Returns the time from an app's report at one node to the redirect of a call that waits at another."""
        self.open(flow="app", targets={"verified": TARGET})
        phone, app = (self.nodes[(self.count + n) % len(self.nodes)] for n in (0, 1))
        self.call(phone, "")
        phone.getresponse().read()
        self.call(phone, "poll=1&")
        time.sleep(0.01)  # Lets the poll arrive first.
        begun = time.perf_counter()
        report = json.dumps({"event": "outcome", "outcome": "verified", "channel": "app"}).encode()
        app.request("POST", f"/v1/attempts/va_{self.count}/callbacks", report, self.headers)
        document = phone.getresponse().read()
        seconds = time.perf_counter() - begun
        assert TARGET.encode() in document, document
        app.getresponse().read()
        return seconds

    def call(self, node: http.client.HTTPConnection, query: str) -> None:
        """Sends a request of a Twilio call, without reading the response."""
        fields = f"AccountSid=AC{0:032}&CallSid=CA{self.count:032}&CallStatus=in-progress"
        path = f"/v1/callbacks/twilio/va_{self.count}?{query}{fields}"
        node.request("GET", path, headers=twilio_headers(self.secret, f"https://{node.host}:{node.port}{path}"))


def fail_over(cluster: Cluster, trial: int) -> float:
    """Returns the time from the leader's kill to the response to a deciding callback."""
    leader = json.loads(cluster.request(1, "GET", "/v1/cluster", role="read")[1])["leader"]
    survivor, path = leader % len(NODES) + 1, f"/v1/attempts/failover_{trial}"
    cluster.request(survivor, "PUT", path, {"flow": "login", "challenge": {"digits": "482913"}}, "ingest")
    entry = {"event": "digits", "digits": "482913", "call": f"CA{trial}", "sequence": 1}
    begun = time.perf_counter()
    cluster.stop(leader, signal.SIGKILL)
    status, text = cluster.request(survivor, "POST", f"{path}/callbacks", entry, "ingest")
    seconds = time.perf_counter() - begun
    assert status == 200 and b'"verified"' in text, text
    cluster.start(leader)
    return seconds


def show(name: str, seconds: Iterable[float]) -> None:
    values = sorted(1000 * value for value in seconds)
    print(f"{name:44} p50 {statistics.median(values):6.2f} ms   p99 {values[len(values) * 99 // 100]:6.2f} ms")


def measure_decisions() -> None:
    with local_cluster() as cluster:
        cluster.start(*NODES)
        client = Client(cluster)
        client.warm_up()
        show("From an app's report to the call's redirect", (client.redirect() for _ in range(SAMPLES)))
        show("From the leader's kill to the next decision", (fail_over(cluster, n) for n in range(FAILOVERS)))


def measure_outbound_requests() -> None:
    service = Server(Service)
    with local_cluster() as cluster, socket.create_server(("127.0.0.1", 0), backlog=4096) as hanging:
        slow = (
            '{name: "slow", provider: "twilio", from: "+12025550100", prefixes: ["+1900"], calls_per_second: 1000, '
            f'api: "http://127.0.0.1:{hanging.getsockname()[1]}"}},'
        )
        checker = f'checkers: {{quick: {{url: "{service.origin}/"}}}},'
        cluster.configure(
            {
                f'"http://127.0.0.1:{cluster.port}"': f'"{service.origin}"',
                "flows: {": checker + 'flows: {checked: {kind: "code", checker: "quick", max_failures: 100},',
                "carriers: [": f"carriers: [{slow}",
                "allowed_prefixes: [": 'allowed_prefixes: ["+1900", ',
            }
        )
        account = 'slow: {account: "AC1", username: "AC1", password: "slow-carrier-password"},'
        secrets = cluster.secrets.replace("carriers: {", "carriers: {" + account)
        signing = f'checkers: {{quick: {{secrets: ["{new_webhook_secret()}"]}}}},'
        (cluster.directory / "secrets.json5").write_text(secrets.replace("digest_key:", signing + "digest_key:"))
        cluster.start(*NODES)
        client = Client(cluster)
        client.warm_up()
        show("Open", (client.open() for _ in range(SAMPLES)))
        show("From an open's response to the carrier", (client.ring() for _ in range(SAMPLES)))
        show("Entry of a code", (client.enter(challenge={"digits": "482913"}) for _ in range(SAMPLES)))
        show("Entry of a checked PIN", (client.enter(flow="checked") for _ in range(SAMPLES)))
        while not arrivals.empty():
            arrivals.get()
        print(f"With {BACKLOG} dials waiting for a carrier that hangs:", flush=True)
        for _ in range(BACKLOG):
            client.dial("+1900555")
        show("Open", (client.open() for _ in range(SAMPLES)))
        show("Open with a dial", (client.dial("+1900555") for _ in range(SAMPLES)))
        show("From its response to another carrier", (client.ring() for _ in range(SAMPLES)))


if __name__ == "__main__":
    measure_decisions()
    measure_outbound_requests()
