"""Five nodes from `verdict init --tie-breaker`, with a proxy per region. The printed times are no assertions."""

import contextlib
import http.client
import json
import os
import select
import signal
import socket
import ssl
import subprocess
import time
import urllib.parse
import xml.etree.ElementTree as ElementTree

from kit.carrier import Carrier
from kit.server import Handler, Server, server_tls
from kit.signer import twilio_headers

from cluster import Cluster, free_base_port, new_webhook_secret, substitute, temporary, wait_until

EAST, WEST, TIE_BREAKER = (1, 2), (3, 4), 5
ACCOUNT, SECRET, CODE = "AC" + "0" * 32, "s" * 32, "482913"


def host(node):
    return f"127.0.0.{node}"


class Tunnel(Handler):
    def do_CONNECT(self):
        if self.server.mode == "hang":
            self.rfile.read()
            return
        self.send_response(200 if self.server.mode == "open" else 403)
        self.end_headers()
        if self.server.mode != "open":
            return
        with contextlib.suppress(OSError), socket.create_connection(self.server.upstream) as upstream:
            other = {upstream: self.connection, self.connection: upstream}
            while True:
                source = select.select(other, [], [])[0][0]
                data = source.recv(65536)
                if not data or self.server.mode == "refuse":
                    return
                if self.server.mode == "open":
                    other[source].sendall(data)


class Proxy(Server):
    def __init__(self, upstream):
        self.upstream, self.mode = upstream.server_address, "open"
        super().__init__(Tunnel)


class Internet(Carrier):
    """The carrier and the webhook receiver."""

    def __init__(self, files):
        self.outcomes = []
        super().__init__(routes={"/hook": self.receive}, tls=server_tls(files / "node.pem", files / "node.key"))

    def receive(self, body):
        self.outcomes.append(body.decode())
        return 201, {}


class Regions(Cluster):
    def __init__(self, directory):
        self.directory, self.port, self.processes, self.calls = directory, free_base_port(), {}, 0
        self.binary = os.environ["VERDICT_BINARY"]
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        init = f"init --cluster test --http-port {self.port} --peer-port {self.port + 1000}"
        init += "".join(f" --node {'east' if node in EAST else 'west'}={host(node)}" for node in EAST + WEST)
        init += f" --tie-breaker middle={host(TIE_BREAKER)} --allow-target https://bank.example/"
        subprocess.run([self.binary, *init.split(), "--dir", directory], check=True)
        self.file = json.loads((directory / "cluster.json").read_text())
        self.tls = ssl.create_default_context(cafile=directory / "ca.pem")
        self.internet = Internet(directory / "node-1")
        self.east, self.west = Proxy(self.internet), Proxy(self.internet)

    def edit(self, node, file, before, members):
        path = self.directory / f"node-{node}" / file
        path.write_text(substitute(path.read_text(), {before: f"{json.dumps(members)[1:-1]}, {before}"}))

    def start(self):
        origin = self.internet.origin
        carrier = {"name": "main", "provider": "twilio", "from": "+15005550001", "api": origin, "ca": "ca.pem"}
        settings = {
            "dialing": {"allowed_prefixes": ["+1"], "carriers": [carrier]},
            "webhooks": {"bank": {"url": f"{origin}/hook", "ca": "ca.pem"}},
        }
        secrets = {
            "carriers": {"main": {"account": ACCOUNT, "password": "p" * 32}},
            "webhooks": {"bank": {"secrets": [new_webhook_secret()]}},
        }
        for node in EAST + WEST:
            self.edit(node, "verdict.json5", "allowed_targets:", settings)
            self.edit(node, "secrets.json5", "digest_key:", secrets)
            self.edit(node, "secrets.json5", "// twilio:", {"twilio": {"secrets": [SECRET]}})
        for node in (TIE_BREAKER, *EAST, *WEST):
            self.edit(node, "verdict.json5", "allowed_targets:", {"journal": {"segment_mib": 4}})
            proxy = f"HTTPS_PROXY={host(1)}:{(self.east if node in EAST else self.west).port}"
            path = self.directory / f"node-{node}/verdict.json5"
            self.run(f"node-{node}", "env", proxy, self.binary, "serve", "--config", path)
        founding = self.verdict("bootstrap", "--timeout", "60")
        assert founding.returncode == 0, founding.stderr

    def connection(self, node):
        return http.client.HTTPSConnection(host(node), self.port, timeout=10, context=self.tls)

    def verdict(self, *words):
        command = [self.binary, *words, "--cluster", self.directory / "cluster.json"]
        return subprocess.run(command, capture_output=True, text=True, env=self.environment, check=False)

    def read(self, path):
        return json.loads(self.request(WEST[0], "GET", path, role="read")[1])

    def lead(self, node):
        wait_until(f"node {node} leads", lambda: self.verdict("lead", str(node)).returncode == 0)

    def await_leader(self, *nodes):
        wait_until(f"one of {nodes} leads", lambda: self.read("/v1/cluster")["leader"] in nodes)

    def await_status(self, line):
        wait_until(f"the status says {line}", lambda: line in self.verdict("status").stdout)

    def findings(self):
        return [finding["text"] for finding in self.read("/v1/cluster")["findings"]]

    def repair(self):
        self.east.mode = self.west.mode = "open"
        wait_until("all connect", lambda: "_unreachable" not in self.verdict("status", "--json").stdout)
        self.lead(EAST[0])

    def send(self, method, path, body):
        wait_until(f"{path} is accepted", lambda: self.request(WEST[0], method, path, body, "ingest")[0] < 300)

    def open(self, dials=True):
        self.calls += 1
        body = {"flow": "login", "challenge": {"digits": CODE}, "targets": {"verified": "https://bank.example/ok"}}
        body |= {"subject": f"customer-{self.calls}"}
        body |= {"dial": {"to": f"+1500555{self.calls:04}"}} if dials else {}
        self.send("PUT", f"/v1/attempts/va_{self.calls}", body)
        return f"va_{self.calls}"

    def callback(self, ring, url, **fields):
        fields |= {"AccountSid": ACCOUNT, "CallSid": ring.call, "CallStatus": "in-progress"}
        url = url.partition("#")[0]
        headers = twilio_headers(SECRET, url, fields)
        with contextlib.closing(self.connection(WEST[0])) as connection:
            connection.request("POST", "/" + url.split("/", 3)[3], urllib.parse.urlencode(fields), headers)
            return ElementTree.fromstring(connection.getresponse().read())

    def outcome(self, attempt):
        return wait_until("the outcome arrives", lambda: [o for o in self.internet.outcomes if f'"{attempt}"' in o])[0]

    def call(self, what):
        begun, attempt = time.monotonic(), self.open()
        (ring,) = wait_until("it rings", lambda: [r for r in self.internet.dials if f"/{attempt}?" in r.form["Url"]])
        print(f"{what}: rang after {time.monotonic() - begun:.1f} s", flush=True)
        action = self.callback(ring, ring.form["Url"]).find("Gather").get("action")
        self.callback(ring, urllib.parse.urljoin(ring.form["Url"], action), Digits=CODE)
        assert '"verified"' in self.outcome(attempt)


