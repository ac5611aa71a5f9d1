"""Runs the receiver and the settings of docs/build/webhooks.md, through replays, a restart and failing work."""

import contextlib
import http.client
import json
import os
import re
import shlex
import sqlite3
import subprocess
import sys
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from standardwebhooks import Webhook

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, substitute, wait_until

PAGE = Path("docs/build/webhooks.md").read_text()
FAILING_WORK = "CREATE TRIGGER failing BEFORE INSERT ON outcomes BEGIN SELECT raise(ABORT, 'the work fails'); END"


def blocks(language: str) -> list[str]:
    return re.findall(rf"(?s)```{language}\n(.*?)```", PAGE)


class Check:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.secret = new_webhook_secret()
        self.decided: list[tuple[str, str]] = []
        (program,) = blocks("python")
        Path("receiver.py").write_text(program)
        cluster.environment["WEBHOOK_SECRET"] = self.secret

    def add_endpoint(self) -> None:
        endpoint, secrets = blocks("json5")
        endpoint = substitute(endpoint, {":8400/": f":{self.cluster.port}/"})
        secrets = substitute(secrets, {"whsec_…": self.secret})
        self.cluster.configure({"allowed_targets:": f"{endpoint} allowed_targets:"})
        Path("secrets.json5").write_text(substitute(self.cluster.secrets, {"digest_key:": f"{secrets} digest_key:"}))
        for node in NODES:
            pid = self.cluster.processes[f"node-{node}"].pid
            subprocess.run([self.cluster.binary, "reload", str(pid)], stdout=subprocess.DEVNULL, check=True)
        wait_until("the endpoint is registered", lambda: self.status().get("registered"))

    def start_receiver(self) -> None:
        (command,) = re.findall(r"(?m)^flask .*", PAGE)
        words = shlex.split(substitute(command, {"8400": str(self.cluster.port)}))
        self.cluster.run("receiver", sys.executable, "-m", *words)
        assert wait_until("the receiver refuses an unsigned request", lambda: self.post("{}", {})) == 401

    def post(self, body: str, headers: dict[str, str]) -> int:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.cluster.port, timeout=20)) as connection:
            connection.request("POST", "/hooks/verdict", body, headers)
            return connection.getresponse().status

    def post_signed(self, attempt: str, secret: str, flow: str = "app", kind: str = "attempt.verified") -> int:
        body, now = json.dumps({"type": kind, "data": {"attempt": attempt, "flow": flow}}), datetime.now(timezone.utc)
        headers = {"webhook-id": f"msg_{attempt}", "webhook-timestamp": str(int(now.timestamp()))}
        return self.post(body, headers | {"webhook-signature": Webhook(secret).sign(headers["webhook-id"], now, body)})

    def webhook(self, *words: str) -> dict[str, Any]:
        def answered() -> str:
            command = [self.cluster.binary, "webhook", *words, "--json", "--cluster", "cluster.json"]
            done = subprocess.run(command, capture_output=True, text=True, env=self.cluster.environment)
            # Status 3: no node has answered.
            assert done.returncode in (0, 3), done
            return done.stdout if done.returncode == 0 else ""

        return json.loads(wait_until(f"{words} is answered", answered))

    def status(self) -> dict[str, Any]:
        return next(iter(self.webhook("list")["webhooks"]), {})

    def send(self, method: str, path: str, body: dict[str, str]) -> None:
        wait_until(f"{path} is accepted", lambda: self.cluster.request(1, method, path, body, "ingest")[0] < 300)

    def decide(self, *states: str) -> None:
        for state in states:
            attempt = f"va_{len(self.decided)}"
            self.send("PUT", f"/v1/attempts/{attempt}", {"flow": "app"})
            self.send("POST", f"/v1/attempts/{attempt}/callbacks", {"event": "outcome", "outcome": state})
            self.decided.append((attempt, "approved" if state == "verified" else "reported"))

    def execute(self, statement: str) -> list[Any]:
        with contextlib.closing(sqlite3.connect("receiver.db", timeout=30)) as db, db:
            return db.execute(statement).fetchall()

    def accepted(self) -> int:
        """Counts the 204 responses in Flask's log."""
        return Path("receiver.log").read_text().count('" 204 ')

    def assert_stored_once(self) -> None:
        stored = self.execute("SELECT attempt, result FROM outcomes")
        assert sorted(stored) == sorted(self.decided), stored
        assert len(self.execute("SELECT id FROM processed")) == len(self.decided)

    def await_deliveries(self) -> None:
        def settled() -> bool:
            status = self.status()
            return status["cursor"] == len(self.decided) and status["oldest_undelivered"] is None

        wait_until("every outcome is delivered", settled)
        self.assert_stored_once()

    def replay(self) -> None:
        expected = self.accepted() + len(self.decided)
        self.webhook("replay", "bank", "--from", "0")
        wait_until("the receiver has accepted every repeat", lambda: self.accepted() >= expected)
        self.await_deliveries()

    def run(self) -> None:
        self.start_receiver()
        self.add_endpoint()
        self.decide("verified", "rejected", "verified")
        self.await_deliveries()
        self.replay()

        self.cluster.processes["receiver"].kill()
        self.cluster.processes["receiver"].wait(60)
        self.decide("rejected", "verified")
        self.start_receiver()
        self.replay()

        assert self.post_signed("own", new_webhook_secret()) == 401
        assert self.post_signed("test", self.secret, flow="verdict:carrier-test") == 204
        assert self.post_signed("other", self.secret, kind="other.event") == 204
        self.assert_stored_once()

        # Work that fails must not leave its ID behind, or the retry would be ignored.
        self.execute(FAILING_WORK)
        assert self.post_signed("own", self.secret) == 500
        self.assert_stored_once()
        self.execute("DROP TRIGGER failing")
        assert self.post_signed("own", self.secret) == 204
        self.decided.append(("own", "approved"))
        self.assert_stored_once()
        print(f"{len(self.decided)} outcomes stored once, from {self.accepted()} deliveries")


if __name__ == "__main__":
    with local_cluster() as local:
        local.binary = os.path.abspath(local.binary)
        os.chdir(local.directory)
        local.start(*NODES)
        Check(local).run()
