"""Three nodes whose memory is capped, and a client that is fast enough to fill them."""

import asyncio
import itertools
import json
import re
import signal
import time
from collections import Counter
from pathlib import Path

from cluster import NODES, Cluster, wait_until

MIB = 1 << 20
CONNECTIONS = 96
PIPELINED = 8


def post(path, body):
    return path, json.dumps(body)


class CappedCluster(Cluster):
    """A node that allocates more than `cap_mib` aborts."""

    def __init__(self, directory):
        super().__init__(directory)
        self.cap_mib = 2048
        self.environment["SWIFT_BACKTRACE"] = "enable=no"
        self.configure({"journal: {segment_mib: 4}, ": ""})
        self.reported_at = time.monotonic()
        # The connections outlast a `send`, because their handshakes would take longer than the requests.
        self.loop = asyncio.new_event_loop()
        self.streams = {}

    def limit(self, cap_mib, state):
        self.cap_mib = cap_mib
        self.configure({"state: {": f"state: {{ {state},"})

    def launch(self, node):
        for key in [key for key in self.streams if key[0] == node]:
            self.streams.pop(key)[1].transport.abort()
        serve = (self.binary, "serve", "--config", self.directory / f"node-{node}.json5")
        self.run(f"node-{node}", "prlimit", f"--data={self.cap_mib * MIB}", "--core=0", *serve)

    def start(self, *nodes):
        """Waits longer than other checks do, because a node loads all its open attempts at startup."""
        for node in nodes:
            self.launch(node)
        wait_until("all nodes are ready", lambda: self.expect_alive() or self.is_ready(), seconds=300)

    def is_ready(self):
        return all(self.get(node, "/readyz")[0] == 200 for node in NODES)

    def restart(self, is_quiet=False):
        self.expect_alive()
        for node in NODES:
            self.stop(node, signal.SIGKILL)
        self.start(*NODES)
        if not is_quiet:
            self.report("restarted")

    def living(self):
        return [node for node in NODES if self.processes[f"node-{node}"].poll() is None]

    def expect_alive(self):
        assert self.living() == list(NODES), f"only the nodes {self.living()} are alive"

    def memory(self, node, field):
        status = Path(f"/proc/{self.processes[f'node-{node}'].pid}/status").read_text()
        return int(re.search(rf"{field}:\s*(\d+)", status)[1]) * 1024

    def metric(self, node, name):
        page = self.get(node, "/metrics")[1].decode()
        return float(re.search(rf"^{re.escape(name)} (\S+)", page, re.M)[1])

    def report(self, what):
        """Prints each node's peak memory and longest stall since its start."""
        cells = []
        for node in self.living():
            stall = self.metric(node, "verdict_loop_turn_longest_seconds")
            cells.append(f"{self.memory(node, 'VmHWM') / MIB:5.0f} MiB {stall * 1000:4.0f} ms")
        print(f"{what:32} {time.monotonic() - self.reported_at:4.0f} s", *cells, sep=" |")
        self.reported_at = time.monotonic()

    def await_drain(self):
        """Waits for as long as node 1's intake keeps shrinking."""

        def queued_bytes():
            self.expect_alive()
            return self.metric(1, "verdict_intake_bytes")

        while (left := queued_bytes()) > 0:
            wait_until("the intake shrinks", lambda bound=left: queued_bytes() < bound)
            time.sleep(0.2)

    def await_idle(self, node):
        """Waits until the node has used almost no processor time for half a second."""
        ticks = []

        def is_idle():
            fields = Path(f"/proc/{self.processes[f'node-{node}'].pid}/stat").read_text().rpartition(")")[2].split()
            ticks.append(int(fields[11]) + int(fields[12]))
            return len(ticks) > 10 and ticks[-1] - ticks[-10] < 5

        wait_until("the node is idle", is_idle)

    def send(self, requests, until=None, nodes=NODES):
        """Posts (path, body) pairs until they run out or one gets the status `until`; counts the statuses."""
        requests, statuses = iter(requests), Counter()
        head = f"Host: localhost\r\nAuthorization: Bearer {self.file['tokens']['ingest']}\r\nContent-Length"

        def render(path, body):
            return f"POST /v1/attempts/{path} HTTP/1.1\r\n{head}: {len(body)}\r\n\r\n{body}"

        async def work(node, number):
            if (node, number) not in self.streams:
                self.streams[node, number] = await asyncio.open_connection("127.0.0.1", self.port + node, ssl=self.tls)
            reader, writer = self.streams[node, number]
            while not statuses[until] and (batch := list(itertools.islice(requests, PIPELINED))):
                writer.write("".join(itertools.starmap(render, batch)).encode())
                for _ in batch:
                    response = await reader.readuntil(b"\r\n\r\n")
                    await reader.readexactly(int(re.search(rb"\nContent-Length: (\d+)", response)[1]))
                    statuses[int(response[9:12])] += 1

        async def work_all():
            await asyncio.gather(*(work(nodes[number % len(nodes)], number) for number in range(CONNECTIONS)))

        self.loop.run_until_complete(work_all())
        return statuses
