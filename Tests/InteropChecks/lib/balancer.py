"""Restarts every node under load behind an example load balancer; no request may fail.

Usage: balancer.py haproxy|nginx
"""

import base64
import contextlib
import grp
import http.client
import json
import os
import pwd
import signal
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
from collections import Counter
from collections.abc import Iterator
from concurrent import futures
from functools import partial
from pathlib import Path

from kit.server import Handler, Server
from kit.signer import twilio_headers

from cluster import NODES, Cluster, local_cluster, substitute, wait_until

CODE = "48291377"
TARGET = "https://bank.example/ok"
SUBJECT = "ann-8472"
VARIABLES = [f"v{number}" for number in range(16)]
INTERNET, HOSTED = "127.0.0.2", "127.0.0.3"
EXAMPLES = Path("cluster/examples")
USER = pwd.getpwuid(os.getuid()).pw_name
GROUP = grp.getgrgid(os.getgid()).gr_name


def certify(cluster: Cluster) -> tuple[Path, Path]:
    certificate, key = cluster.directory / "front.pem", cluster.directory / "front.key"
    request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=front -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*request.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    return certificate, key


def support_port(cluster: Cluster) -> int:
    """No node has the number 0, so its peer port is free."""
    return cluster.port + 1000


def support_listener(cluster: Cluster) -> dict[str, str]:
    return {"127.0.0.1:8444": f"127.0.0.1:{support_port(cluster)}", "10.8.0.0/16": "127.0.0.1/32"}


# Any other source address plays the internet.
NETWORKS = {"10.9.0.0/16": "127.0.0.1/32", "0.0.0.0/32": f"{HOSTED}/32"}


def start_haproxy(
    cluster: Cluster, certificate: Path, key: Path, changes: dict[str, str] | None = None, examples: Path = EXAMPLES
) -> None:
    both = cluster.directory / "front-with-key.pem"
    both.write_text(certificate.read_text() + key.read_text())
    local = {
        "user haproxy": f"user {USER}",
        "group haproxy": f"group {GROUP}",
        "bind :443": f"bind 127.0.0.1:{cluster.port}",
        "/etc/haproxy/verdict.example.pem": str(both),
        "/etc/haproxy/verdict-ca.pem": str(cluster.ca),
        "setenv NODE1 ": "setenv THIS_NODE 1\n    setenv NODE1 ",
        **support_listener(cluster),
        **NETWORKS,
    } | (changes or {})
    path = cluster.directory / "haproxy.cfg"
    path.write_text(substitute((examples / "haproxy.cfg").read_text(), local | cluster.addresses))
    cluster.run("balancer", "haproxy", "-db", "-f", path)


def start_nginx(cluster: Cluster, certificate: Path, key: Path, examples: Path = EXAMPLES) -> None:
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    local = {
        "user www-data": f"user {USER} {GROUP}",
        "listen 443": f"listen 127.0.0.1:{cluster.port}",
        "/run/": f"{cluster.directory}/",
        "/var/log/nginx/": f"{cluster.directory}/balancer-",
        "/etc/nginx/verdict.example.pem": str(certificate),
        "/etc/nginx/verdict.example.key": str(key),
        "/etc/nginx/verdict-ca.pem": str(cluster.ca),
        "http {": "http {" + "".join(f" {kind}_temp_path {cluster.directory}/{kind};" for kind in kinds),
        **support_listener(cluster),
        **NETWORKS,
    }
    path = cluster.directory / "nginx.conf"
    path.write_text(substitute((examples / "nginx.conf").read_text(), local | cluster.addresses))
    cluster.run("balancer", "nginx", "-e", "stderr", "-c", path, "-g", "daemon off;")


