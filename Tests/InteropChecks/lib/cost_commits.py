"""The workloads `fresh` and `dup` of `Tests/cost`: the requests of `verdict bench`, at a single node."""

from collections.abc import Callable
from pathlib import Path

from cost_nodes import CountedCluster, counted_cluster, expect

CONNECTIONS = 64
WARM_UP = 4 * CONNECTIONS
DIGITS = "482913"


class Client:
    def __init__(self, cluster: CountedCluster) -> None:
        self.cluster = cluster
        self.sockets = [cluster.connect(1) for _ in range(CONNECTIONS)]

    def open(self, number: int) -> bytes:
        name = f"bench-00000000-{number:010}"
        targets = {"verified": f"https://bank.example/ivr/{name}"}
        body = {"flow": "login", "subject": name, "challenge": {"digits": DIGITS}, "targets": targets}
        return self.cluster.open_request(1, name, body)

    def decide(self, number: int) -> bytes:
        form = {"AccountSid": f"AC{0:032}", "CallSid": f"CA{number:032}", "CallStatus": "in-progress", "Digits": DIGITS}
        return self.cluster.twilio_request(1, f"/v1/callbacks/twilio/bench-00000000-{number:010}?step=1", form)

    def send(self, make: Callable[[int], bytes], first: int, status: int) -> None:
        """Sends one request on each connection."""
        with self.cluster.paused():
            for number, connection in enumerate(self.sockets, first):
                connection.sendall(make(number))
        for connection in self.sockets:
            expect(connection, status)


def measure(binary: Path, batches: int, repeats: bool) -> tuple[str, int]:
    """Returns the profile of so many batches after a warm-up, and the number of their requests."""
    requests = batches * CONNECTIONS
    with counted_cluster(binary, 1) as cluster:
        cluster.start()
        client = Client(cluster)
        for first in range(0, WARM_UP, CONNECTIONS):
            client.send(client.open, first, 201)
            client.send(client.decide, first, 200)
        cluster.start_counting()
        for first in range(WARM_UP, WARM_UP + requests // 2, CONNECTIONS):
            if repeats:
                client.send(client.decide, 0, 200)
                client.send(client.decide, CONNECTIONS, 200)
            else:
                client.send(client.open, first, 201)
                client.send(client.decide, first, 200)
        return cluster.profile(), requests
