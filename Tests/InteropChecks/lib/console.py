"""Uses the console of a real cluster as support staff and an engineer on call would, by keyboard alone."""

import base64
import colorsys
import datetime
import json
import re
import shutil
import signal
import socket
import subprocess
import urllib.parse

from browser import chromium
from kit.carrier import DECLINED, FAILS_OVER, PLACED, UNKNOWN, carriers
from kit.checker import FAILS, RIGHT, WRONG, checker
from selenium.webdriver.common.keys import Keys

from cluster import NODES, local_cluster, new_webhook_secret, substitute, wait_until

TARGET = "https://bank.example/ivr/ok"
AGENT = "https://bank.example/ivr/agent"
# A fictional number, whose last digit makes both carriers decline.
FRENCH = "+33639980002"
LIMITED_TOKEN = "reads-only-the-flow-login-0123456789abcdef"
MARKUP = '<img src=x onerror="document.title=1"> & <b>Zoë/#?</b>'


class Check:
    def __init__(self, cluster, browser):
        self.cluster = cluster
        self.page = browser
        self.tokens = cluster.file["tokens"]
        self.node = 1

    def api(self, method, path, body=None, role="ingest", node=None):
        """Retries, since a loaded machine may hold an election at any time."""

        def send():
            status, text = self.cluster.request(node or self.node, method, f"/v1/{path}", body, role)
            assert status in (200, 201, 422, 503), (status, text)
            return status != 503 and json.loads(text)

        return wait_until(f"{method} {path} is answered", send)

    def open(self, attempt, subject="customer-1042", tries=3):
        challenge = {"digits": "482913", "max_tries": tries}
        targets = {"verified": f"{TARGET}?session=hidden"}
        body = {"flow": "login", "subject": subject, "challenge": challenge, "targets": targets}
        self.api("PUT", f"attempts/{attempt}", body)

    def report(self, attempt, event, node=None, **members):
        self.api("POST", f"attempts/{attempt}/callbacks", {"event": event, **members}, node=node)

    def go(self, address):
        self.page.driver.get(f"https://127.0.0.1:{self.cluster.port + self.node}/console/#/{address}")

    def leader(self):
        return wait_until("there is a leader", lambda: self.api("GET", "cluster", role="read")["leader"])

    def confirm(self):
        """Asks again after a refusal, since a transfer of leadership can time out."""

        def is_done():
            self.page.submit("dialog input", self.tokens["operate"])
            wait_until("there is a response", lambda: not self.page.count("dialog[open] :disabled"))
            return not self.page.count("dialog[open]")

        wait_until("the action succeeds", is_done)

    def start_at(self, time):
        script = """const input = document.querySelector("main input");
            input.value = arguments[0];
            input.dispatchEvent(new Event("change"));"""
        self.page.run(script, time)

    def controls(self) -> list[str]:
        return self.page.run("return [...document.querySelectorAll('.controls :is(select, input)')].map(e => e.value)")

    def requests(self, part: str) -> int:
        """How many requests with this in their URL have ended since the last `forget_requests`."""
        return sum(part in url for url in self.page.run("return performance.getEntries().map(entry => entry.name)"))

    def forget_requests(self) -> None:
        self.page.run("performance.clearResourceTimings()")

    def reopen_cluster(self) -> None:
        """Opening the first page counts the last hour at once."""
        self.page.press("Alerts")
        self.page.sees("Alerts", within="h1")
        self.page.press("Cluster")

    def sign_in(self):
        page = self.page
        self.go("outcomes")
        page.submit("input[type=password]", self.tokens["ingest"])
        page.sees("not a valid token")
        page.look("sign-in")
        page.submit("input[type=password]", self.tokens["read"])
        page.sees("No outcomes yet")
        page.press("Alerts")
        page.sees("No alerts yet")
        assert page.run("return [localStorage.length, document.cookie, sessionStorage.length]") == [0, "", 2]

    def idle(self) -> None:
        page = self.page
        page.press("Cluster")
        page.sees("No problems found. Node", "leads.", within=".notice.good")
        page.sees("No outcomes in the last hour", within=".hour")
        assert not page.count(".finding")
        page.look("cluster-idle")
        # The node's clock is right, so the page gets a note by an edited response.
        note = {"code": "retention_delayed", "severity": "note", "text": "retention waits", "remedy": MARKUP}
        note |= {"since": "2020-06-15T12:00:00.000Z", "attempt": "va_named"}
        script = """const [parse, note] = [JSON.parse, arguments[0]];
            JSON.parse = (text) => parse(text, (key, value) => (key === "findings" ? [note] : value));"""
        page.run(script, note)
        page.sees("Retention waits.", f"{MARKUP}.", "retention_delayed", within=".finding.note[data-severity=note]")
        page.sees("note since", "Jun 2020", within=".finding small")
        page.sees("va_named", within=".finding a[href='#/attempts/va_named']")
        page.sees("No problems found", "docs/reference/findings.md")
        page.driver.refresh()

    def timeline(self):
        page, call = self.page, "a84b4c76e66710@pbx.bank.example"
        self.open("va_1")
        page.submit("input[type=search]", "va_1")
        page.sees("no call has arrived")
        assert not page.count(".evidence button")
        self.report("va_1", "answered", call=call)
        earlier = (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=3)).isoformat()
        self.report("va_1", "ringing", call=call, occurred_at=earlier)
        self.report("va_1", "digits", call=call, sequence=1, digits="000000")
        page.sees("Wrong digits", "arrived after 3 min")
        for node in (2, 2):
            self.report("va_1", "digits", node, call=call, sequence=2, digits="482913")
        self.report("va_1", "digits", call=call, sequence=2, digits="999999")
        self.report("va_1", "digits", 3, call="CA2", sequence=1, digits="111111")
        self.report("va_1", "ended", call=call, status="completed")
        self.report("va_1", "cancel")
        page.sees("Call ended", "Cancel after the outcome", within=".lane")
        assert page.count(".track .routine") == 2 and page.count(".tag.late, .tag.contradicted") == 1
        assert "contradicts" not in page.text(".sentence") and "disputed" not in page.text()
        self.report("va_1", "outcome", outcome="rejected", channel="app")
        page.sees("a later report contradicts it", within=".sentence")
        page.sees("This outcome is disputed", "Client ingest claimed rejected at", "stays verified", within=".notice")
        page.sees("Verified at", "the person entered the right code; a second call was turned", within=".sentence")
        page.sees("Decided by\ncall a84b4c…mple (client ingest)", "disputed", within=".facts")
        page.sees("Call CA2", "received in ap-south", "Channel app", within=".lane h3")
        kinds = ("deciding", "accepted", "stale", "late", "contradicted", "mismatched", "repeat")
        wait_until("every kind is drawn", lambda: all(page.count(f".track .{kind}") for kind in kinds))
        shape = "return document.querySelector(arguments[0]).getAttribute('d')"
        assert len({page.run(shape, f".track .{kind}") for kind in kinds}) == len(kinds)
        page.press("Right digits")
        index = self.api("GET", "attempts/va_1", role="read")["outcome"]["index"]
        page.sees(f"Sent to {TARGET}", f"{call}/digits/2", "ingest", "in eu-west", f"index\n{index}", within=".details")
        assert "hidden" not in page.text()
        assert "Right digits" in page.run("return document.activeElement.innerText")
        page.look("attempt")
        page.submit("input[type=search]", "no such thing")
        page.sees("Nothing found")
        page.submit("input[type=search]", "+1 202 555 0101")
        page.sees("Phone numbers cannot be searched")
        page.submit("input[type=search]", call)
        page.sees("Verified at")
        self.go("attempts/va_missing")
        page.sees("No attempt has this ID")

    def evidence(self):
        page, saved = self.page, self.cluster.directory / "va_1.tlog-proof"
        downloads = {"behavior": "allow", "downloadPath": str(saved.parent)}
        page.driver.execute_cdp_cmd("Browser.setDownloadBehavior", downloads)
        self.go("attempts/va_1")
        page.press("Download evidence")
        wait_until("the file is saved", saved.read_bytes)
        # The node serves the same checkpoint again, perhaps with one more cosignature.
        _, served = self.cluster.request(1, "GET", "/v1/attempts/va_1/evidence", role="read")
        assert served.startswith(saved.read_bytes()) and b"/node-1/" in saved.read_bytes()
        secrets = self.cluster.directory / "secrets.json5"
        secrets.write_text(substitute(secrets.read_text(), {'"1": [': '"9": ['}))
        self.cluster.processes["node-1"].send_signal(signal.SIGHUP)
        wait_until("node 1 has no keys", lambda: self.cluster.get(1, "/v1/checkpoint/keys")[0] == 409)
        page.press("Download evidence")
        page.sees("this node has no evidence keys", within=".evidence")
        page.look("evidence")

    def hostile_subject(self):
        page = self.page
        for attempt in ("va_2", "va_3"):
            self.open(attempt, MARKUP)
            for sequence in (1, 2, 3):
                self.report(attempt, "digits", call=f"<b>{attempt}</b>", sequence=sequence, digits="000000")
        page.submit("input[type=search]", MARKUP)
        page.sees("va_2", "va_3", "Locked after too many wrong codes")
        page.look("search")
        page.press("va_3")
        page.sees(MARKUP, "Call <b>va_3</b>", "Rejected (subject locked)", "used the subject's last guess")
        assert not page.count("main img, main b")
        page.sees("Locked after too many wrong codes", within=".notice")
        page.look("attempt-locked")
        page.press("onerror")
        page.sees("Locked after too many wrong codes", "6 wrong codes in a row (6 in login)", "va_2", MARKUP)
        page.look("subject")
        page.press("Unlock")
        page.submit("dialog input", "")
        page.sees("needs a valid token", within="dialog .notice")
        page.look("dialog")
        self.confirm()
        page.sees("Not locked")
        assert not self.api("GET", "subjects/" + urllib.parse.quote(MARKUP, safe=""), role="read")["locked"]

    def erasure(self) -> None:
        page = self.page
        self.go("attempts/va_3")
        page.press("Erase attempt")
        page.sees("cannot be undone", within="dialog")
        self.confirm()
        page.sees("its details were erased")
        page.look("erased")
        self.go("subjects/" + urllib.parse.quote(MARKUP, safe=""))
        page.sees("va_2")
        page.press("Erase subject")
        self.confirm()
        page.sees("This subject has no attempts")

    def outcomes(self):
        page = self.page
        page.press("Outcomes")
        page.sees("newest 3 outcomes")
        call = [self.cluster.binary, "call", "--cluster", self.cluster.directory / "cluster.json"]
        subprocess.run([*call, "--provider", "vonage", "--flow", "payment", "--keys", "9"], check=False)
        page.sees("payment", within="tbody")
        assert page.count("tbody .fraud") == page.count("tbody tr:first-child .fraud") == 1
        assert " ".join(page.text(".chart figcaption").split()) == "✓ verified 1 ✕ rejected 2 ! fraud 1"
        page.look("outcomes")
        page.press("Pause")
        self.open("va_4")
        self.report("va_4", "cancel")
        page.sees("Paused: the newest 4")
        page.press("Resume")
        page.sees("va_4")
        page.type("//label[contains(., 'State')]/select", "rejected")
        page.sees("newest 3 outcomes")
        page.type("//label[contains(., 'Cause')]/select", "fraud")
        page.sees("newest 1 outcome")
        page.type("//label[contains(., 'Flow')]/select", "payment")
        page.type("//label[contains(., 'State')]/select", Keys.HOME + Keys.DOWN)
        page.sees("No matching outcomes yet")
        page.type("//label[contains(., 'State')]/select", Keys.DOWN)
        page.sees("newest 1 outcome")
        self.start_at("2999-01-01T00:00")
        page.sees("No matching outcomes since that time")
        self.start_at("2020-01-01T00:00")
        page.sees("first 1 outcome")
        page.press("va_")
        page.sees("Rejected as fraud", "pressed the key that reports fraud", within=".sentence")
        page.driver.back()
        page.sees("first 1 outcome")
        assert self.controls() == ["rejected", "fraud", "payment", "2020-01-01T00:00"], self.controls()
        assert page.driver.title == "Outcomes · Verdict"
        # Filters add no steps to the history.
        page.driver.back()
        page.sees("Subject", within="h1")

    def late_fraud(self):
        page, variables = self.page, {"amount": "120 €", "payee": "Ann"}
        self.api("PUT", "attempts/va_5", {"flow": "payment", "subject": "payer", "call": "CA5", "variables": variables})
        self.report("va_5", "answered", call="CA6")
        self.go("attempts/va_5")
        page.sees("Open until", "1 call was turned away", within=".sentence")
        page.press("turned away")
        page.sees("meant for another call", within=".details")
        self.report("va_5", "digits", call="CA5", sequence=1, digits="1")
        page.press("Key ignored")
        page.sees("answered no prompt", "Given the prompt", within=".details")
        self.report("va_5", "digits", call="CA5", sequence=2, digits="1")
        page.sees("Verified at", "the person pressed the key that approves", within=".sentence")
        page.sees("Approval key pressed", within=".lane")
        assert not page.count(".notice.bad, .fraud") and "digits" not in page.text(".label").lower()
        self.report("va_5", "digits", call="CA5", sequence=3, digits="9")
        page.sees("Fraud was reported after this attempt was verified", within="[role=alert]")
        page.sees("fraud was reported afterwards", within=".sentence")
        page.sees("Fraud reported", within=".facts")
        page.look("attempt-late-fraud")
        page.press("payer")
        page.sees("Locked until", "after a fraud report, in every flow", within=".notice")
        assert page.count("tbody .verified + .fraud") == 1
        page.look("subject-fraud")

    def late_digits(self):
        self.open("va_6", "")
        self.report("va_6", "cancel")
        for sequence in range(4):
            self.report("va_6", "digits", call="CA7", sequence=sequence, digits=f"00000{sequence}")
        self.go("attempts/va_6")
        self.page.sees("not compared", within=".lane")
        assert [self.page.text(".lane").count(text) for text in ("Wrong digits", "not compared")] == [3, 1]
        assert "disputed" not in self.page.text()
        self.open("va_right", "")
        self.report("va_right", "cancel")
        self.report("va_right", "digits", call="CA-right", sequence=1, digits="482913")
        self.go("attempts/va_right")
        self.page.sees("Client ingest sent the right digits at", "stays cancelled", within=".notice")
        self.page.sees("the right digits arrived too late", within=".sentence")
        for sequence in range(4):
            self.report("va_right", "outcome", sequence=sequence, outcome="verified")
        self.page.sees("The timeline has 2 more", within=".notice")

    def alerts(self):
        page = self.page

        def rows():
            cells = "[...document.querySelectorAll('tbody td:not(:last-child)')].map(cell => cell.innerText)"
            texts = [" ".join(text.split()) for text in page.run(f"return {cells}")]
            return [" ".join(texts[at : at + 3]) for at in range(0, len(texts), 3)]

        page.press("Alerts")
        page.sees("Live: the newest 4 alerts")
        assert rows()[:2] == ["va_5 subject locked after fraud payment", "va_5 fraud reported payment"], rows()
        assert rows()[3] == "va_3 subject locked after wrong codes login", rows()
        self.api("PUT", "attempts/va_7", {"flow": "pin", "subject": "guesser", "challenge": {"digits": "4829"}})
        self.report("va_7", "digits", call="CA8", sequence=1, digits="0000")
        page.sees("va_7", within="tbody tr:first-child")
        page.look("alerts")
        page.type("//label[contains(., 'Type')]/select", "subject")
        page.sees("3 of the newest 5 alerts")
        page.driver.refresh()
        page.sees("3 of the newest 5 alerts")
        page.press("va_7")
        page.press("guesser")
        page.sees("after too many wrong codes, in the flow pin", within=".notice")

    def webhooks(self):
        page = self.page
        page.press("Webhooks")
        page.sees("refused", "va_1", "va_4", within="section:first-child")
        # Both streams have the sequences 0 to 4.
        page.sees("Stream\nalerts", "va_7", "fraud reported", within="section:last-child")
        assert "Decided" not in page.text("section:last-child") and not page.count("section:last-child .verified")
        page.look("webhooks")
        failed_at = self.api("GET", "webhooks", role="read")["webhooks"][0]["last_error_at"]
        page.press("Replay")
        self.confirm()
        again = lambda: self.api("GET", "webhooks", role="read")["webhooks"][0]["last_error_at"] != failed_at  # noqa: E731
        wait_until("the dead letters are sent again", again)

    def deliveries(self) -> None:
        """`crm` gives up at once, `ledger` retries, and the receiver of `mailer` never responds."""
        page = self.page

        def decide(attempt: str, flow: str, event: str, **members: str) -> None:
            self.api("PUT", f"attempts/{attempt}", {"flow": flow})
            self.report(attempt, event, **members)
            # The page would look again only after 3 s.
            wait_until("crm has tried", lambda: not self.api("GET", "webhooks", role="read")["webhooks"][0]["lag"])
            self.go(f"attempts/{attempt}")
            page.sees(attempt, within="h1")
            page.sees("not been told through webhook crm. This outcome is a dead letter", within=".undelivered")

        decide("va_flying", "told", "cancel")
        self.forget_requests()
        assert page.count(".undelivered") == 1, page.text(".undelivered")
        page.run("const now = Date.now; Date.now = () => now() + 120000")
        page.sees("webhook mailer. The webhook is behind", within=".undelivered")
        assert not self.requests("/v1/feed"), "the attempt is looked up only once"
        self.api("POST", "webhooks/mailer/pause", {}, role="operate")
        # The paused webhook is sent neither this flow, nor the next attempt's state.
        decide("va_other_flow", "app", "cancel")
        assert page.count(".undelivered") == 1, page.text(".undelivered")
        decide("va_untold", "told", "outcome", outcome="verified")
        page.sees("webhook ledger. The delivery has not succeeded, and will be retried", within=".undelivered")
        assert page.count(".undelivered") == 2, page.text(".undelivered")
        page.look("attempt-undelivered")
        page.press("webhook ledger")
        page.sees("ledger", "Undelivered\n1 outcome", "for a retry\n1", within="section:nth-child(2)")
        self.go("attempts/va_flying")
        page.driver.refresh()
        page.sees("webhook mailer. The webhook is paused", within=".undelivered")

    def limited_reader(self) -> None:
        page = self.page

        def sign_in(token: str) -> None:
            page.press("Sign out")
            page.submit("input[type=password]", token)
            page.sees("Verified at")

        self.go("attempts/va_1")
        page.sees("has not been told")
        self.forget_requests()
        sign_in(LIMITED_TOKEN)
        wait_until("the webhooks are refused", lambda: self.requests("/v1/webhooks"))
        assert not page.count(".undelivered, .notice.bad")
        page.press("Cluster")
        page.sees("login", within=".hour")
        assert page.count(".hour tbody tr") == 1
        self.go("attempts/va_1")
        sign_in(self.tokens["read"])

    def drawn_digits(self) -> None:
        call = [self.cluster.binary, "call", "--cluster", self.cluster.directory / "cluster.json"]
        for attempt in ("va_drawn", "va_locked"):
            self.api("PUT", f"attempts/{attempt}", {"flow": "drawn", "subject": "drawer"})
        subprocess.run([*call, "--attempt", "va_drawn", "--keys", "1,9#"], check=False)
        self.go("attempts/va_drawn")
        self.page.press("Incomplete digits")
        self.page.sees("Asked for digits", within=".details")
        self.report("va_locked", "answered", call="CA-locked")
        self.go("attempts/va_locked")
        self.page.sees("Answered while locked", "the subject was locked")

    def other_kinds(self):
        page = self.page
        call = [self.cluster.binary, "call", "--cluster", self.cluster.directory / "cluster.json"]
        opened = self.api("PUT", "attempts/va_otp", {"flow": "otp", "challenge": {"generate": True}})
        subprocess.run([*call, "--attempt", "va_otp"], input=b"1\n", check=False)
        heard = self.api("GET", "attempts/va_otp/timeline", role="read")["entries"][-1]["call"]
        self.report("va_otp", "digits", call=heard, sequence=9, digits=opened["challenge"]["digits"])
        self.go("attempts/va_otp")
        page.sees("otp (speak)", "Asked to hear the code", "Right code entered", "by\nclient ingest for call")
        page.type("//button[.//strong[. = 'Answered']]", " ")
        page.sees("Told how to hear the code", within=".details")
        page.look("attempt-speak")
        self.api("PUT", "attempts/va_8", {"flow": "app"})
        self.report("va_8", "digits", call="CA9", sequence=1, digits="5")
        self.go("attempts/va_8")
        page.press("Digits entered")
        page.sees("no code to compare", within=".details")
        assert "Tries left" not in page.text()
        self.report("va_8", "outcome", outcome="verified")
        page.sees("an application reported this result", "Decided by\nclient ingest")

    def agent(self):
        page = self.page
        call = [self.cluster.binary, "call", "--cluster", self.cluster.directory / "cluster.json"]
        for attempt, keys, title in (("va_9", "", "No key pressed"), ("va_10", "*\n", "Agent key pressed")):
            self.api("PUT", f"attempts/{attempt}", {"flow": "help", "challenge": {"digits": "482913"}})
            subprocess.run([*call, "--attempt", attempt], input=keys, text=True, check=False)
            self.go(f"attempts/{attempt}")
            page.press(title)
            page.sees("Open until", "transferred to an agent", within=".sentence")
            page.sees("without a proof", f"Sent to the agent at {AGENT}", within=".details")
            assert page.count(".track .transferred") == page.count(".tag.transferred") == 1
        self.report("va_10", "outcome", outcome="verified", channel="agent")
        page.sees("an agent reported this result; the caller was transferred", within=".sentence")
        page.look("attempt-agent")
        self.api("PUT", "attempts/va_11", {"flow": "help", "challenge": {"digits": "482913"}})
        self.report("va_11", "agent", call="CA11")
        self.go("attempts/va_11")
        page.sees("Agent requested", "transferred", within=".lane")

    def dials(self) -> None:
        page = self.page

        def dial(attempt: str, number: str) -> None:
            body = {"flow": "login", "challenge": {"digits": "482913"}, "dial": {"to": number}}
            self.api("PUT", f"attempts/{attempt}", body)
            self.go(f"attempts/{attempt}")
            page.sees(f"Number\n+*******{number[-4:]}", within=".facts")
            assert number[1:] not in page.text()

        self.go("")
        page.sees("No recent dials", within=".carrier")
        dial("va_placed", PLACED)
        page.sees("Open until", "carrier trial placed the call", within=".sentence")
        dial("va_failover", FAILS_OVER)
        page.sees("Dial 1: refused", "status 429", "Call CAdial1", "Dial 2: placed", "through spare", within=".lane")
        self.report("va_failover", "answered", call="CAdial1")
        self.report("va_failover", "digits", call="CAdial1", sequence=1, digits="482913")
        page.sees("Verified at", "Decided by\ncall CAdial1")
        page.look("attempt-failover")
        dial("va_declined", DECLINED)
        page.sees("the call was not placed", "carrier spare did not take the call (status 402)", within=".sentence")
        page.sees("Call not placed", within=".decided")
        page.look("attempt-not-placed")
        dial("va_unknown", UNKNOWN)
        page.sees("it is unknown whether carrier trial placed the call (status 500)", within=".sentence")
        page.press("Dial 1: result unknown")
        page.sees("it is not sent again", within=".details")
        self.report("va_unknown", "cancel")
        page.press("Outcomes")
        page.sees("call not placed", within="tbody")
        page.press("Cluster")
        page.sees("1 placed, 2 refused, 1 unknown", "1 placed, 1 refused, 0 unknown", "status 500", within=".carrier")
        page.look("cluster-carriers")
        assert page.run("return import('./carriers.js').then(module => module.carrierSection([]) === null)")

    def checks(self) -> None:
        page = self.page
        self.api("PUT", "attempts/va_pin", {"flow": "standing", "subject": "ann"})
        for sequence, digits in enumerate((FAILS, WRONG, RIGHT, WRONG), 1):
            self.report("va_pin", "digits", call="CApin", sequence=sequence, digits=digits)
        self.go("attempts/va_pin")
        page.sees("Verified at", "checker bank judged the digits", within=".sentence")
        page.sees("Check started", "Wrong digits", "judged by bank", within=".lane")
        page.press("Check started")
        page.sees("A try was reserved", "Checker\nbank", within=".details")
        page.press("Digits not checked")
        page.sees("Checker bank gave no verdict (status 5", "3 tries left", within=".details")
        page.sees("Please enter your code", within=".request")
        page.look("attempt-checked")

    def summary(self) -> None:
        page = self.page
        page.press("Outcomes")
        page.sees("wrong code", "call not placed", within="tbody")
        page.press("Summary")
        page.sees("outcomes verified", "per hour", within=".chart")
        page.sees("login", "wrong code", "payment", "fraud", within=".splits")
        page.look("summary")
        bars = "[...document.querySelectorAll('.causes rect')]"
        bars = page.run(f"return {bars}.map(bar => [bar.parentNode.nextSibling.innerText, bar.getAttribute('width')])")
        assert len({tuple(bar) for bar in bars}) == len({count for count, _ in bars}) > 1, bars
        page.press("call not placed")
        page.sees("History: 1 outcome", "va_declined")
        assert page.count("tbody tr") == 1 and self.controls()[:3] == ["", "not_placed", "login"]
        page.look("outcomes-of-cause")
        page.press("Show all")
        page.sees("va_1", within="tbody")
        page.type("//label[contains(., 'Cause')]/select", "call not")
        page.sees("newest 1 outcome")
        self.go("outcomes")
        page.press("Summary")
        page.type("//label[contains(., 'Causes by')]/select", "region")
        page.sees("us-east", "wrong code", within=".splits")
        page.look("summary-regions")
        for split, name in (("carrier", "trial"), ("country", "+1")):
            self.go("outcomes")
            page.press("Summary")
            page.type("//label[contains(., 'Causes by')]/select", split)
            page.sees(name, f"No {split} recorded", "call not placed", within=".splits")
        page.press("call not placed")
        page.sees("va_declined", within="tbody")
        page.press("Summary")
        page.type("//label[contains(., 'Period')]/select", "other")
        page.type("//label[contains(., 'First day')]/input", "01012020")
        page.sees("per day", "2020-01-01", within=".chart")
        page.look("summary-days")
        chosen = self.controls()
        page.press("call not placed")
        page.sees("va_declined", within="tbody")
        page.driver.back()
        page.sees("per day", "2020-01-01", within=".chart")
        assert self.controls() == chosen, self.controls()
        page.type("//label[contains(., 'Period')]/select", "last h")
        page.type("//label[contains(., 'Causes by')]/select", "carrier")
        page.driver.refresh()
        page.sees("outcomes verified", "No carrier recorded")
        assert self.controls() == ["hour", "carrier"] and page.driver.title == "Summary · Verdict"
        page.look("summary-hour")
        self.go("summary/period=toString&by=nothing")
        page.sees("per hour", within=".chart")
        assert self.controls() == ["day", "flow"]

    def last_hour(self) -> None:
        page = self.page
        self.forget_requests()
        page.press("Cluster")
        page.sees("payment\t2\t50%\tfraud (1)", "otp\t1\t100%\tnone", within=".hour")
        page.sees("verdict webhook replay crm", within=".finding[data-code][data-severity] code")
        assert not page.count(".notice.good")
        wait_until("the nodes are read again", lambda: self.requests("/v1/cluster") > 1)
        assert self.requests("/v1/summary") < self.requests("/v1/cluster")
        page.type("//tr[td = 'payment']//a", "\n")
        page.sees("Live: the first 1 outcome from that time")
        assert self.controls()[:3] == ["", "fraud", "payment"]
        # A summary that never comes holds up nothing else.
        page.run("""const send = fetch;
            fetch = (url, options) => (url.includes("summary") ? new Promise(() => {}) : send(url, options));""")
        page.press("Cluster")
        page.sees("Counting", "verdict webhook replay crm", "Node 3 · ap-south")
        page.driver.refresh()

    def counts(self) -> None:
        """Each count of a summary leads to exactly its outcomes, also where no carrier or country is recorded."""
        page = self.page
        for attempt, number in (("va_home", DECLINED), ("va_french", FRENCH), ("va_french_too", FRENCH)):
            body = {"flow": "login", "challenge": {"digits": "482913"}, "dial": {"to": number}}
            self.api("PUT", f"attempts/{attempt}", body)
            assert self.api("GET", f"attempts/{attempt}?wait=8", role="read")["terminal"]
        links = """return [...document.querySelectorAll(".causes a")].map((link) =>
            [link.hash.slice(2), Number(link.nextSibling.nextSibling.innerText)])"""
        for split in ("country", "carrier", "flow"):
            self.go(f"summary/by={split}")
            page.sees("call not placed", within=".splits")
            for address, count in page.run(links):
                self.go("nowhere")
                page.sees("Not found")
                self.go(address)
                page.sees("History", within="main p.muted")
                assert page.count("tbody tr") == count, (address, count, page.text("tbody"))
        # A node that has examined its share of a long feed responds with a short page.
        page.run("""const send = fetch;
            fetch = (url, options) => send(url.replace(/limit=\\d+/, "limit=1"), options);""")
        self.go("summary/by=country")
        page.type("//section[h2 = '+33']//a", "\n")
        page.sees("History: 2 outcomes", "Only country +33, before")
        assert page.text("tbody a").split() == ["va_french", "va_french_too"]
        page.look("outcomes-of-country")
        self.go("summary/by=carrier")
        page.type("//section[h2 = 'No carrier recorded']//a[. = 'cancelled']", "\n")
        page.sees("History", "Only without a carrier, before")
        page.type("//label[contains(., 'Flow')]/select", "login")
        page.driver.refresh()
        page.sees("History", "Only without a carrier, before", "va_4")
        assert "va_unknown" not in page.text() and "va_flying" not in page.text()

    def printing(self) -> None:
        page = self.page
        self.go("attempts/va_1")
        page.sees("has not been told", "Download evidence", "Erase attempt", "Select an event")
        assert "record as of" not in page.text()
        dark = [{"name": "prefers-color-scheme", "value": "dark"}]
        page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print", "features": dark})
        text = page.text("body")
        for part in ("Summary", "Search", "Sign out", "Download", "Erase", "Select an event", "has not been told"):
            assert part not in text, part
        for part in ("va_1", "record as of", "is disputed", "Verified at", "Right digits", "Times are in"):
            assert part in text, part
        ink = page.run("return getComputedStyle(document.body).color")
        assert max(map(int, re.findall(r"\d+", ink))) < 64, ink
        page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": ""})
        for width, height in ((8.27, 11.69), (8.5, 11)):
            pdf = page.driver.execute_cdp_cmd("Page.printToPDF", {"paperWidth": width, "paperHeight": height})
            assert len(re.findall(rb"/Type /Page\b", base64.b64decode(pdf["data"]))) == 1, (width, height)

    def long_timeline(self):
        self.open("va_long")
        for sequence in range(256):
            self.report("va_long", "ringing", call=f"CA{sequence % 8}", sequence=sequence)
        self.go("attempts/va_long")
        wait_until("all rows are drawn", lambda: self.page.count(".lane li") == 257)
        first = self.page.run("return performance.getEntriesByName('first draw')[0].duration")
        print(f"An attempt with 256 callbacks was drawn in {first:.0f} ms.")

    def paging(self):
        page = self.page
        for number in range(500):
            self.open(f"va_page_{number}", "frequent")
            self.report(f"va_page_{number}", "cancel")
        self.go("subjects/frequent")
        page.sees("va_page_499")
        page.press("Older")
        page.sees("va_page_449")
        self.go("outcomes")
        page.sees("Live: the newest 500")
        self.start_at("2020-01-01T00:00")
        page.sees("History: the first 500")
        page.press("Later outcomes")
        page.sees("va_page_499")
        # A cause leads to its attempts even behind a full page of others.
        self.open("va_rare", "", tries=1)
        self.report("va_rare", "digits", call="CA-rare", sequence=1, digits="000000")
        self.go("outcomes/" + urllib.parse.quote("since=2020-01-01T00:00:00.000Z&cause=wrong_code"))
        page.sees("va_2", "va_rare", within="tbody")
        # The node filters, so the 500 others are not downloaded.
        self.go("summary")
        page.sees("wrong code", within=".splits")
        self.forget_requests()
        page.type("//section[h2 = 'login']//a[. = 'wrong code']", "\n")
        page.sees("History", "va_rare")
        sizes = page.run("return performance.getEntriesByType('resource').map(entry => entry.decodedBodySize)")
        assert 0 < sum(sizes) < 10_000, sizes
        # So does a control, which finds what is older than the newest 500.
        page.press("Show all")
        page.sees("Live: the newest 500")
        page.type("//label[contains(., 'State')]/select", "verified")
        page.sees("va_otp", within="tbody")

    def refused_reload(self) -> None:
        page, path = self.page, self.cluster.directory / "node-1.json5"
        valid = path.read_text()
        page.press("Cluster")
        path.write_text(substitute(valid, {"allowed_targets:": "misspelt: 1, allowed_targets:"}))
        self.cluster.processes["node-1"].send_signal(signal.SIGHUP)
        page.sees("refused its last reload", "file is invalid", within=".finding.warn[data-severity=warning]")
        page.look("cluster-refused-reload")
        path.write_text(valid)
        self.cluster.processes["node-1"].send_signal(signal.SIGHUP)
        wait_until("the finding ends", lambda: "refused its last reload" not in page.text())

    def failures(self):
        page = self.page
        page.press("Cluster")
        page.sees("verdict webhook replay", "Commonest cause")
        wait_until("all nodes have reported", lambda: "unknown" not in page.text(".overview"))
        page.look("cluster")
        # The second transfer is asked of a follower.
        for target in (2, 3):
            if self.leader() != target:
                page.submit(f"//section[contains(h3, 'Node {target}')]/button", "")
                self.confirm()
            page.sees(f"★ {target}, leader")
        self.cluster.stop(3, signal.SIGKILL)
        page.sees("Node 3 in ap-south is down or cut off: its peer address ", "broken")
        page.sees(f"★ {wait_until('another node leads', lambda: self.leader() % 3)}, leader")
        page.look("cluster-degraded")
        # For the next step, which finds it open.
        self.api("PUT", "attempts/va_reopened", {"flow": "app"})
        self.cluster.stop(2, signal.SIGKILL)
        page.sees("This node has no majority", within=".finding.bad[data-severity=critical]")
        self.reopen_cluster()
        page.sees("This node has no majority", "Node 2 in eu-west is down or cut off", "Node 1 · us-east")
        page.sees("The last hour is unavailable", within=".hour")
        page.look("cluster-no-majority")
        self.go("attempts/va_1")
        page.sees("its own copy", "Verified at")
        self.cluster.stop(1, signal.SIGKILL)
        page.sees("This node does not respond", "Verified at")
        page.press("Sign out")
        page.sees("Sign in")
        assert page.run("return sessionStorage.length") == 0

    def restored(self) -> None:
        page = self.page
        for node in NODES:
            data = self.cluster.directory / f"node-{node}"
            shutil.copytree(data.rename(data.with_suffix(".old")), data)
        self.cluster.start(*NODES)
        page.submit("input[type=password]", self.tokens["read"])
        page.sees("Verified at")
        assert "restore" not in page.text()
        page.press("Cluster")
        page.sees("restored or recovered", "feed sequence", "were open then, and expired", within=".notice.note")
        page.look("cluster-restored")
        page.press("Outcomes")
        page.sees("va_reopened", "after restore", "result may be lost", within="tbody")
        page.look("outcomes-restored")
        self.expired_stands_out()
        page.press("va_reopened")
        page.sees("Keep any outcome that your backend already has", within=".notice")
        page.sees("after restore", within=".facts")
        page.sees("Expired (result may be lost)", within=".sentence")
        page.look("attempt-restored")

    def expired_stands_out(self) -> None:
        def hue(state: str) -> float:
            fill = self.page.run(f"return getComputedStyle(document.querySelector('.chart rect.{state}')).fill")
            return 360 * colorsys.rgb_to_hsv(*map(int, re.findall(r"\d+", fill)))[0]

        self.open("va_green", "")
        self.report("va_green", "digits", call="CA-green", sequence=1, digits="482913")
        self.page.sees("va_green", within="tbody")
        for theme in ("dark", "light"):
            features = [{"name": "prefers-color-scheme", "value": theme}]
            self.page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})
            assert 120 < abs(hue("expired") - hue("verified")) < 240, theme