class Client:
    """An application and a platform on one connection to the balancer. It never retries."""

    def __init__(self, cluster: Cluster, tls: ssl.SSLContext) -> None:
        self.origin = f"https://127.0.0.1:{cluster.port}"
        self.tokens = cluster.file["tokens"]
        self.secret = cluster.file["providers"]["twilio"]["secret"]
        self.connection = http.client.HTTPSConnection("127.0.0.1", cluster.port, timeout=60, context=tls)
        self.responses: Counter[str | None] = Counter()

    def send(self, method: str, path: str, headers: dict[str, str], body: str | None = None) -> tuple[int, str]:
        try:
            self.connection.request(method, path, body, headers)
            response = self.connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise
        self.responses[response.getheader("Verdict-Node")] += 1
        return response.status, text

    def call(self, scope: str, method: str, path: str, body: str | None = None) -> dict[str, object]:
        headers = {"Authorization": f"Bearer {self.tokens[scope]}", "Content-Type": "application/json"}
        status, text = self.send(method, path, headers, body)
        assert status in (200, 201), f"{method} {path}: {status} {text}"
        return json.loads(text)

    def ring(self, attempt: str) -> None:
        # Padded almost to the body limit, which a retry must cover too.
        body = '{"event": "ringing", "call": "c"}'.ljust(60_000)
        self.call("ingest", "POST", f"/v1/attempts/{attempt}/callbacks", body)

    def enter_code(self, attempt: str) -> None:
        """Sends the digits in the query, which the balancer must pass on unchanged and must not log."""
        call = "CA" + attempt.encode().hex().rjust(32, "0")
        fields = {"step": 1, "AccountSid": "AC" + "0" * 32, "CallSid": call, "CallStatus": "in-progress"}
        query = urllib.parse.urlencode(fields | {"Digits": CODE, "From": "+15550100"})
        path = f"/v1/callbacks/twilio/{attempt}?{query}"
        status, text = self.send("GET", path, twilio_headers(self.secret, self.origin + path))
        assert status == 200 and TARGET in text, f"{path}: {status} {text}"

    def verify(self, attempt: str) -> None:
        path = f"/v1/attempts/{attempt}"
        opening = json.dumps({"flow": "login", "challenge": {"digits": CODE}, "targets": {"verified": TARGET}})
        self.call("ingest", "PUT", path, opening)
        self.ring(attempt)
        self.enter_code(attempt)
        assert self.call("read", "GET", path)["state"] == "verified", attempt


