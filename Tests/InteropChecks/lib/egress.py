"""Checks webhooks behind real infrastructure: a proxy with a password, and nginx as the receiver's gateway."""

import concurrent.futures
import contextlib
import http.client
import json
import signal
import socket
import subprocess
import time
from pathlib import Path
from typing import Any

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, wait_until

BACKLOG = 4000
PASSWORD = "hidden-password"
AUTHORIZATION = "Bearer hidden-token"
NGINX = """
daemon off; pid DIR/nginx.pid; events {}
http {
  client_body_temp_path DIR/t1; proxy_temp_path DIR/t2; fastcgi_temp_path DIR/t3;
  uwsgi_temp_path DIR/t4; scgi_temp_path DIR/t5;
  log_format hook '$request_uri $status $http_webhook_id $http_webhook_timestamp $msec $ssl_client_s_dn';
  map $request_method $is_delivery { HEAD 0; default 1; }
  access_log DIR/gateway.log hook if=$is_delivery;
  limit_req_zone $server_port zone=hooks:1m rate=100r/s;
  limit_req_status 429;
  server {
    listen 127.0.0.1:PORT ssl;
    ssl_certificate DIR/node-1.pem; ssl_certificate_key DIR/node-1.key;
    ssl_client_certificate DIR/clients.pem; ssl_verify_client on;
    root /nonexistent;
    if ($http_authorization != "AUTHORIZATION") { return 401; }
    # A return in this location would come before the limit.
    location /limited { limit_req zone=hooks burst=10 nodelay; try_files /none @accept; }
    location @accept { return 204; }
    location /gone { return 410; }
    location /busy { add_header Retry-After 3600 always; return 503; }
    location /missing { add_header Retry-After 3600 always; return 404; }
    location / { return 204; }
  }
}
"""
CLOCK = """
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = syscall(SYS_clock_gettime, clock, now);
    if (clock == CLOCK_REALTIME) now->tv_sec += 600;
    return result;
}
"""


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class Check:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.directory = cluster.directory
        self.proxy = free_port()
        self.decided = 0

        def endpoint(name: str, **settings: object) -> dict[str, object]:
            url = f"https://localhost:{cluster.port}/{name}"
            return {"url": url, "ca": "ca.pem", "certificate": "client.pem", "key": "client.key"} | settings

        endpoints = {
            name: endpoint(name, states=["cancelled"]) for name in ("good", "gone", "busy", "missing", "anonymous")
        }
        del endpoints["anonymous"]["certificate"], endpoints["anonymous"]["key"]
        endpoints["limited"] = endpoint("limited", states=["verified"])
        # The proxy opens tunnels to one port only.
        endpoints["forbidden"] = endpoint("", states=["cancelled"], url=f"https://localhost:{cluster.port + 1}/")
        settings = f"webhooks: {json.dumps(endpoints)}, placement: {{move_leader: false}}"
        cluster.configure({"allowed_targets:": f"{settings}, allowed_targets:"})
        secrets = {name: [new_webhook_secret()] for name in endpoints}
        cluster.set_webhook_secrets(secrets, headers={"Authorization": AUTHORIZATION})

    def start(self) -> None:
        for name in ("renewed", "client"):
            stem = self.directory / name
            request = f"openssl req -x509 -newkey ed25519 -nodes -days 90 -subj /CN={name}".split()
            subprocess.run([*request, "-keyout", f"{stem}.key", "-out", f"{stem}.pem"], check=True, capture_output=True)
            with (self.directory / "clients.pem").open("a") as trusted:
                trusted.write(Path(f"{stem}.pem").read_text())
        text = NGINX.replace("PORT", str(self.cluster.port)).replace("AUTHORIZATION", AUTHORIZATION)
        (self.directory / "nginx.conf").write_text(text.replace("DIR", str(self.directory)))
        self.cluster.run("nginx", "nginx", "-e", "stderr", "-c", self.directory / "nginx.conf")
        (self.directory / "tinyproxy.conf").write_text(
            f"Listen 127.0.0.1\nPort {self.proxy}\nMaxClients 200\nTimeout 600\nLogLevel Connect\n"
            f"ConnectPort {self.cluster.port}\nBasicAuth verdict {PASSWORD}\n"
        )
        self.cluster.run("tinyproxy", "tinyproxy", "-d", "-c", self.directory / "tinyproxy.conf")
        for port in (self.proxy, self.cluster.port):
            wait_until("it listens", lambda p=port: socket.create_connection(("127.0.0.1", p))).close()
        self.cluster.environment["HTTPS_PROXY"] = f"http://verdict:{PASSWORD}@127.0.0.1:{self.proxy}"
        self.start_node(1)
        # Node 2 has a clock that is ten minutes ahead, and node 3 lacks the proxy's password.
        library = self.directory / "clock.so"
        subprocess.run(["clang", "-shared", "-fPIC", "-xc", "-o", library, "-"], input=CLOCK, text=True, check=True)
        self.start_node(2, f"LD_PRELOAD={library}")
        self.start_node(3, f"HTTPS_PROXY=127.0.0.1:{self.proxy}")
        self.cluster.start()
        self.await_status("good", "registered")

    def start_node(self, node: int, *variables: str) -> None:
        serve = (self.cluster.binary, "serve", "--config", self.directory / f"node-{node}.json5")
        self.cluster.run(f"node-{node}", "env", *variables, *serve)

    def call(self, role: str, method: str, path: str, body: object = None, node: int = 1) -> Any:
        def accepted() -> object:
            status, reply = self.cluster.request(node, method, path, body, role=role)
            assert status < 300 or status in (409, 503), reply
            return status < 300 and reply

        return json.loads(wait_until(f"{path} is accepted", accepted))

    def lead(self, node: int) -> None:
        self.call("operate", "POST", "/v1/cluster/leader", {"node": node, "forward": True})

    def status(self, name: str) -> dict[str, Any]:
        return next(w for w in self.call("read", "GET", "/v1/webhooks", node=3)["webhooks"] if w["name"] == name)

    def await_status(self, name: str, member: str) -> Any:
        return wait_until(f"{name} has {member}", lambda: self.status(name)[member])

    def arrivals(self, name: str) -> list[list[str]]:
        """Each has the status, the ID, the timestamp, the gateway's time and the certificate's subject."""
        lines = (self.directory / "gateway.log").read_text().split("\n")[:-1]
        return [line.split()[1:] for line in lines if line.startswith(f"/{name} ")]

    def cancel(self) -> None:
        self.decided += 1
        self.call("ingest", "PUT", f"/v1/attempts/va_c{self.decided}", {"flow": "app"})
        self.call("ingest", "POST", f"/v1/attempts/va_c{self.decided}/callbacks", {"event": "cancel"})

    def await_good(self) -> list[str]:
        def newest() -> object:
            first = {arrival[1]: arrival for arrival in reversed(self.arrivals("good"))}
            return len(first) == self.decided and max(first.values(), key=lambda arrival: float(arrival[3]))

        return wait_until("the outcome arrives", newest)

    def statuses(self) -> None:
        self.lead(1)
        self.cancel()
        assert self.await_good()[::4] == ["204", "CN=client"]
        assert self.await_status("anonymous", "last_error") == "status 400 from the receiver (request sent by node 1)"
        refusal = f"proxy 127.0.0.1:{self.proxy}: refused the tunnel with status 403"
        assert self.await_status("forbidden", "last_error").startswith(refusal)
        self.await_status("gone", "paused")
        self.await_status("busy", "paused_until")
        self.await_status("missing", "last_error")
        assert self.status("missing")["paused_until"] is None
        self.cancel()
        wait_until("a 404 delays no other outcome", lambda: len({a[1] for a in self.arrivals("missing")}) == 2)
        assert all(len({a[1] for a in self.arrivals(name)}) == 1 for name in ("gone", "busy"))
        self.await_good()

    def renewal(self) -> None:
        for suffix in ("pem", "key"):
            (self.directory / f"renewed.{suffix}").replace(self.directory / f"client.{suffix}")
        for node in NODES:
            self.cluster.processes[f"node-{node}"].send_signal(signal.SIGHUP)
        wait_until("the new certificate is used", lambda: self.cancel() or self.await_good()[4] == "CN=renewed")

    def wrong_clock(self) -> None:
        self.lead(2)
        self.cancel()
        _, _, timestamp, arrived, _ = self.await_good()
        assert abs(int(timestamp) - float(arrived)) < 300, (timestamp, arrived)

    def missing_password(self) -> None:
        self.lead(3)
        self.cancel()
        log = self.directory / "node-3.log"
        wait_until("node 3 names the cause", lambda: f"proxy 127.0.0.1:{self.proxy}: status 407" in log.read_text())
        self.await_good()

    def verify_attempts(self, numbers: range) -> None:
        headers = {"Authorization": f"Bearer {self.cluster.file['tokens']['ingest']}"}
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.port + 1, context=self.cluster.tls)
        steps = (("PUT", "", {"flow": "app"}), ("POST", "/callbacks", {"event": "outcome", "outcome": "verified"}))
        with contextlib.closing(connection):
            for number in numbers:
                for method, suffix, body in steps:
                    path = f"/v1/attempts/va_{number}{suffix}"
                    connection.request(method, path, json.dumps(body), headers)
                    response = connection.getresponse()
                    response.read()
                    if response.status >= 300:
                        self.call("ingest", method, path, body)

    def backlog(self) -> None:
        self.lead(1)
        self.call("operate", "POST", "/v1/webhooks/limited/pause")
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(self.verify_attempts, (range(first, BACKLOG, 16) for first in range(16))))
        self.call("operate", "POST", "/v1/webhooks/limited/resume")
        begun = time.monotonic()
        delivered = 0
        while delivered < BACKLOG:
            goal = min(delivered + 500, BACKLOG)
            try:
                wait_until(f"{goal} have arrived", lambda n=goal: BACKLOG - self.owed() >= n)
            except TimeoutError as error:
                raise AssertionError(self.status("limited")) from error
            delivered = goal
        seconds = time.monotonic() - begun
        arrivals = self.arrivals("limited")
        assert len({arrival[1] for arrival in arrivals if arrival[0] == "204"}) == BACKLOG
        refused = sum(arrival[0] == "429" for arrival in arrivals)
        print(f"{BACKLOG} outcomes at a limit of 100 a second: {seconds:.0f} s (target 60 s), {refused} got 429")

    def owed(self) -> int:
        status = self.status("limited")
        assert status["dead_letters"] == 0, status
        return status["lag"] + status["retries"]

    def logs(self) -> None:
        assert "CONNECT localhost:" in (self.directory / "tinyproxy.log").read_text()
        assert not any("hidden" in log.read_text() for log in self.directory.glob("node-*.log"))


def main() -> None:
    with local_cluster() as cluster:
        check = Check(cluster)
        check.start()
        check.statuses()
        check.renewal()
        check.wrong_clock()
        check.missing_password()
        check.backlog()
        check.logs()


if __name__ == "__main__":
    main()