def check(regions):
    regions.start()
    regions.lead(EAST[0])
    regions.call("healthy")
    status = regions.verdict("status").stdout
    assert "node 5 avoids leading: placement.lead is false" in status and "differs" not in status, status

    regions.east.mode = regions.west.mode = "refuse"
    attempt = regions.open()
    wait_until("the dial is refused", lambda: regions.read(f"/v1/attempts/{attempt}")["state"] == "unreachable")
    regions.await_status("a carrier is unreachable from every node")
    regions.repair()
    regions.outcome(attempt)

    regions.east.mode = "hang"
    regions.call("connections to the carrier hang")
    regions.repair()

    regions.east.mode = "hang"
    begun, attempt = time.monotonic(), regions.open(dials=False)
    regions.send("POST", f"/v1/attempts/{attempt}/callbacks", {"event": "cancel"})
    regions.outcome(attempt)
    print(f"connections to the receiver hang: delivered after {time.monotonic() - begun:.1f} s")
    regions.repair()

    regions.east.mode = "refuse"
    regions.call("connections are refused")
    for node in EAST:
        regions.await_status(f"node {node} avoids leading: it cannot reach a carrier")
        assert b'verdict_avoids_leading{reason="carrier_unreachable"} 1' in regions.request(
            node, "GET", "/metrics", role="read"
        )[1]
    wait_until("the nodes name it", lambda: "node 1 avoids leading: it cannot reach a carrier" in regions.findings())
    assert "carrier main" not in regions.verdict("status").stdout

    regions.verdict("lead", str(EAST[0]))
    for node in EAST:
        regions.stop(node, signal.SIGKILL)
    regions.call("the region is dead")
    regions.lead(TIE_BREAKER)
    regions.call("the tie-breaker was made leader")

    regions.lead(WEST[0])
    regions.edit(WEST[0], "verdict.json5", "allowed_targets:", {"placement": {"lead": False}})
    regions.processes[f"node-{WEST[0]}"].send_signal(signal.SIGHUP)
    regions.await_leader(WEST[1])
    assert "need a restart" not in (regions.directory / f"node-{WEST[0]}.log").read_text()

    numbers = regions.internet.numbers()
    assert len(numbers) == len(set(numbers)) == 5, numbers
    assert host(TIE_BREAKER) not in json.dumps([ring.form for ring in regions.internet.dials])


if __name__ == "__main__":
    with temporary(Regions) as cluster:
        check(cluster)
