"""Checks a real cluster's webhooks: signatures, failures, alerts, operator actions, a leader kill and a restore."""

import base64
import contextlib
import hashlib
import json
import shutil
import signal
import socket
import subprocess
from typing import Any

from receiver import PAUSE_SECONDS, Arrival, Receiver
from standardwebhooks import Webhook, WebhookVerificationError

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, wait_until

# Endpoints whose only try fails, with a part of the expected error.
FAILURES = {
    "untrusted": "certificate",
    "misnamed": "mismatch",
    "refused": "refused",
    "redirect": "status 307",
    "hang": "timed out",
    "reset": "reset",
    "interim": "KiB",
}

# Endpoints that answer 200 and then never end.
ENDLESS = ("body", "head")


class Check:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        pair = (cluster.directory / "node-1.pem", cluster.directory / "node-1.key")
        self.receiver = Receiver("127.0.0.1", *pair)
        self.misnamed = Receiver("127.0.0.2", *pair)
        self.closed = socket.socket()
        self.closed.bind(("127.0.0.1", 0))
        # Where localhost has two addresses, the first one refuses connections.
        with contextlib.suppress(OSError):
            self.closed_ipv6 = socket.socket(socket.AF_INET6)
            self.closed_ipv6.bind(("::1", self.receiver.port))
        self.decided: list[str] = []

        def endpoint(name: str, **settings: object) -> dict[str, object]:
            url = f"https://localhost:{self.receiver.port}/{name}?token=hidden"
            return {"url": url, "ca": "ca.pem", "retry_schedule": [], "timeout_seconds": 60} | settings

        endpoints = {name: endpoint(name) for name in ("good", "stale")}
        endpoints |= {name: endpoint(name, states=["cancelled"]) for name in (*FAILURES, *ENDLESS)}
        endpoints |= {name: endpoint(name, states=["cancelled"], retry_schedule=[0]) for name in ("seconds", "date")}
        endpoints["alerts"] = endpoint("alerts", stream="alerts")
        del endpoints["untrusted"]["ca"]
        endpoints["misnamed"]["url"] = f"https://127.0.0.2:{self.misnamed.port}/misnamed"
        endpoints["refused"]["url"] = f"https://127.0.0.1:{self.closed.getsockname()[1]}/"
        endpoints["hang"]["timeout_seconds"] = 2
        self.secrets = {name: [new_webhook_secret(), new_webhook_secret()] for name in endpoints}
        cluster.configure({"allowed_targets:": f"webhooks: {json.dumps(endpoints)}, allowed_targets:"})

    def verdict(self, *words: str, status: int = 0) -> str:
        options = ["--cluster", str(self.cluster.directory / "cluster.json")]
        done = subprocess.run([self.cluster.binary, *words, *options], capture_output=True, text=True)
        if done.returncode == 3:
            raise ConnectionError(done.stderr)
        assert done.returncode == status, f"{words}: {done}"
        assert "hidden" not in done.stdout + done.stderr
        return done.stdout + done.stderr

    def act(self, *words: str) -> dict[str, Any]:
        return json.loads(wait_until(f"{words} is answered", lambda: self.verdict("webhook", *words, "--json")))

    def statuses(self) -> dict[str, dict[str, Any]]:
        return {webhook["name"]: webhook for webhook in self.act("list")["webhooks"]}

    def view(self) -> dict[str, Any]:
        def known() -> object:
            view = json.loads(self.cluster.request(1, "GET", "/v1/cluster", role="read")[1])
            return view["leader"] and view

        return wait_until("a leader is known", known)

    def origin(self) -> str:
        def known() -> object:
            return json.loads(self.cluster.request(1, "GET", "/v1/feed?limit=1", role="read")[1]).get("origin")

        return wait_until("the feed has an origin", known)

    def send(self, node: int, method: str, path: str, body: object) -> None:
        def accepted() -> bool:
            status, reply = self.cluster.request(node, method, f"/v1/attempts/{path}", body, role="ingest")
            assert status in (200, 201, 503), reply
            return status != 503

        wait_until(f"{path} is accepted", accepted)

    def decide(self, count: int, callback: dict[str, str] | None = None, node: int = 1) -> None:
        for _ in range(count):
            attempt = f"va_{len(self.decided)}"
            self.send(node, "PUT", attempt, {"flow": "app"})
            self.send(node, "POST", f"{attempt}/callbacks", callback or {"event": "outcome", "outcome": "verified"})
            self.decided.append(attempt)

    def arrivals(self, name: str, attempt: str | None = None) -> list[Arrival]:
        arrivals = list(self.receiver.arrivals.get(name, []))
        return [a for a in arrivals if attempt in (None, json.loads(a.body)["data"]["attempt"])]

    def await_all(self, name: str) -> None:
        def settled() -> bool:
            status = self.statuses()[name]
            assert status["dead_letters"] == 0, status
            return status["cursor"] == len(self.decided) and status["oldest_undelivered"] is None

        wait_until(f"{name} has every outcome", settled)
        assert {json.loads(a.body)["data"]["attempt"] for a in self.arrivals(name)} == set(self.decided)

    def start(self) -> None:
        command = [self.cluster.binary, "check-config", str(self.cluster.directory / "node-1.json5")]
        refused = subprocess.run(command, capture_output=True, text=True)
        assert refused.returncode == 2 and "webhooks.good.secrets: is missing" in refused.stderr, refused
        self.cluster.set_webhook_secrets(self.secrets)
        self.cluster.start(*NODES)
        wait_until("all are registered", lambda: all(w["registered"] for w in self.statuses().values()))

    def failures(self) -> None:
        term = self.view()["term"]
        self.decide(1, {"event": "cancel"})
        for name, error in FAILURES.items():
            wait_until(f"{name} has a dead letter", lambda n=name: self.statuses()[n]["dead_letter_sequences"] == [0])
            assert error in self.statuses()[name]["last_error"], self.statuses()[name]
            assert "sent by node " in self.statuses()[name]["last_error"]
        for name in ENDLESS:
            wait_until(f"{name} is tried", lambda n=name: self.statuses()[n]["cursor"] == 1)
            assert self.statuses()[name]["last_error"] is None, self.statuses()[name]
        assert not self.arrivals("followed") and not self.arrivals("untrusted") and not self.misnamed.arrivals
        assert "redirect: dead letters: 0" in self.verdict("webhook", "list")
        assert "webhook redirect has 1 dead letter;" in self.verdict("status")
        for name in ("seconds", "date"):
            wait_until(f"{name} is retried", lambda n=name: len(self.arrivals(n)) > 1)
            first, second = self.arrivals(name)[:2]
            # A new leader may repeat a request at once.
            assert second.at - first.at >= PAUSE_SECONDS - 0.1 or self.view()["term"] != term
        metric = b'verdict_webhook_dead_letters{webhook="hang"} 1\n'
        wait_until("every node reports it", lambda: all(metric in self.cluster.get(n, "/metrics")[1] for n in NODES))

    def deliveries(self) -> None:
        self.decide(30)
        self.await_all("good")
        self.await_all("stale")
        assert any(arrival.position > 0 for arrival in self.arrivals("good")), "no connection was reused"
        origin = self.origin()
        for arrival in self.arrivals("good"):
            assert arrival.target == "/good?token=hidden"
            for secret in self.secrets["good"]:
                event = Webhook(secret).verify(arrival.body, arrival.headers)
            item = event["data"]
            kind = f"attempt.{item['state']}"
            assert event == {"type": kind, "timestamp": item["decided_at"], "origin": origin, "data": item}
            assert self.decided[item["sequence"]] == item["attempt"]
            leaf_hash = hashlib.sha256(b"\0" + base64.b64decode(item["leaf"])).hexdigest()
            assert arrival.headers["webhook-id"] == f"msg_{leaf_hash[:32]}"

    def alert(self) -> None:
        assert not self.arrivals("alerts"), "an outcome was sent as an alert"
        attempt = f"va_{len(self.decided)}"
        self.send(1, "PUT", attempt, {"flow": "payment", "subject": "ann", "variables": {"amount": "5", "payee": "Bo"}})
        for callback in ({"event": "answered"}, {"event": "digits", "sequence": 1, "digits": "9"}):
            self.send(1, "POST", f"{attempt}/callbacks", callback | {"call": "CA1"})
        self.decided.append(attempt)
        self.await_all("good")
        arrival = wait_until("the alert arrives", lambda: self.arrivals("alerts"))[0]
        for secret in self.secrets["alerts"]:
            event = Webhook(secret).verify(arrival.body, arrival.headers)
        at = event["timestamp"]
        item = {"sequence": 0, "type": "fraud_reported", "attempt": attempt, "flow": "payment", "at": at}
        assert event == {"type": "alert.fraud_reported", "timestamp": at, "origin": self.origin(), "data": item}, event
        for each in self.arrivals("good", attempt):
            outcome = Webhook(self.secrets["good"][0]).verify(each.body, each.headers)
            assert (outcome["type"], outcome["data"]["reason"]) == ("attempt.rejected", "fraud"), outcome
        # A receiver of both streams drops repeated IDs.
        assert arrival.headers["webhook-id"] not in {each.headers["webhook-id"] for each in self.arrivals("good")}
        assert self.statuses()["alerts"]["stream"] == "alerts"

    def actions(self) -> None:
        self.receiver.repaired = True
        before = len(self.arrivals("redirect"))
        assert self.act("replay", "redirect")["dead_letters"] == 0
        wait_until("the dead letter arrives", lambda: len(self.arrivals("redirect")) > before)
        assert self.act("discard", "refused")["dead_letters"] == 0
        assert self.act("pause", "good")["paused"]
        self.decide(1)
        self.await_all("stale")
        assert self.statuses()["good"]["lag"] == 1 and not self.arrivals("good", self.decided[-1])
        assert not self.act("resume", "good")["paused"]
        self.await_all("good")
        before = len(self.arrivals("good", "va_20"))
        self.act("replay", "good", "--from", "20")
        self.await_all("good")
        assert len(self.arrivals("good", "va_20")) > before
        assert "404" in self.verdict("webhook", "pause", "unknown", status=1)
        assert "beyond the end" in self.verdict("webhook", "replay", "good", "--from", "1000", status=1)
        for body in ({"from": -1}, {"from": "first"}, {"to": 1}, []):
            assert self.cluster.request(1, "POST", "/v1/webhooks/good/replay", body, role="operate")[0] == 400
        assert self.cluster.request(1, "POST", "/v1/webhooks/good/pause", role="read")[0] == 403

    def reload(self, secrets: dict[str, list[str]], succeeds: bool) -> None:
        self.cluster.set_webhook_secrets(secrets)
        for node in NODES:
            self.cluster.processes[f"node-{node}"].send_signal(signal.SIGHUP)
        metric = b"\nverdict_last_reload_successful %d\n" % succeeds
        wait_until("all have reloaded", lambda: all(metric in self.cluster.get(n, "/metrics")[1] for n in NODES))

    def rotation(self) -> None:
        self.reload({}, succeeds=False)
        old, self.secrets["good"] = self.secrets["good"][0], [new_webhook_secret()]
        self.reload(self.secrets, succeeds=True)
        self.decide(1)
        self.await_all("good")
        arrival = self.arrivals("good", self.decided[-1])[0]
        Webhook(self.secrets["good"][0]).verify(arrival.body, arrival.headers)
        try:
            Webhook(old).verify(arrival.body, arrival.headers)
        except WebhookVerificationError:
            return
        raise AssertionError("the old secret still signs")

    def leader_kill(self) -> None:
        self.receiver.responding.clear()
        self.decide(5)
        held = self.decided[-5:]
        wait_until("the requests are held", lambda: all(self.arrivals("good", attempt) for attempt in held))
        leader = self.view()["leader"]
        self.cluster.stop(leader, signal.SIGKILL)
        self.receiver.responding.set()
        self.decide(5, node=leader % 3 + 1)
        self.await_all("good")
        for attempt in held:
            arrivals = self.arrivals("good", attempt)
            assert len(arrivals) > 1 and len({(a.headers["webhook-id"], a.body) for a in arrivals}) == 1
        self.cluster.start(leader)

    def restore(self) -> None:
        backup = str(self.cluster.directory / "backup")
        self.verdict("backup", "--to", backup)
        for node in NODES:
            self.cluster.stop(node, signal.SIGKILL)
            data = self.cluster.directory / f"node-{node}"
            shutil.rmtree(data)
            options = ["--from", backup, "--data", str(data), "--node", str(node), "--segment-mib", "4"]
            subprocess.run([self.cluster.binary, "restore", *options, "--cluster-name", self.name()], check=True)
        self.cluster.start(*NODES)
        self.decide(1)
        assert all(status["paused"] for status in self.statuses().values())
        self.act("resume", "stale")
        self.await_all("stale")
        assert not self.arrivals("good", self.decided[-1])
        before, after = (json.loads(self.arrivals("stale")[at].body)["origin"] for at in (0, -1))
        assert before != after == self.origin()

    def name(self) -> str:
        return (self.cluster.directory / "node-1.json5").read_text().split('cluster: "')[1].partition('"')[0]

    def logs(self) -> None:
        text = "".join(log.read_text() for log in self.cluster.directory.glob("node-*.log"))
        assert "delivery failed" in text and "hidden" not in text
        assert not any(secret[6:] in text for secrets in self.secrets.values() for secret in secrets)


def main() -> None:
    with local_cluster() as cluster:
        # A backup waits for the next comparison of state hashes.
        cluster.configure({"allowed_targets:": "digest: {check_seconds: 1}, allowed_targets:"})
        check = Check(cluster)
        check.start()
        check.failures()
        check.deliveries()
        check.alert()
        check.actions()
        check.rotation()
        check.leader_kill()
        check.restore()
        check.logs()


if __name__ == "__main__":
    main()
