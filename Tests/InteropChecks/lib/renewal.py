"""Renews every leaf certificate of a busy cluster, behind a swapped link and without a signal.

A webhook and a checker demand a client certificate. Another receiver asks for it only after the handshake.
"""

import contextlib
import ipaddress
import itertools
import json
import re
import select
import shutil
import signal
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

import receiver
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID
from kit.checker import RIGHT, CheckerHandler

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, substitute, wait_until

# A node notices new files within about 5 s, and warns in the last quarter of a lifetime. That leaves 7 s to spare.
LIFETIME_SECONDS, RENEWAL_SECONDS = 30, 10
SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH
CLIENT_FILES = {"ca": "ca.pem", "certificate": "tls/client.pem", "key": "tls/client.key"}


class Volume:
    """The directory `tls`, laid out as Kubernetes mounts a secret: each file is a link through the link `..data`."""

    def __init__(self, cluster: Cluster, lifetime: int) -> None:
        self.directory, self.lifetime = cluster.directory / "tls", timedelta(seconds=lifetime)
        self.ca = x509.load_pem_x509_certificate(cluster.ca.read_bytes())
        self.ca_key = serialization.load_pem_private_key((cluster.directory / "ca.key").read_bytes(), None)
        self.leaves = {
            "client": ([x509.DNSName("verdict.bank.example")], [CLIENT]),
            "service": ([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))], [SERVER]),
        }
        for node in NODES:
            first = x509.load_pem_x509_certificate((cluster.directory / f"node-{node}.pem").read_bytes())
            names = first.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
            self.leaves[f"node-{node}"] = (list(names), [SERVER, CLIENT])
        self.generation = 0
        self.renew()
        for path in (self.directory / "..data").iterdir():
            (self.directory / path.name).symlink_to(f"..data/{path.name}")

    def renew(self) -> None:
        self.generation += 1
        new, now = self.directory / f"..{self.generation}", datetime.now(timezone.utc)
        new.mkdir(parents=True)
        for name, (names, purposes) in self.leaves.items():
            key = ec.generate_private_key(ec.SECP256R1())
            certificate = (
                x509.CertificateBuilder()
                .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]))
                .issuer_name(self.ca.subject)
                .public_key(key.public_key())
                .serial_number(x509.random_serial_number())
                .not_valid_before(now)
                .not_valid_after(now + self.lifetime)
                .add_extension(x509.SubjectAlternativeName(names), critical=False)
                .add_extension(x509.ExtendedKeyUsage(purposes), critical=False)
                .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self.ca.public_key()), critical=False)
                .sign(self.ca_key, hashes.SHA256())
            )
            pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
            (new / f"{name}.pem").write_bytes(certificate.public_bytes(pem))
            (new / f"{name}.key").touch(0o600)
            (new / f"{name}.key").write_bytes(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain))
        link = self.directory / "..data_tmp"
        link.symlink_to(new.name)
        link.replace(self.directory / "..data")
        if self.generation > 1:
            shutil.rmtree(self.directory / f"..{self.generation - 1}")


class Service(receiver.Receiver):
    """Demands a client certificate: in the handshake, or when its handler asks."""

    def __init__(self, cluster: Cluster, handler: type, after_handshake: bool = False) -> None:
        self.ca, self.handler, self.after_handshake = cluster.ca, handler, after_handshake
        self.files = (cluster.directory / "tls/service.pem", cluster.directory / "tls/service.key")
        self.serial_numbers: set[str] = set()
        self.errors: list[OSError] = []
        super().__init__("127.0.0.1", *self.files)
        self.load()

    def load(self) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.minimum_version = ssl.TLSVersion.TLSv1_3
        tls.load_cert_chain(*self.files)
        tls.load_verify_locations(self.ca)
        tls.verify_mode, tls.post_handshake_auth = ssl.CERT_REQUIRED, self.after_handshake
        self.tls = tls

    def finish_request(self, request, client_address) -> None:
        try:
            connection = self.tls.wrap_socket(request, server_side=True)
        except OSError as error:
            self.errors.append(error)
            return
        with contextlib.suppress(OSError), connection:
            if not self.after_handshake:
                self.serial_numbers.add(connection.getpeercert()["serialNumber"])
            self.handler(connection, client_address, self)

    def settings(self, path: str, **others: object) -> dict[str, object]:
        return {"url": f"https://127.0.0.1:{self.port}/{path}"} | CLIENT_FILES | others

    def attempts(self, path: str) -> set[str]:
        return {json.loads(arrival.body)["data"]["attempt"] for arrival in list(self.arrivals.get(path, []))}


