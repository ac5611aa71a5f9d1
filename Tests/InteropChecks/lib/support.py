"""Support's day in the console, at the example proxy's internal listener and with the scopes `read` and `unlock`."""

import json
import signal
import socket
from typing import Any

from balancer import balancer_logs, certify, start_haproxy, support_port
from browser import Browser, chromium

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, substitute, wait_until

TOKEN = "reads-and-unlocks-0123456789abcdef0123456789"
CODE = "482913"
FORGETFUL, DEFRAUDED = "retail/ann-8472", "bob-1093"
RUNG, PHONE = "cleo-5521", "+12025550101"
DISPUTED_FLOWS = ("login", "card", "loan", "address")


class Desk:
    def __init__(self, cluster: Cluster, page: Browser) -> None:
        self.cluster, self.page = cluster, page

    def api(self, method: str, path: str, body: object = None, role: str = "ingest") -> Any:
        """Retries, since a loaded machine may hold an election at any time."""

        def send() -> Any:
            status, text = self.cluster.request(1, method, f"/v1/{path}", body, role)
            assert status in (200, 201, 503), (status, text)
            return status != 503 and json.loads(text)

        return wait_until(f"{method} {path} is answered", send)

    def call(self, attempt: str, flow: str, subject: str, *entries: str, **opening: object) -> None:
        opening = opening or {"challenge": {"digits": CODE}}
        self.api("PUT", f"attempts/{attempt}", {"flow": flow, "subject": subject, **opening})
        events = [{"event": "digits", "sequence": at, "digits": digits} for at, digits in enumerate(entries, 1)]
        for event in ({"event": "answered"}, *events):
            self.api("POST", f"attempts/{attempt}/callbacks", {"call": f"CA-{attempt}", **event})

    def dispute(self, attempt: str, flow: str) -> None:
        self.call(attempt, flow, f"<b>{flow}</b>", CODE)
        self.api("POST", f"attempts/{attempt}/callbacks", {"event": "outcome", "outcome": "rejected", "channel": "app"})

    def offers(self, *labels: str) -> None:
        buttons = self.page.text("main button:not(.lane button)").splitlines()
        assert buttons == list(labels), buttons

    def confirm(self) -> None:
        assert not self.page.count("dialog input"), "the console asks for another token"
        self.page.submit("dialog .primary", "")

    def sign_in(self) -> None:
        page = self.page
        page.driver.get(f"https://127.0.0.1:{support_port(self.cluster)}/")
        page.submit("input[type=password]", TOKEN)
        page.sees("follower", within=".node")
        assert page.run("return document.activeElement.type") == "search"
        page.look("support-signed-in")
        self.offers()
        page.press("Disputes")
        page.sees("No disputes found for the last 7 days")

    def wrong_codes(self) -> None:
        page = self.page
        self.call("va_wrong", "card", FORGETFUL, "000001", "000002", "000003")
        page.submit("input[type=search]", FORGETFUL)
        page.sees("Locked after too many wrong codes, in the flow card", "until somebody unlocks it")
        page.press("va_wrong")
        page.sees("the person used the", "Locked after")
        self.offers("Unlock", "Download evidence")
        page.press(FORGETFUL)
        page.sees("Subject", within="h1")
        # The scopes outlast a reload.
        page.driver.refresh()
        page.sees("3 wrong codes in a row", "Too many attempts in the flow card")
        self.offers("Unlock")
        page.look("support-locked")
        page.press("Unlock")
        self.confirm()
        page.sees("Not locked", "An unlock does not shorten this wait")
        wait_until("the dialog closes without a warning", lambda: not page.count("dialog"))
        page.look("support-unlocked")

    def used_up_calls(self) -> None:
        page = self.page
        for number in range(5):
            self.api("PUT", f"attempts/va_ring{number}", {"flow": "otp", "subject": RUNG, "dial": {"to": PHONE}})
        page.submit("input[type=search]", RUNG)
        page.sees("Not locked", "Too many calls to this person's number", "Verdict does not call it until")
        page.look("support-dial-limit")

    def outage(self) -> None:
        for node in (2, 3):
            self.cluster.stop(node, signal.SIGKILL)
        self.page.submit("input[type=search]", DEFRAUDED)
        self.page.sees("Verdict is unavailable", "Try again in a minute")
        assert "committed" not in self.page.text()
        self.page.look("support-outage")

    def fraud(self) -> None:
        page = self.page
        self.call("va_fraud", "payment", DEFRAUDED, "9", variables={"amount": "120 €", "payee": "Acme"})
        page.submit("input[type=search]", DEFRAUDED)
        page.sees("after a fraud report, in every flow")
        page.press("Unlock")
        page.sees("Somebody reported fraud", within="dialog")
        page.look("support-confirm")
        self.confirm()
        page.sees("This lifted a fraud lock", within="dialog[open]")
        page.look("support-fraud-lifted")
        page.press("Close")
        wait_until("the search has no lock", lambda: "va_fraud" in (text := page.text()) and "Locked" not in text)
        assert not self.api("GET", f"subjects/{DEFRAUDED}", role="read")["locked"]

    def disputes(self) -> None:
        page = self.page
        for flow in DISPUTED_FLOWS:
            self.dispute(f"va_{flow}", flow)
        page.press("Cluster")
        page.sees("Disputes in 4 flows", "Commonest cause")
        assert page.count("[data-code=outcomes_disputed]") == 1
        page.look("support-cluster")
        page.press("Disputes in")
        page.sees("Client ingest claimed rejected", "<b>loan</b>", within=".disputes")
        assert page.text("td:first-child").split() == [f"va_{flow}" for flow in reversed(DISPUTED_FLOWS)]
        page.look("support-disputes")
        page.press("va_loan")
        page.sees("This outcome is disputed", "the person entered the right code", "call CA-va_loan (client ingest)")
        assert "CA-" not in page.text(".sentence")
        marks = "return [...document.querySelectorAll(arguments[0])].map(mark => mark.classList[1])"
        assert sorted(page.run(marks, ".legend .mark")) == sorted(set(page.run(marks, ".track .mark")))
        page.look("support-dispute")

    def many_disputes(self) -> None:
        page = self.page
        for number in range(50):
            self.dispute(f"va_{number}", "login")
        # Small pages stand in for the short ones of a long scan, and the second request fails.
        page.run("""const send = fetch;
            let scans = 0;
            fetch = (url, options) => url.includes("disputed") && ++scans === 2
                ? Promise.reject() : send(url.replace("limit=50", "limit=2"), options);""")
        page.press("Disputes")
        page.sees("does not respond", "va_49")
        page.press("Try again")
        page.press("Older disputes")
        page.sees("va_login")
        assert page.count("tbody tr") == 54
        page.type("main select", "last 30")
        page.driver.refresh()
        page.sees("va_49", "Older disputes")
        assert page.run("return document.querySelector('main select').value") == "30"

    def other_views(self) -> None:
        page = self.page
        self.api("PUT", "attempts/va_dead", {"flow": "app"})
        self.api("POST", "attempts/va_dead/callbacks", {"event": "cancel"})
        views = {"Summary": "outcomes verified", "Outcomes": "va_49", "Alerts": "fraud reported", "Webhooks": "va_dead"}
        for view, text in views.items():
            page.press(view)
            page.sees(view, text)
        self.offers()
        logs = balancer_logs(self.cluster)
        assert "POST /v1/subjects/- 200" in logs and "ann-8472" not in logs and DEFRAUDED not in logs


