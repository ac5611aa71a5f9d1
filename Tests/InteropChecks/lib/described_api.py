"""docs/openapi.yaml, and a cluster that serves all of it and contacts only loopback."""

import contextlib
import json
import secrets
from collections.abc import Iterator
from dataclasses import dataclass
from email.message import Message
from pathlib import Path
from typing import Any

import yaml
from kit.carrier import carriers
from kit.server import Handler, Server

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, substitute, wait_until

FILE = Path("docs/openapi.yaml").resolve()
DESCRIPTION = yaml.load(FILE.read_text(), yaml.CSafeLoader)
TOKEN = secrets.token_hex(24)
PIN, FAILING_PIN = "4829", "5005"


@dataclass
class Received:
    headers: Message
    body: Any


# By the names under `webhooks` in the description.
RECEIVED: dict[str, list[Received]] = {"outcome": [], "alert": [], "dispute": [], "check": []}


class Services(Handler):
    """Both webhook endpoints and the checker."""

    def do_POST(self) -> None:
        request = json.loads(self.body())
        RECEIVED[self.path[1:]].append(Received(self.headers, request))
        digits = request["data"].get("digits")
        self.respond(500 if digits == FAILING_PIN else 200, {"right": digits == PIN})


def configure(cluster: Cluster, origin: str) -> None:
    webhooks = {"outcome": {"url": f"{origin}/outcome"}, "alert": {"url": f"{origin}/alert", "stream": "alerts"}}
    webhooks["dispute"] = {"url": f"{origin}/dispute", "stream": "disputes"}
    checkers = {"bank": {"url": f"{origin}/check", "timeout_ms": 10000}}
    flows = 'pin: {kind: "code", checker: "bank", min_digits: 4, digits: 8, max_failures: 100},'
    flows += 'helped: {kind: "code", agent_url: "https://bank.example/agent"},'
    flows += 'locking: {kind: "approve", prompt: "Press {approve_key} or {fraud_key}.", fraud_lock_seconds: 600,'
    flows += 'on_machine: "continue"},'
    sections = f"webhooks: {json.dumps(webhooks)}, checkers: {json.dumps(checkers)}"
    # A busy machine must not cause an election or a stalled disk, whose 503s would fail a check.
    sections += ", timers: {election_timeout_min_ms: 3000, disk_stall_seconds: 60}, placement: {move_leader: false}"
    cluster.configure({"flows: {": f"{sections}, flows: {{{flows}"})
    scopes = ["open", "report", "decide", "speak", "dial", "read", "operate"]
    added = {
        "webhooks": {name: {"secrets": [new_webhook_secret()]} for name in webhooks},
        "checkers": {"bank": {"secrets": [new_webhook_secret()]}},
        "clients": {"everything": {"tokens": [TOKEN], "scopes": scopes}},
    }
    path = cluster.directory / "secrets.json5"
    path.write_text(substitute(path.read_text(), {"digest_key:": f"{json.dumps(added)[1:-1]}, digest_key:"}))


def is_prepared(cluster: Cluster) -> bool:
    status, body = cluster.request(1, "GET", "/v1/webhooks", role="read")
    registered = status == 200 and all(webhook["registered"] for webhook in json.loads(body)["webhooks"])
    return registered and cluster.get(1, "/v1/checkpoint/keys")[0] == 200


@contextlib.contextmanager
def described_cluster() -> Iterator[Cluster]:
    with local_cluster() as cluster, carriers(cluster), Server(Services) as server:
        configure(cluster, server.origin)
        cluster.start(*NODES)
        wait_until("the webhooks and the evidence keys are registered", lambda: is_prepared(cluster))
        yield cluster