class ClosingHandler(receiver.Handler):
    """Ends each connection, so that every delivery has to show a certificate that is valid now."""

    def respond(self, status: int, **headers: str) -> None:
        super().respond(status, Connection="close", **headers)


class PathHandler(receiver.Handler):
    """Asks for the client's certificate once it has read a request for /guarded, as Apache does for a <Location>."""

    def respond(self, status: int, **headers: str) -> None:
        if self.path == "/guarded" and not self.connection.getpeercert():
            try:
                self.ask_for_certificate()
            except OSError as error:
                self.server.errors.append(error)
                status = 403
        super().respond(status, **headers)

    def ask_for_certificate(self) -> None:
        self.connection.verify_client_post_handshake()
        self.connection.do_handshake()
        # Only a read takes in the answer. It brings no data, so a blocking read would never end.
        self.connection.setblocking(False)
        while True:
            if not select.select([self.connection], [], [], 30)[0]:
                raise TimeoutError("the client did not answer the request for its certificate")
            with contextlib.suppress(ssl.SSLWantReadError):
                raise ConnectionError(f"the client sent {self.connection.recv(1)!r} instead of its certificate")
            # ValueError: only a part of the answer has arrived.
            with contextlib.suppress(ValueError):
                if certificate := self.connection.getpeercert():
                    break
        self.connection.setblocking(True)
        self.server.serial_numbers.add(certificate["serialNumber"])


def call(cluster: Cluster, node: int, method: str, path: str, body: object = None, role: str = "ingest") -> dict:
    """One try on a new connection."""
    status, response = cluster.request(node, method, path, body, role)
    assert status in (200, 201), f"{method} {path} at node {node}: {status} {response!r}"
    return json.loads(response)


def verify(cluster: Cluster, node: int, attempt: str, **opening: object) -> None:
    call(cluster, node, "PUT", f"/v1/attempts/{attempt}", opening)
    digits = {"call": attempt, "event": "digits", "sequence": 1, "digits": RIGHT}
    response = call(cluster, node, "POST", f"/v1/attempts/{attempt}/callbacks", digits)
    assert response["state"] == "verified", response


def set_webhooks(cluster: Cluster, webhooks: dict[str, dict[str, object]]) -> None:
    cluster.configure({"allowed_targets:": f"webhooks: {json.dumps(webhooks)}, allowed_targets:"})
    cluster.set_webhook_secrets({name: [new_webhook_secret()] for name in webhooks})


def webhooks(cluster: Cluster) -> list[dict]:
    return call(cluster, 1, "GET", "/v1/webhooks", role="read")["webhooks"]


def start(cluster: Cluster) -> None:
    cluster.start(*NODES)
    wait_until("the webhooks are registered", lambda: all(webhook["registered"] for webhook in webhooks(cluster)))


def await_deliveries(cluster: Cluster, count: int) -> None:
    def settled() -> bool:
        statuses = webhooks(cluster)
        assert not any(status["dead_letters"] or status["last_error"] for status in statuses), statuses
        return all(status["cursor"] == count and status["oldest_undelivered"] is None for status in statuses)

    wait_until("every outcome is delivered", settled)


def check_request_after_handshake() -> None:
    with local_cluster() as cluster:
        Volume(cluster, lifetime=86_400)
        service = Service(cluster, PathHandler, after_handshake=True)
        set_webhooks(cluster, {path: service.settings(path, retry_schedule=[]) for path in ("open", "guarded")})
        start(cluster)
        # The later deliveries reuse the connection.
        for count in range(1, 4):
            verify(cluster, 1, f"va_{count}", flow="login", challenge={"digits": RIGHT})
            await_deliveries(cluster, count)
        assert service.attempts("guarded") == service.attempts("open") == {"va_1", "va_2", "va_3"}
        assert service.serial_numbers and not service.errors, service.errors
        print("A receiver that asks for the certificate after the handshake got every outcome.", flush=True)


