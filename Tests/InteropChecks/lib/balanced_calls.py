"""Plays dialled, signed calls through a balancer, whose origin all nodes share, while nodes fail. None may be lost.

Usage: balanced_calls.py haproxy|nginx|cloud
"""

import contextlib
import http.client
import itertools
import select
import signal
import socket
import socketserver
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
import xml.etree.ElementTree as ElementTree
from collections import Counter

from balancer import TARGET, certify, start_haproxy, start_nginx
from kit.carrier import Carrier, place
from kit.checker import RIGHT, checker
from kit.signer import twilio_headers

from cluster import NODES, local_cluster, substitute, wait_until

# HAProxy as a cloud's balancer: equal turns, two checks 5 s apart, and no retry.
CLOUD = {
    '"WEIGHT${THIS_NODE}" 256': '"WEIGHT${THIS_NODE}" 1',
    "retries 5": "retries 0",
    " observe layer4": "",
    "inter 1s fastinter 250ms fall 2 rise 2": "inter 5s downinter 250ms fall 2 rise 1",
}


class Relay(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, upstream):
        super().__init__(("127.0.0.1", 0), None)
        self.upstream, self.port, self.open = upstream, self.server_address[1], threading.Event()
        self.open.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.upstream)) as upstream:
            other = {upstream: request, request: upstream}
            while (data := (source := select.select(other, [], [])[0][0]).recv(65536)) and self.open.wait():
                other[source].sendall(data)


class Platform(Carrier):
    """Twilio with its defaults: a failed request goes once to the fallback URL."""

    def __init__(self, cluster, tls, in_turn):
        super().__init__(self.ring)
        self.cluster, self.balancer_tls, self.serials = cluster, tls, itertools.count()
        # Other traffic between a request and its fallback could give a dead node both turns.
        self.turn = threading.Lock() if in_turn else contextlib.nullcontext()
        self.passed, self.failures, self.fallbacks = [], [], 0

    def post(self, url, fields):
        url = url.partition("#")[0]
        assert url.startswith(f"https://127.0.0.1:{self.cluster.port}/"), f"{url} is not the balancer"
        headers = twilio_headers(self.cluster.file["providers"]["twilio"]["secret"], url, fields)
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.port, timeout=15, context=self.balancer_tls)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("POST", "/" + url.split("/", 3)[3], urllib.parse.urlencode(fields), headers)
            response = connection.getresponse()
            if response.status == 200:
                return ElementTree.fromstring(response.read()), response.getheader("Verdict-Node")
        return None

    def converse(self, dial):
        """Returns the node that sent the call to its target."""
        url, keys = dial.form["Url"], {}
        for _ in range(30):
            fields = {"AccountSid": "AC" + "0" * 32, "CallSid": dial.call, "CallStatus": "in-progress"} | keys
            with self.turn:
                if not (answer := self.post(url, fields)):
                    self.fallbacks += 1
                    answer = self.post(dial.form["FallbackUrl"], fields | {"ErrorCode": "11200", "ErrorUrl": url})
            assert answer, f"{url} failed, and so did the fallback URL"
            document, node = answer
            gather = document.find("Gather")
            link = document.findtext("Redirect") if gather is None else gather.get("action")
            keys = {} if gather is None else {"Digits": RIGHT}
            assert link, ElementTree.tostring(document)
            if (url := urllib.parse.urljoin(url, link)).startswith(TARGET):
                return node
            # The caller listens.
            time.sleep(0.5 + sum(int(pause.get("length", 1)) for pause in document.iter("Pause")))
        raise AssertionError(f"the call circles at {url}")

    def ring(self, dial):
        def play():
            try:
                self.passed.append(self.converse(dial))
            except (AssertionError, KeyError) as error:
                self.failures.append(error)

        threading.Thread(target=play, daemon=True).start()
        return place(dial)

    def dial(self):
        number = next(self.serials)
        body = {"flow": "standing"} if number % 2 else {"flow": "login", "challenge": {"digits": RIGHT}}
        body |= {"subject": f"s{number}", "targets": {"verified": TARGET}, "dial": {"to": f"+1500555{number:04}"}}
        for node in (2, 3):
            with contextlib.suppress(OSError, http.client.HTTPException):
                if self.cluster.request(node, "PUT", f"/v1/attempts/va_{number}", body, "ingest")[0] < 300:
                    return

    def await_calls(self, count):
        goal = len(self.passed) + count
        wait_until(f"{count} more calls have passed", lambda: self.failures or len(self.passed) >= goal)

    @contextlib.contextmanager
    def calls(self, what):
        """Dials before, during and after the block; every call must have passed while its fault still lasts."""
        done, before = threading.Event(), len(self.passed)

        def keep_dialling():
            while not done.wait(0.2):
                self.dial()

        dialler = threading.Thread(target=keep_dialling)
        dialler.start()
        try:
            self.await_calls(5)
            yield
            self.await_calls(20)
        finally:
            done.set()
            dialler.join()
        wait_until("all calls have ended", lambda: self.failures or len(self.passed) == len(self.dials))
        assert not self.failures, f"{what}: {self.failures[:5]}"
        assert max(Counter(self.numbers()).values()) == 1
        print(f"{what}: passed by node {dict(Counter(self.passed[before:]))}, {self.fallbacks} fallbacks", flush=True)


