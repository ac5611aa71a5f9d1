"""Plays the calls that the manual's screenshots show, and saves those into a directory. Tests/screenshots runs it."""

import base64
import json
import secrets
import subprocess
import sys
import time
from pathlib import Path

from browser import Browser, chromium
from support import CODE, TOKEN, Desk

from cluster import NODES, Cluster, local_cluster, substitute

WIDTH = 1100
MARGIN = 9
APP_TOKEN = "reports-for-the-app-0123456789abcdef0123456789"
PAYMENT = {"amount": "250 euros", "payee": "Example Shop"}


class Studio(Desk):
    """Support's desk, with a camera. Each scene waits for the words that the manual quotes."""

    def __init__(self, cluster: Cluster, page: Browser, directory: Path) -> None:
        super().__init__(cluster, page)
        self.directory = directory

    def shoot(self, name: str, first: str, last: str) -> None:
        """Saves the page from the element `first` down to the element `last`, as wide as the latter."""
        script = """document.activeElement.blur();
            scrollTo(0, 0);
            return [...arguments].map(selector => document.querySelector(selector).getBoundingClientRect());"""
        top, bottom = self.page.run(script, first, last)
        x, y = bottom["left"] - MARGIN, max(0, top["top"] - MARGIN)
        clip = {"x": x, "y": y, "width": bottom["width"] + 2 * MARGIN, "height": bottom["bottom"] + MARGIN - y}
        picture = self.page.driver.execute_cdp_cmd("Page.captureScreenshot", {"clip": clip | {"scale": 1}})
        path = self.directory / f"{name}.png"
        path.write_bytes(base64.b64decode(picture["data"]))
        print(path, flush=True)

    def phone(self, *options: str, entries: tuple[str, ...] = (), pause: float = 0) -> None:
        """Plays Twilio, and a person who takes `pause` seconds for each entry."""
        command = [self.cluster.binary, "call", "--cluster", self.cluster.directory / "cluster.json", *options]
        with (self.cluster.directory / "calls.log").open("a") as log:
            with subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=log, stderr=log, env=self.cluster.environment, text=True
            ) as call:
                for entry in entries:
                    time.sleep(pause)
                    print(entry, file=call.stdin, flush=True)
        assert call.returncode in (0, 1), "verdict call failed"

    def pay(self, attempt: str, subject: str, *entries: str, pause: float = 0) -> None:
        opening = {"flow": "transfer", "subject": subject, "challenge": {"digits": CODE}, "variables": PAYMENT}
        self.api("PUT", f"attempts/{attempt}", opening)
        self.phone("--attempt", attempt, "--call", f"CA{secrets.token_hex(16)}", entries=entries, pause=pause)

    def sign_in(self) -> None:
        page = self.page
        page.resize(WIDTH, 1400)
        light = [{"name": "prefers-color-scheme", "value": "light"}]
        page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": light})
        page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "UTC"})
        page.driver.get(f"https://127.0.0.1:{self.cluster.port + 1}/console/")
        page.submit("input[type=password]", TOKEN)
        page.sees("follower", within=".node")

    def payment(self) -> None:
        page = self.page
        variables = [f"--variable={name}={value}" for name, value in PAYMENT.items()]
        faults = ["--retry", "--late", "--two-regions"]
        self.phone("--dial", "--flow", "transfer", "--subject", "customer-1042", *variables, *faults)
        page.submit("input[type=search]", "customer-1042")
        page.press("va_")
        page.sees("Verified at", "late", "Call ended")
        page.sees("repeated 1×", within=".decided")
        self.shoot("console", "header", ".timeline")

    def locked_customer(self) -> None:
        page = self.page
        self.pay("payment_7203", "ann", CODE)
        self.pay("payment_7318", "ann", "482931", "428913", "482914")
        self.pay("payment_7319", "ann", "489213", "842913", "482193", pause=2)
        page.submit("input[type=search]", "ann")
        page.sees("Locked after too many wrong codes", "Latest attempts of this subject")
        self.shoot("console-search", "header", "main .card")
        page.press("payment_7319")
        page.sees("Rejected (subject locked)", "Wrong digits", "Call ended", "Locked after")
        self.shoot("console-attempt", ".sentence", ".timeline")
        page.press("Unlock")
        page.sees("Unlock this subject?", within="dialog")
        # The page behind the dialog would show in the picture's margin.
        page.run("document.querySelector('main > div').style.visibility = 'hidden'")
        self.shoot("console-unlock", "dialog", "dialog")
        page.press("Cancel")

    def disputed_payment(self) -> None:
        page = self.page
        self.pay("payment_7342", "bob", CODE)
        claim = {"event": "outcome", "outcome": "rejected", "channel": "app"}
        self.api("POST", "attempts/payment_7342/callbacks", claim, role="mobile-app")
        page.press("Disputes")
        page.sees("Later claim", within=".disputes")
        page.press("payment_7342")
        page.sees("This outcome is disputed", "Download evidence", "Reported rejected")
        self.shoot("console-dispute", "h1", ".evidence")


def main(directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    with local_cluster() as cluster:
        # A busy browser must not cause elections.
        cluster.configure({"allowed_targets:": "timers: {election_timeout_min_ms: 2000}, allowed_targets:"})
        cluster.configure({"transfer: {": "transfer: {max_failures: 6, require_subject: true,"})
        clients = {
            "support": {"tokens": [TOKEN], "scopes": ["read", "unlock"]},
            "mobile-app": {"tokens": [APP_TOKEN], "scopes": ["report", "decide"]},
        }
        text = substitute(cluster.secrets, {"digest_key:": f"clients: {json.dumps(clients)}, digest_key:"})
        (cluster.directory / "secrets.json5").write_text(text)
        cluster.file["tokens"]["mobile-app"] = APP_TOKEN
        cluster.start(*NODES)
        with chromium() as page:
            studio = Studio(cluster, page, directory)
            for scene in (studio.sign_in, studio.payment, studio.locked_customer, studio.disputed_payment):
                scene()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