@contextlib.contextmanager
def load(clients: list[Client]) -> Iterator[None]:
    failures: list[BaseException] = []
    done = threading.Event()

    def work(number: int, client: Client) -> None:
        count = 0
        while not done.wait(0.02):
            count += 1
            try:
                client.verify(f"va_{number}_{count}")
            except (AssertionError, KeyError, ValueError, OSError, http.client.HTTPException) as error:
                failures.append(error)

    threads = [threading.Thread(target=work, args=pair) for pair in enumerate(clients)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        done.set()
        for thread in threads:
            thread.join()
        assert not failures, f"{len(failures)} requests failed; the first: {failures[:5]}"


def check_private_paths(client: Client) -> None:
    paths = "/ /console/ /metrics /livez /readyz /routez /v1/cluster /v1/cluster/leader /v1/backups //metrics"
    client.responses.clear()
    for path in [*paths.split(), "/v1/backups/..%2fattempts%2fa"]:
        assert client.send("GET", path, {})[0] == 403, path
    assert set(client.responses) == {None}, "a private path reached a node"
    # Relative URLs lead here. The URL token must stay out of the log, like the code that stands in for it.
    for platform in ("twilio", "bandwidth", "vxml"):
        assert client.send("POST", f"/v1/{platform}/va_first?t={CODE}", {})[0] in (400, 401, 403), platform


def check_subjects(cluster: Cluster, client: Client) -> None:
    """A backend reads subjects and attempts here, but no token unlocks or erases them."""
    subject, attempt = f"/v1/subjects/{SUBJECT}", "/v1/attempts/va_first"
    headers = {"Authorization": f"Bearer {client.tokens['operate']}"}
    client.responses.clear()
    for path in (f"{subject}/erase", f"{subject}/unlock", f"{attempt}/erase"):
        for spelling in (path, f"{path}/", f"{path}?a=b", f"/{path}", f"{path[:-1]}%{ord(path[-1]):x}"):
            assert client.send("POST", spelling, headers)[0] == 403, spelling
    assert set(client.responses) == {None}, "an operator's request reached a node"
    for name in (SUBJECT, f"team/{SUBJECT}", "erase"):
        assert client.call("read", "GET", f"/v1/subjects/{urllib.parse.quote(name, safe='')}")["subject"] == name
    client.call("read", "GET", f"/v1/attempts?subject={SUBJECT}")
    for method, part in (("POST", "dials"), ("GET", "timeline"), ("GET", "evidence")):
        assert client.send(method, f"{attempt}/{part}", {})[0] == 401, part
    wait_until("the requests are logged", lambda: "/evidence" in balancer_logs(cluster))
    assert "/v1/subjects/-" in balancer_logs(cluster) and SUBJECT not in balancer_logs(cluster)


def check_outsiders(cluster: Cluster, tls: ssl.SSLContext) -> None:
    """No token reads from the internet, and a hosted service can only open and report."""
    reads = ["attempts/va_first", "attempts/va_first/timeline", "attempts/va_first/evidence", f"subjects/{SUBJECT}"]
    reads += [f"attempts?subject={SUBJECT}", "feed", "alerts", "disputes", "callbacks/../feed"]
    writes = {
        ("PUT", "/v1/attempts/va_hosted"): '{"flow": "login"}',
        ("POST", "/v1/attempts/va_hosted/callbacks"): '{"event": "ringing", "call": "h"}',
    }
    for source in (INTERNET, HOSTED):
        client = Client(cluster, tls)
        client.connection.source_address = (source, 0)
        reader, writer = ({"Authorization": f"Bearer {client.tokens[role]}"} for role in ("read", "ingest"))
        for path in reads:
            assert client.send("GET", f"/v1/{path}", reader)[0] in ((400, 404) if ".." in path else (403,)), path
        statuses = [client.send(method, path, writer, body)[0] for (method, path), body in writes.items()]
        assert statuses == ([201, 200] if source == HOSTED else [403, 403]), (source, statuses)
        assert client.send("GET", "/.well-known/jwks.json", {})[0] == 200
        client.enter_code("va_first")


def check_contact_centres(cluster: Cluster, tls: ssl.SSLContext) -> None:
    """A hosted IVR may have only POST and a password, and may wait for a challenge. It reaches no other route."""
    client = Client(cluster, tls)
    client.connection.source_address = (HOSTED, 0)
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    basic = form | {"Authorization": "Basic " + base64.b64encode(f"ivr:{client.tokens['ingest']}".encode()).decode()}
    attempt = "/v1/attempts/va_posted"
    posts = ((attempt, "flow=login", 201), (f"{attempt}/callbacks", "event=ringing&call=p", 200))
    for path, body, status in posts:
        client.connection.request("POST", path, body, form)
        response = client.connection.getresponse()
        response.read()
        schemes = [challenge.split()[0] for challenge in response.headers.get_all("WWW-Authenticate", [])]
        assert (response.status, schemes) == (401, ["Bearer", "Basic"]), (path, response.status, schemes)
        assert client.send("POST", f"{path}?hold_ms=8000", basic, body)[0] == status, path
        assert '"field":"hold_ms"' in client.send("POST", f"{path}?hold_ms=soon", basic, body)[1], path

    client.responses.clear()
    operator = {"Authorization": f"Bearer {client.tokens['operate']}"}
    others = ["attempts", f"subjects/{SUBJECT}", f"subjects/{SUBJECT}/unlock", f"subjects/{SUBJECT}/erase", "backups"]
    others += ["attempts/va_first/erase", "attempts/va_first/erase?/callbacks", "attempts/va_first/timeline"]
    for path in others:
        assert client.send("POST", f"/v1/{path}", operator)[0] == 403, path
    for method in ("GET", "HEAD", "DELETE"):
        assert client.send(method, attempt, basic)[0] == 403, method
    client.connection.close()
    client.connection.source_address = (INTERNET, 0)
    for path, body, _ in posts:
        assert client.send("POST", path, basic, body)[0] == 403, path
    assert set(client.responses) == {None}, "a refused request reached a node"


def check_abandoned_unlock(cluster: Cluster, client: Client, node: int) -> None:
    """A client gives up on an unlock while its node is paused. The proxy passes that on, so nothing is unlocked."""
    path, log = "/v1/subjects/ann/unlock", cluster.directory / f"node-{node}.log"
    process = cluster.processes[f"node-{node}"]

    def unlocks() -> int:
        return log.read_text().count("subject unlocked")

    def ended() -> int:
        return balancer_logs(cluster).count("POST /v1/subjects/-")

    wait_until("the earlier unlock is logged", unlocks)
    before = ended()
    client.connection.connect()
    client.connection.sock.settimeout(0.3)
    process.send_signal(signal.SIGSTOP)
    try:
        with contextlib.suppress(TimeoutError):
            client.call("operate", "POST", path, "{}")
        wait_until("the proxy gives up too", lambda: ended() > before)
    finally:
        process.send_signal(signal.SIGCONT)
    wait_until("a later unlock succeeds", lambda: cluster.request(node, "POST", path, {}, "operate")[0] == 200)
    wait_until("that unlock is logged", lambda: unlocks() > 1)
    assert unlocks() == 2, "the abandoned unlock was committed"


def check_support(cluster: Cluster, tls: ssl.SSLContext) -> None:
    """The internal listener passes the console, reads and unlocks, and nothing else even for an operator."""

    def connect(source: str) -> Client:
        client = Client(cluster, tls)
        client.connection = http.client.HTTPSConnection(
            "127.0.0.1", support_port(cluster), timeout=60, context=tls, source_address=(source, 0)
        )
        return client

    staff, subject = connect("127.0.0.1"), f"subjects/team%2F{SUBJECT}"
    assert [staff.send("GET", path, {})[0] for path in ("/", "/console/", "/console/main.js")] == [308, 200, 200]
    staff.call("operate", "POST", f"/v1/{subject}/unlock", "{}")
    for path in (subject, f"attempts?subject={SUBJECT}", "attempts/va_first", "attempts/va_first/timeline"):
        staff.call("read", "GET", f"/v1/{path}")
    streams = ("feed", "alerts", "disputes")
    for path in ("attempts/va_first/evidence", *streams, "summary", "cluster", "carriers", "webhooks"):
        assert staff.send("GET", f"/v1/{path}", {})[0] == 401, path
    # The console's search sends this.
    assert staff.send("GET", f"/v1/attempts/{SUBJECT}", {})[0] == 401
    assert len(staff.responses) == 1, f"the console changes nodes: {staff.responses}"
    check_abandoned_unlock(cluster, connect("127.0.0.1"), int(next(iter(staff.responses))))
    staff.responses.clear()
    refused = {
        "GET": "/metrics /v1/backups/1/log /v1/callbacks/twilio/va_first /console/../metrics",
        "PUT": "/v1/attempts/va_new",
        "POST": f"/v1/{subject}/erase /v1/{subject}/erase?/unlock /v1/attempts/va_first/erase /v1/attempts/va_new "
        "/v1/attempts/va_first/callbacks /v1/backups /v1/cluster/leader /v1/webhooks/crm/replay",
        "DELETE": "/v1/cluster/members/3",
    }
    for method, paths in refused.items():
        for path in paths.split():
            assert staff.send(method, path, {"Authorization": f"Bearer {staff.tokens['operate']}"})[0] == 403, path
    assert set(staff.responses) == {None}, "an operator's request reached a node"
    # From outside the staff's network, HAProxy closes the connection.
    with contextlib.suppress(ConnectionError, ssl.SSLError):
        assert connect(INTERNET).send("GET", "/console/", {})[0] == 403
    wait_until("the requests are logged", lambda: "/members/3" in balancer_logs(cluster))
    assert SUBJECT not in balancer_logs(cluster)


def longest_flow() -> str:
    """Its response to a wrong code has a header for each of two recordings, and one for the variables' numbers.

    A third recording would be the first prompt, and then the flow could have no variables, which take more room.
    """
    # The Japanese word for the star key is the longest, and takes more bytes than its placeholder.
    recording = {"text": "{fraud_key}" * 90 + "я" * 5, "audio": "https://bank.example/".ljust(2048, "a")}
    flow = {"kind": "code", "full_prompt": True, "fraud_key": "*", "language": "ja-JP"}
    prompt = " ".join(f"{{{name}}}" for name in VARIABLES)
    prompts = {"prompt": prompt, "retry_prompt": recording, "entry_prompt": recording}
    return json.dumps(flow | prompts | {"variables": dict.fromkeys(VARIABLES, "characters")})


def check_longest_messages(cluster: Cluster, client: Client) -> None:
    """Passes the longest request that a node accepts by default, and the longest headers that it writes."""
    # Only Asterisk gets the numbers, and only those of variables with a currency. Spelling makes them longer.
    variables = dict.fromkeys(VARIABLES, "$".ljust(256, "1"))
    opening = {"flow": "longest", "challenge": {"digits": CODE}, "variables": variables}
    path = "/v1/attempts/va_longest"
    headers = {"Authorization": f"Bearer {client.tokens['ingest']}", "Padding": "a" * 16_000}
    status, text = client.send("PUT", f"{path}?{'a' * 8000}", headers, json.dumps(opening).ljust(65_536))
    assert status == 201, f"{status} {text}"

    secret = cluster.file["providers"]["asterisk"]["secret"]
    call = {"AccountSid": "AC" + "0" * 32, "CallSid": "CA" + "0" * 32, "CallStatus": "in-progress"}
    for query, form in (("", call), ("?step=1", call | {"Digits": "0" * len(CODE)})):
        path = f"/v1/callbacks/asterisk/va_longest{query}"
        headers = twilio_headers(secret, client.origin + path, form)
        client.connection.request("POST", path, urllib.parse.urlencode(form), headers)
        response = client.connection.getresponse()
        text = response.read().decode()
        assert response.status == 200, f"{path}: {response.status} {text}"
    size = sum(len(f"{name}: {value}\r\n") for name, value in response.getheaders())
    print(f"the longest headers have {size} bytes")
    assert 21_000 < size < 23_000, "the size has changed; correct nginx.conf and docs/operate/regions.md"


def check_server_name() -> None:
    """Without a fixed SNI, HAProxy 3.3 sends and verifies the request's Host. Debian's version only omits the SNI."""
    names: set[str | None] = set()

    class Node(Handler):
        def do_GET(self) -> None:
            if self.path not in ("/readyz", "/routez"):
                names.add(getattr(self.connection, "requested_name", None))
            self.respond(200, b"ready")

    with local_cluster() as cluster:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(cluster.directory / "node-1.pem", cluster.directory / "node-1.key")
        tls.sni_callback = lambda connection, name, _: setattr(connection, "requested_name", name)
        with Server(Node, tls=tls) as node:
            cluster.addresses = dict.fromkeys(cluster.addresses, f"127.0.0.1:{node.port}")
            certificate, key = certify(cluster)
            start_haproxy(cluster, certificate, key)
            for port, path in ((cluster.port, "/.well-known/jwks.json"), (support_port(cluster), "/console/")):
                client = Client(cluster, ssl.create_default_context(cafile=certificate))
                client.connection.port = port
                response = wait_until("HAProxy responds", partial(client.send, "GET", path, {"Host": "bank.example"}))
                assert response == (200, "ready") and names == {"verdict.internal"}, (path, response, names)


def balancer_logs(cluster: Cluster) -> str:
    return "".join(path.read_text() for path in cluster.directory.glob("balancer*.log"))


def check_waiting(cluster: Cluster, tls: ssl.SSLContext) -> None:
    """A wait, long polls and a stream stay open for longer than the timeout of other requests."""
    client = Client(cluster, tls)
    client.call("ingest", "PUT", "/v1/attempts/va_slow", '{"flow": "login", "challenge": {"digits": "1"}}')
    payment = {"flow": "payment", "variables": {"amount": "5", "payee": "Ann"}}
    client.call("ingest", "PUT", "/v1/attempts/va_fraud", json.dumps(payment))
    client.call("ingest", "POST", "/v1/attempts/va_fraud/callbacks", '{"event": "answered", "call": "d"}')
    headers = {"Authorization": f"Bearer {client.tokens['read']}"}
    for path in ("/v1/attempts?state=open", "/v1/subjects/s", "/v1/alerts", "/v1/disputes"):
        client.send("GET", path, headers)
    assert None not in client.responses, "an application's path reached no node"
    stream = Client(cluster, tls).connection
    stream.request("GET", "/v1/feed?after=0", headers=headers | {"Accept": "text/event-stream"})
    events = stream.getresponse()
    with futures.ThreadPoolExecutor(3) as pool:
        paths = ("/v1/attempts/va_slow?wait=60", "/v1/feed?after=0&wait=60")
        waits = [pool.submit(Client(cluster, tls).call, "read", "GET", path) for path in paths]
        alert = pool.submit(Client(cluster, tls).call, "read", "GET", "/v1/alerts?wait=60")
        # Comments come 5 s apart, so this outlasts all three tries of 12 s.
        for _ in range(9):
            assert events.readline() + events.readline() == b": keep-alive\n\n"
        digits = '{"event": "digits", "call": "c", "sequence": 1, "digits": "1"}'
        Client(cluster, tls).call("ingest", "POST", "/v1/attempts/va_slow/callbacks", digits)
        assert all("verified" in str(wait.result()) for wait in waits)
        fraud = '{"event": "digits", "call": "d", "sequence": 1, "digits": "9"}'
        Client(cluster, tls).call("ingest", "POST", "/v1/attempts/va_fraud/callbacks", fraud)
        assert "fraud_reported" in str(alert.result())
    assert b"id: 1\n" in iter(events.readline, b"")
    stream.close()


def restart_all(cluster: Cluster, clients: list[Client], used: tuple[int, ...]) -> None:
    def await_traffic(node: int) -> None:
        def served() -> int:
            return sum(client.responses[str(node)] for client in clients)

        before = served()
        wait_until(f"the balancer uses node {node}", lambda: served() >= before + 10)

    for node in used:
        await_traffic(node)
    for node in NODES:
        assert cluster.stop(node, signal.SIGTERM) == 0
        cluster.start(node)
        await_traffic(node if node in used else used[0])


def crash(cluster: Cluster, tls: ssl.SSLContext) -> None:
    """Kills node 1 while it holds POSTs, which balancers do not retry by default."""
    cluster.processes["node-1"].send_signal(signal.SIGSTOP)
    with futures.ThreadPoolExecutor(12) as pool:
        posts = [pool.submit(Client(cluster, tls).ring, "va_first") for _ in range(12)]
        futures.wait(posts, timeout=1)
        cluster.stop(1, signal.SIGKILL)
        for post in posts:
            post.result()


def main(balancer: str) -> None:
    if balancer == "haproxy":
        check_server_name()
    with local_cluster() as cluster:
        certificate, key = certify(cluster)
        tls = ssl.create_default_context(cafile=certificate)
        client, *clients = (Client(cluster, tls) for _ in range(5))
        # The rest of the node's own `public` line becomes a comment.
        cluster.configure({"\n  public:": f'\n  timers: {{drain_ms: 3000}}, public: "{client.origin}", //'})
        cluster.configure({"flows: {": f"flows: {{ longest: {longest_flow()},"})
        cluster.start(*NODES)
        {"haproxy": start_haproxy, "nginx": start_nginx}[balancer](cluster, certificate, key)
        wait_until("the balancer serves", lambda: client.send("GET", "/.well-known/jwks.json", {})[0] == 200)
        check_private_paths(client)
        client.verify("va_first")
        check_subjects(cluster, client)
        check_support(cluster, tls)
        check_outsiders(cluster, tls)
        check_contact_centres(cluster, tls)
        check_longest_messages(cluster, client)
        client.connection.close()
        check_waiting(cluster, tls)

        with load(clients):
            restart_all(cluster, clients, (1,) if balancer == "haproxy" else NODES)
            crash(cluster, tls)
        print("responses by node:", dict(sum((each.responses for each in clients), Counter())))

        cluster.stop(2, signal.SIGKILL)
        wait_until("node 3 has no majority", lambda: cluster.get(3, "/readyz")[0] == 503)
        # Repeats still succeed, for longer than a health check would need to remove the last node.
        for _ in range(30):
            client.enter_code("va_first")
            time.sleep(0.1)

        staff = Client(cluster, tls)
        staff.connection.port = support_port(cluster)
        wait_until("support reaches the last node", lambda: staff.send("GET", "/console/", {})[0] == 200)

        logs = balancer_logs(cluster)
        assert "/v1/callbacks/twilio/va_first" in logs and CODE not in logs
        if balancer == "haproxy":
            assert "Layer7 wrong status, code: 503" in logs, "HAProxy saw no node drain"


if __name__ == "__main__":
    main(sys.argv[1])
