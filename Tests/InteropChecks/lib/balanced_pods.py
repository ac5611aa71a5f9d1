"""Runs the example HAProxy as in Kubernetes, where it finds the nodes by DNS. Then DNS fails, and the majority too."""

import signal
import socket
import ssl
import struct
import threading
import time

from balancer import Client, balancer_logs, certify, start_haproxy, support_port

from cluster import NODES, Cluster, local_cluster, wait_until

ADDRESS_RECORD = 1
SERVER_FAILURE, REFUSED = 2, 5
# HAProxy has a setting for each way to fail. None stands for no response.
FAILURES = {b"node-1": None, b"node-2": REFUSED, b"node-3": SERVER_FAILURE}
# By default HAProxy keeps an address for 30 s, and a lookup takes some more to fail.
OUTAGE_SECONDS = 40


class NameServer:
    """Resolves every name to 127.0.0.1, until it fails."""

    def __init__(self) -> None:
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        self.is_failing = False
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            query, sender = self.socket.recvfrom(512)
            question = query[12 : query.index(0, 12) + 5]
            label, kind = question[1 : 1 + question[0]], int.from_bytes(question[-4:-2], "big")
            code = FAILURES[label] if self.is_failing else 0
            if code is None:
                continue
            answer = b""
            if code == 0 and kind == ADDRESS_RECORD:
                # It starts with a pointer to the question's name.
                answer = struct.pack("!HHHIH", 0xC00C, kind, 1, 5, 4) + socket.inet_aton("127.0.0.1")
            head = query[:2] + struct.pack("!5H", 0x8180 | code, 1, bool(answer), 0, 0)
            self.socket.sendto(head + question + answer, sender)


def nodes_in_use(client: Client) -> set[str | None]:
    client.responses.clear()
    for _ in range(2 * len(NODES)):
        client.send("GET", "/.well-known/jwks.json", {})
    return set(client.responses)


def check_dns_outage(dns: NameServer, client: Client) -> None:
    every_node = {str(node) for node in NODES}
    wait_until("HAProxy uses every node", lambda: nodes_in_use(client) == every_node)
    dns.is_failing = True
    deadline = time.monotonic() + OUTAGE_SECONDS
    while time.monotonic() < deadline:
        assert None not in nodes_in_use(client), "a request reached no node"
        time.sleep(0.5)
    wait_until("HAProxy still uses every node", lambda: nodes_in_use(client) == every_node)
    dns.is_failing = False


def check_lost_majority(cluster: Cluster, client: Client, staff: Client) -> None:
    client.verify("va_first")
    for node in (1, 2):
        cluster.stop(node, signal.SIGKILL)

    def is_served_by_backups() -> bool:
        client.enter_code("va_first")
        staff.send("GET", "/console/", {})
        return all(f"{backend}/hold3 retries" in balancer_logs(cluster) for backend in ("verdict", "console"))

    wait_until("the backup servers are in use", is_served_by_backups)
    assert staff.send("GET", "/console/", {})[0] == 200


def main() -> None:
    dns = NameServer()
    with local_cluster() as cluster:
        certificate, key = certify(cluster)
        tls = ssl.create_default_context(cafile=certificate)
        client, staff = Client(cluster, tls), Client(cluster, tls)
        staff.connection.port = support_port(cluster)
        # The rest of the node's own `public` line becomes a comment.
        cluster.configure({"\n  public:": f'\n  public: "{client.origin}", //'})
        cluster.start(*NODES)
        cluster.addresses = {f"10.0.{n}.1:8443": f"node-{n}.verdict.example:{cluster.port + n}" for n in NODES}
        cluster.environment["NODES_ARE_PODS"] = "yes"
        changes = {"parse-resolv-conf": f"nameserver test 127.0.0.1:{dns.port}", "THIS_NODE 1": "THIS_NODE 0"}
        start_haproxy(cluster, certificate, key, changes)
        check_dns_outage(dns, client)
        check_lost_majority(cluster, client, staff)


if __name__ == "__main__":
    main()