class Renewal:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.volume = Volume(cluster, LIFETIME_SECONDS)
        self.receiver, self.checker = Service(cluster, ClosingHandler), Service(cluster, CheckerHandler)
        self.done = threading.Event()
        self.decided: list[str] = []
        # The nodes that get traffic. The lock is held during each verification.
        self.serving, self.lock = set(NODES), threading.Lock()

        for node in NODES:
            path = cluster.directory / f"node-{node}.json5"
            files = {f'"node-{node}.{kind}"': f'"tls/node-{node}.{kind}"' for kind in ("pem", "key")}
            path.write_text(substitute(path.read_text(), files))
        checkers = json.dumps({"bank": self.checker.settings("", timeout_ms=10_000)})
        flow = 'standing: {kind: "code", checker: "bank", max_failures: 100}'
        cluster.configure({"flows: {": f"checkers: {checkers}, flows: {{{flow},"})
        secrets = f'checkers: {{bank: {{secrets: ["{new_webhook_secret()}"]}}}}'
        cluster.secrets = substitute(cluster.secrets, {"digest_key:": f"{secrets}, digest_key:"})
        # Without retries, one failed delivery is a dead letter.
        set_webhooks(cluster, {"crm": self.receiver.settings("crm", retry_schedule=[])})

    def renew(self) -> None:
        while not self.done.wait(RENEWAL_SECONDS):
            self.volume.renew()
            self.receiver.load()
            self.checker.load()

    def send_traffic(self) -> None:
        for node in itertools.cycle(NODES):
            if self.done.wait(0.05):
                return
            with self.lock:
                if node in self.serving:
                    attempt = f"va_{len(self.decided)}"
                    verify(self.cluster, node, attempt, flow="standing", subject=attempt)
                    self.decided.append(attempt)

    def view(self, node: int) -> dict:
        return call(self.cluster, node, "GET", "/v1/cluster", role="read")

    def findings(self) -> list[dict]:
        """Those above a note. Other programs on this machine can slow its disk."""
        findings = (finding for node in NODES for finding in self.view(node)["findings"])
        return [each for each in findings if each["severity"] != "note" and each["code"] != "disk_slow"]

    def await_calm(self) -> None:
        """A start causes findings for a moment, but never one about a certificate's date."""

        def is_well() -> bool:
            findings = self.findings()
            assert all(finding["code"] != "running_out" for finding in findings), findings
            return not findings

        wait_until("no finding is left", is_well)

    def run(self) -> None:
        first_expiry = time.monotonic() + LIFETIME_SECONDS
        with ThreadPoolExecutor(2) as pool:
            workers = [pool.submit(self.renew)]

            def decide_more(count: int) -> None:
                goal = len(self.decided) + count
                wait_until("calls are decided", lambda: len(self.decided) >= goal or any(w.done() for w in workers))
                for worker in workers:
                    assert not worker.done(), repr(worker.exception())

            try:
                start(self.cluster)
                self.await_calm()
                workers.append(pool.submit(self.send_traffic))
                while time.monotonic() < first_expiry + 2:
                    decide_more(6)
                    findings = self.findings()
                    assert not findings, findings
                self.restart_follower(decide_more)
            finally:
                self.done.set()
            for worker in workers:
                worker.result()

    def restart_follower(self, decide_more) -> None:
        """The peers' first connections outlive their certificates, so only new ones show which are in use."""
        leader = self.view(1)["leader"]
        follower = leader % 3 + 1
        with self.lock:
            self.serving.remove(follower)
        assert self.cluster.stop(follower, signal.SIGTERM) == 0
        decide_more(6)
        self.cluster.start(follower)
        with self.lock:
            self.serving.add(follower)
        decide_more(12)
        self.await_calm()

    def judge(self) -> None:
        await_deliveries(self.cluster, len(self.decided))
        assert self.receiver.attempts("crm") == set(self.decided)
        for service in (self.receiver, self.checker):
            assert not service.errors, service.errors
            assert len(service.serial_numbers) >= LIFETIME_SECONDS // RENEWAL_SECONDS, service.serial_numbers
        for node in NODES:
            lines = (self.cluster.directory / f"node-{node}.log").read_text().splitlines()
            problems = [line for line in lines if re.search(r"level=(warn|error)", line)]
            about_certificates = [line for line in problems if re.search(r"(?i)certificate|tls|ssl|\.pem|\.key", line)]
            assert not about_certificates, about_certificates
        print(f"{len(self.decided)} outcomes arrived across {self.volume.generation - 1} renewals.")


def check_renewal() -> None:
    with local_cluster() as cluster:
        renewal = Renewal(cluster)
        renewal.run()
        renewal.judge()


if __name__ == "__main__":
    check_request_after_handshake()
    check_renewal()