def main() -> None:
    with local_cluster() as cluster, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        webhook = {"url": f"http://127.0.0.1:{closed.getsockname()[1]}/", "retry_schedule": [], "flows": ["app"]}
        # A busy browser must not cause elections.
        settings = {"webhooks": {"crm": webhook}, "timers": {"election_timeout_min_ms": 2000}}
        flows = {
            "card": {"kind": "code", "max_attempts": {"count": 1, "seconds": 600}}
            | {"max_failures": 3, "require_subject": True},
            "loan": {"kind": "code"},
            "address": {"kind": "code"},
        }
        cluster.configure({"allowed_targets:": f"{json.dumps(settings)[1:-1]}, allowed_targets:"})
        cluster.configure({"payment: {": f"{json.dumps(flows)[1:-1]}, payment: {{fraud_lock_seconds: 3600,"})
        cluster.configure({"max_calls: { count: 100, seconds: 10 }": "max_calls: { count: 5, seconds: 600 }"})
        clients = json.dumps({"support": {"tokens": [TOKEN], "scopes": ["read", "unlock"]}})
        cluster.secrets = substitute(cluster.secrets, {"digest_key:": f"clients: {clients}, digest_key:"})
        cluster.set_webhook_secrets({"crm": [new_webhook_secret()]})
        cluster.start(*NODES)
        start_haproxy(cluster, *certify(cluster))
        listener = ("127.0.0.1", support_port(cluster))
        wait_until("the proxy listens", lambda: socket.create_connection(listener).close() or True)
        with chromium() as page:
            desk = Desk(cluster, page)
            steps = (desk.sign_in, desk.wrong_codes, desk.fraud, desk.disputes, desk.many_disputes, desk.other_views)
            for step in (*steps, desk.used_up_calls, desk.outage):
                step()
                assert not (errors := page.errors()), errors
                print("ok", step.__name__, flush=True)


if __name__ == "__main__":
    main()