def relay(cluster, node, port):
    """Leads a node's connections to a port through a new relay."""
    new, path = Relay(port), cluster.directory / f"node-{node}.json5"
    path.write_text(substitute(path.read_text(), {f"127.0.0.1:{port}": f"127.0.0.1:{new.port}"}))
    return new


def lead(cluster, node):
    transfer = (node, "POST", "/v1/cluster/leader", {"node": node, "forward": True}, "operate")
    wait_until(f"node {node} leads", lambda: cluster.request(*transfer)[0] == 200)
    cluster.start()


def check(balancer, cluster, checker_port):
    certificate, key = certify(cluster)
    tls, is_cloud = ssl.create_default_context(cafile=certificate), balancer == "cloud"
    platform, public = Platform(cluster, tls, in_turn=is_cloud), f'public: "https://127.0.0.1:{cluster.port}"'
    cluster.configure(
        {
            f"http://127.0.0.1:{cluster.port}": platform.origin,
            "\n  public:": f"\n  timers: {{drain_ms: {12000 if is_cloud else 3000}}}, {public}, //",
            "{ node:": f"{{ {public}, node:",
        }
    )
    links = [relay(cluster, a, cluster.port + 1000 + b) for a, b in ((1, 2), (1, 3), (2, 1), (3, 1))]
    egress = relay(cluster, 1, checker_port)
    words = [cluster.binary, "check-config", cluster.directory / "node-1.json5"]
    assert b"looks private" not in subprocess.check_output(words, stderr=subprocess.STDOUT)
    cluster.start(*NODES)
    if balancer == "nginx":
        start_nginx(cluster, certificate, key)
    else:
        start_haproxy(cluster, certificate, key, CLOUD if is_cloud else None)
    wait_until("the balancer listens", lambda: socket.create_connection(("127.0.0.1", cluster.port)).close() or True)

    if balancer == "haproxy":
        with platform.calls("healthy"):
            pass
        assert platform.passed.count("1") > 0.8 * len(platform.passed), "the nearest node is not preferred"

    lead(cluster, 1)
    with platform.calls("the leader is killed"):
        cluster.stop(1, signal.SIGKILL)
    assert platform.fallbacks > 0 or not is_cloud
    cluster.start(1)

    lead(cluster, 1)
    with platform.calls("the nearest node is cut off"):
        for link in links:
            link.open.clear()
    for link in links:
        link.open.set()
    cluster.start()

    fallbacks = platform.fallbacks
    with platform.calls("a rolling restart"):
        for node in NODES:
            assert cluster.stop(node, signal.SIGTERM) == 0
            cluster.start(node)
            platform.await_calls(5)
    assert platform.fallbacks == fallbacks, "a drain was too short"

    with platform.calls("the nearest node cannot reach the checker"):
        egress.shutdown()
        egress.server_close()
        wait_until("it says so", lambda: b"cannot reach a checker" in cluster.get(1, "/readyz")[1])


if __name__ == "__main__":
    with local_cluster() as nodes, checker(nodes) as port:
        check(sys.argv[1], nodes, port)
