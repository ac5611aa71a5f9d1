"""A cancel overtakes its open, through the example backend and client, with `verdict phone` as the carrier."""

import json
import os
from typing import Any
from unittest import TestCase, mock

from example_backend import PAYMENT, Trial, new_trial, send, start
from verdict_client import Refused, Verdict

from cluster import free_base_port, wait_until

OPENING = {"flow": "otp", "dial": {"to": "+12025550103"}}


def paused_node(trial: Trial) -> None:
    """One worker's open waits in the socket of node 3, while another worker cancels the payment."""
    port = free_base_port()
    with mock.patch.dict(trial.environment, VERDICT_NODES=f"http://127.0.0.1:{trial.base + 3}"):
        trial.flask("twin", "backend", port)

    def pay(name: str) -> int:
        return send(port, "PUT", f"/payments/{name}", json.dumps(PAYMENT), {"Authorization": "Bearer trial"})[0]

    trial.script("pause", "3")
    try:
        assert pay("overtaken") == 503
        cancelled = wait_until("the cancel ends", lambda: (r := trial.payment("DELETE", "overtaken"))[0] != 503 and r)
    finally:
        trial.script("resume", "3")
    # Dials are placed in order, so this one rings after any that waited at the node.
    wait_until("the next payment is opened", lambda: pay("next") == 200)
    heard = trial.heard(trial.attempt_of("next"))
    assert heard.count("rings:") == 1, heard
    assert cancelled == (200, {"payment": "overtaken", "state": "cancelled"}), cancelled
    attempt = trial.attempt(trial.attempt_of("overtaken"))
    assert attempt["state"] == "cancelled" and not attempt.get("dials"), attempt


def late_open(client: Verdict) -> None:
    assert [client.cancel("late", OPENING)["state"] for _ in range(2)] == ["cancelled"] * 2
    with TestCase().assertRaisesRegex(Refused, "^opened-differently"):
        client.send("PUT", "/v1/attempts/late", OPENING)
    with TestCase().assertRaisesRegex(Refused, "^invalid-request"):
        client.cancel("refused", {"flow": "missing"})


def deliberate_open(trial: Trial, client: Verdict) -> None:
    with TestCase().assertRaisesRegex(Refused, "^unknown-attempt"):
        client.send("POST", "/v1/attempts/deliberate/callbacks", {"event": "cancel"})
    client.send("PUT", "/v1/attempts/deliberate", OPENING)
    trial.heard(" deliberate\n")


def open_wins(client: Verdict) -> None:
    """The delayed open is committed just after the cancel's 404."""
    forward = client.send

    def overtake(method: str, path: str, body: object) -> Any:
        if method == "PUT":
            forward(method, path, OPENING)
        return forward(method, path, body)

    with mock.patch.object(client, "send", overtake):
        assert client.cancel("raced", OPENING)["state"] == "cancelled"


def main() -> None:
    os.environ["no_proxy"] = "*"
    with new_trial() as trial:
        start(trial)
        trial.phone("")
        paused_node(trial)
        client = Verdict(trial.environment["VERDICT_NODES"].split(), trial.environment["VERDICT_OPEN_TOKEN"])
        late_open(client)
        deliberate_open(trial, client)
        open_wins(client)


if __name__ == "__main__":
    main()