def main():
    with local_cluster() as cluster, socket.socket() as closed, socket.create_server(("127.0.0.1", 0)) as silent:
        closed.bind(("127.0.0.1", 0))
        refusing = {"url": f"http://127.0.0.1:{closed.getsockname()[1]}/", "retry_schedule": []}
        hanging = {"url": f"http://127.0.0.1:{silent.getsockname()[1]}/", "timeout_seconds": 300}
        webhooks = {
            "crm": refusing,
            "ledger": refusing | {"flows": ["told"], "states": ["verified"], "retry_schedule": [3600]},
            "mailer": hanging | {"flows": ["told"], "states": ["cancelled"]},
            "siem": refusing | {"stream": "alerts"},
        }
        settings = {
            "webhooks": webhooks,
            "subjects": {"max_failures": 6},
            "placement": {"move_leader": False},
            # A busy browser must not cause elections.
            "timers": {"election_timeout_min_ms": 2000},
        }
        cluster.configure({"allowed_targets:": f"{json.dumps(settings)[1:-1]}, allowed_targets:"})
        pin = 'pin: {kind: "code", max_failures: 1, require_subject: true},'
        cluster.configure({"payment: {": f"{pin} payment: {{fraud_lock_seconds: 3600,"})
        cluster.configure({"app: {": f'help: {{kind: "code", agent_key: "*", agent_url: "{AGENT}"}}, app: {{'})
        cluster.configure({"otp: {": 'drawn: {kind: "approve", drawn_digits: 3, fraud_lock_seconds: 60}, otp: {'})
        cluster.configure({"pin: {": 'told: {kind: "confirm"}, pin: {'})
        cluster.configure({"allowed_prefixes: [": f'allowed_prefixes: ["{FRENCH[:8]}", '})
        clients = json.dumps({"team": {"tokens": [LIMITED_TOKEN], "scopes": ["read"], "flows": ["login"]}})
        cluster.secrets = substitute(cluster.secrets, {"digest_key:": f"clients: {clients}, digest_key:"})
        cluster.set_webhook_secrets({name: [new_webhook_secret()] for name in webhooks})
        with carriers(cluster), checker(cluster), chromium() as browser:
            cluster.start(*NODES)
            check = Check(cluster, browser)
            wait_until(
                "the webhooks are registered",
                lambda: all(each["registered"] for each in check.api("GET", "webhooks", role="read")["webhooks"]),
            )
            steps = ("sign_in", "idle", "timeline", "evidence", "hostile_subject", "outcomes", "late_fraud")
            steps += ("late_digits", "alerts", "webhooks", "other_kinds", "agent", "dials", "checks", "drawn_digits")
            steps += ("deliveries", "limited_reader", "summary", "last_hour", "counts", "printing", "long_timeline")
            steps += ("paging", "erasure", "refused_reload", "failures", "restored")
            for step in steps:
                getattr(check, step)()
                assert not (errors := browser.errors()), errors
                print("ok", step, flush=True)


main()
