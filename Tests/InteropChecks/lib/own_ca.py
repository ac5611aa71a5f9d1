"""Runs every code block of "Use your own CA", with a CA that issues only DNS names under bank.example."""

import json
import os
import re
import shutil
import signal
import ssl
import subprocess
from pathlib import Path

from balancer import EXAMPLES, Client, certify, start_haproxy, start_nginx, support_port
from scrape import query

from cluster import NODES, Cluster, free_base_port, substitute, temporary, wait_until

PAGE = Path("docs/operate/certificates.md").read_text()
SECTION = PAGE.partition("\n## Use your own CA\n")[2].partition("\n## ")[0]
REQUEST, REPLACE, NAME_HOSTS, ADAPT = (
    re.sub(r"(?m)^\$ ", "", block) for block in re.findall(r"(?s)```console\n(.*?)```", SECTION)
)
SETTINGS, SETTINGS_FOR_ONE_PURPOSE = re.findall(r"(?s)```json5\n(.*?)```", SECTION)
NAMES = {1: "us.bank.example", 2: "eu.bank.example", 3: "ap.bank.example"}
HOSTS = {node: f"127.0.0.{node + 1}" for node in NODES}
NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"


class CompanyCluster(Cluster):
    """The files of `verdict init` in `prod`. Each node has a loopback address of its own, and serves on `port + 1`."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.prod = directory, directory / "prod"
        self.port = free_base_port()
        self.ca = self.prod / "ca.pem"
        self.processes = {}
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.binary = os.environ["VERDICT_BINARY"]
        self.addresses = {f"10.0.{n}.1:8443": f"{HOSTS[n]}:{self.port + 1}" for n in NODES}
        (directory / "hosts").write_text("".join(f"{HOSTS[n]} {NAMES[n]}\n" for n in NODES))
        nodes = " ".join(f"--node r{n}={HOSTS[n]} --public r{n}=https://127.0.0.1:{self.port}" for n in NODES)
        ports = f"--http-port {self.port + 1} --peer-port {self.port + 1001}"
        self.shell(f"verdict init --dir prod --cluster prod {nodes} {ports} >/dev/null")
        # The balancer's client expects a platform, but none calls here.
        self.file = json.loads((self.prod / "cluster.json").read_text()) | {"providers": {"twilio": {"secret": ""}}}

    def shell(self, script: str) -> str:
        """Runs commands on the administration machine, where only the nodes' own names resolve."""
        unshare = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]
        prelude = 'mount -n --bind hosts /etc/hosts; verdict() { "$VERDICT_BINARY" "$@"; }\n'
        done = subprocess.run(
            [*unshare, "bash", "-ec", prelude + script],
            cwd=self.directory,
            env=self.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert done.returncode == 0, f"{script}\n{done.stdout}"
        return done.stdout

    def launch(self, node: int) -> None:
        self.run(f"node-{node}", self.binary, "serve", "--config", self.prod / f"node-{node}/verdict.json5")


def create_authority(cluster: CompanyCluster) -> None:
    """Two intermediates are one more than nginx accepts by default."""
    for name, issuer in (("root", ""), ("policy", "root"), ("issuing", "policy")):
        signer = f"-CA {issuer}.pem -CAkey {issuer}.key" if issuer else ""
        cluster.shell(
            f"openssl req -x509 {signer} {NEW_KEY} -days 3650 -subj /O=Bank/CN={name} -keyout {name}.key "
            f"-out {name}.pem -addext keyUsage=critical,keyCertSign,cRLSign"
        )
    cluster.shell("cat issuing.pem policy.pem > chain.pem")


def issue(cluster: CompanyCluster, stem: str) -> None:
    signer = "-CA issuing.pem -CAkey issuing.key"
    cluster.shell(f"openssl x509 -req -in {stem}.csr {signer} -days 365 -copy_extensions copy -out {stem}.crt")
    names = cluster.shell(f"openssl x509 -in {stem}.crt -noout -ext subjectAltName").splitlines()[1]
    assert all(re.fullmatch(r"DNS:\w+\.bank\.example", name.strip()) for name in names.split(",")), names


def follow_page(cluster: CompanyCluster) -> None:
    """Node 3 has one certificate for each purpose."""
    for node in NODES:
        request = substitute(REQUEST, {"n=1 name=us.bank.example": f"n={node} name={NAMES[node]}"})
        cluster.shell(substitute(request, {",clientAuth": ""}) if node == 3 else request)
        issue(cluster, f"node-{node}")
    cluster.shell(
        f"openssl req -new {NEW_KEY} -keyout prod/node-3/client.key -out client.csr -subj /CN=client "
        f"-addext subjectAltName=DNS:{NAMES[3]} -addext extendedKeyUsage=clientAuth"
    )
    issue(cluster, "client")
    cluster.shell("cat client.crt chain.pem > prod/node-3/client.pem")
    cluster.shell(REPLACE)

    tls, _, peer_tls = SETTINGS.partition("\n")
    for node in NODES:
        path = cluster.prod / f"node-{node}/verdict.json5"
        assert f" {tls}\n" in path.read_text(), "the page's `tls` is not that of verdict init"
        path.write_text(re.sub(r"peer_tls: .*", SETTINGS_FOR_ONE_PURPOSE if node == 3 else peer_tls, path.read_text()))
    summaries = cluster.shell(substitute(NAME_HOSTS, {f"10.0.{n}.1": HOSTS[n] for n in NODES}))
    assert "warning" not in summaries, summaries


def check_command(cluster: CompanyCluster) -> None:
    def verdict(words: str) -> str:
        return cluster.shell(f"verdict {words} --cluster prod/cluster.json")

    verdict("bootstrap --timeout 60")
    verdict("attempt open va_1 --flow login --subject ann --digits 482913")
    for node in NODES:
        verdict(f"lead {node}")
    verdict("backup --to backup")
    status = verdict("status --timeout 10")
    print(status)
    assert "certificate" not in status and "TLS" not in status, status


def check_balancers(cluster: CompanyCluster, refusals: bool) -> None:
    certificate, key = certify(cluster)
    tls = ssl.create_default_context(cafile=certificate)
    for start, refusal in ((start_haproxy, 503), (start_nginx, 502)):
        start(cluster, certificate, key, examples=cluster.prod)
        for port, path in ((cluster.port, "/.well-known/jwks.json"), (support_port(cluster), "/console/")):
            client = Client(cluster, tls)
            client.connection.port = port
            status, text = wait_until("the balancer responds", lambda c=client, p=path: c.send("GET", p, {}))
            assert status == (refusal if refusals else 200), f"{start.__name__}, {path}: {status} {text}"
            client.connection.close()
        if not refusals:
            assert Client(cluster, tls).call("read", "GET", "/v1/attempts/va_1")["state"] == "open"
        balancer = cluster.processes.pop("balancer")
        balancer.send_signal(signal.SIGTERM)
        balancer.wait(60)


def start_prometheus(cluster: CompanyCluster) -> int:
    """Returns its port. It finds prod/ca.pem beside its configuration."""
    port, path = cluster.port + 2, cluster.prod / "prometheus.yml"
    path.write_text(substitute(path.read_text(), cluster.addresses | {"15s": "1s"}))
    options = (f"--storage.tsdb.path={cluster.directory}/tsdb", f"--web.listen-address=127.0.0.1:{port}")
    cluster.run("prometheus", "prometheus", f"--config.file={path}", *options)
    return port


def main() -> None:
    with temporary(CompanyCluster) as cluster:
        create_authority(cluster)
        follow_page(cluster)
        for node in NODES:
            cluster.launch(node)
        check_command(cluster)

        for example in ("haproxy.cfg", "nginx.conf", "prometheus/prometheus.yml", "prometheus/alerts.yml"):
            shutil.copy(EXAMPLES / example, cluster.prod)
        check_balancers(cluster, refusals=True)
        cluster.shell(ADAPT)
        port = start_prometheus(cluster)
        check_balancers(cluster, refusals=False)
        wait_until("Prometheus scrapes every node", lambda: len(query(port, "up == 1 and verdict_ready == 1")) == 3)


if __name__ == "__main__":
    main()
