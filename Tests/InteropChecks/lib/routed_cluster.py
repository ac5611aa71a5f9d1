"""A cluster with each node in its own network namespace. Clients use the node's loopback, so faults hit only peers."""

import contextlib
import http.client
import json
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from network import Network, address

from cluster import NODES, Cluster, temporary, wait_until

# Round trips in seconds. Node 1 is the best leader.
REGIONS = {(1, 2): 0.080, (1, 3): 0.150, (2, 3): 0.220}
CODE = "482913"
# Every node's certificate has this name.
CERTIFIED_NAME = "verdict.internal"


class RoutedCluster(Cluster):
    def __init__(self, directory: Path, network: Network) -> None:
        super().__init__(directory)
        self.network = network
        self.idle: dict[int, list[http.client.HTTPConnection]] = {node: [] for node in NODES}
        self.configure({'\n  peer: "127.0.0.1': '\n  peer: "0.0.0.0'})
        self.configure({f"127.0.0.1:{self.peer_port(n)}": f"node-{n}.test:{self.peer_port(n)}" for n in NODES})
        self.binaries = dict.fromkeys(NODES, self.binary)
        # The programs at each node see these files in /etc.
        self.etc = {node: directory / f"etc-{node}" for node in NODES}
        for etc in self.etc.values():
            etc.mkdir()
            (etc / "nsswitch.conf").write_text("hosts: files dns\n")
            (etc / "resolv.conf").write_text("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
        self.set_hosts({node: address(node) for node in NODES})

    def peer_port(self, node: int) -> int:
        return self.port + 1000 + node

    def data(self, node: int) -> Path:
        return self.directory / f"node-{node}"

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text()

    def set_hosts(self, addresses: dict[int, str], at: tuple[int, ...] = NODES) -> None:
        for node in at:
            (self.etc[node] / "hosts").write_text("".join(f"{host} node-{n}.test\n" for n, host in addresses.items()))

    def named_cluster_file(self, node: int) -> Path:
        """Writes a cluster file that has only this node, as `CERTIFIED_NAME`."""
        entry = self.file["nodes"][node - 1] | {"http": f"https://{CERTIFIED_NAME}:{self.port + node}"}
        path = self.directory / "named-cluster.json"
        path.touch(0o600)
        path.write_text(json.dumps(self.file | {"nodes": [entry]}))
        return path

    def run_at(self, node: int, name: str, *command: str | Path) -> subprocess.Popen[bytes]:
        """Starts a program with the node's network and name lookup."""
        mount = 'for file in "$0"/*; do mount -n --bind "$file" "/etc/${file##*/}"; done; exec "$@"'
        with self.network.inside(node):
            self.run(name, "unshare", "--mount", "sh", "-ec", mount, self.etc[node], *command)
        return self.processes[name]

    def launch(self, node: int, at: int | None = None) -> None:
        self.idle[node].clear()
        configuration = self.directory / f"node-{node}.json5"
        self.run_at(at or node, f"node-{node}", self.binaries[node], "serve", "--config", configuration)

    def request(self, node: int, method: str, path: str, body: object = None, role: str = "") -> tuple[int, bytes]:
        """Reuses connections, so that a latency includes no handshake."""
        try:
            connection = self.idle[node].pop()
        except IndexError:
            connection = self.connection(node)
        with self.network.inside(node):
            response = self.exchange(connection, method, path, body, role)
        self.idle[node].append(connection)
        return response

    def view(self, node: int) -> Any:
        return json.loads(self.request(node, "GET", "/v1/cluster", role="read")[1])

    def leader(self) -> int | None:
        return next((node for node in NODES if self.view(node)["leader"] == node), None)

    def lead(self, node: int) -> None:
        transfer = (node, "POST", "/v1/cluster/leader", {"node": node, "forward": True}, "operate")
        wait_until(f"node {node} leads", lambda: self.request(*transfer)[0] == 200)

    def open(self, attempts: list[str], padding: int = 0, **members: object) -> None:
        """Opens the attempts at node 1, each with up to 2,000 further bytes."""
        targets = {"verified": "https://bank.example/" + "x" * padding}
        body = {"flow": "login", "challenge": {"digits": CODE}, "targets": targets} | members

        def open_one(attempt: str) -> None:
            request = (1, "PUT", f"/v1/attempts/{attempt}", body, "ingest")
            wait_until(f"{attempt} is open", lambda: self.request(*request)[0] in (200, 201))

        with ThreadPoolExecutor(64) as pool:
            list(pool.map(open_one, attempts))

    def decide(self, node: int, attempt: str) -> bool:
        body = {"call": attempt, "event": "digits", "sequence": 1, "digits": CODE}
        status, response = self.request(node, "POST", f"/v1/attempts/{attempt}/callbacks", body, "ingest")
        return status == 200 and json.loads(response)["state"] == "verified"


@contextlib.contextmanager
def routed_cluster(
    round_trips: dict[tuple[int, int], float], kind: type[RoutedCluster] = RoutedCluster
) -> Iterator[RoutedCluster]:
    """Yields a cluster that is not started yet."""
    with contextlib.closing(Network(round_trips)) as network, temporary(lambda path: kind(path, network)) as cluster:
        yield cluster
