"""The journeys of docs/build/backend.md and docs/connect/identity-providers.md, with a reader's programs."""

import contextlib
import hmac
import http.client
import json
import os
import re
import shlex
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import jwt
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from kit.signer import twilio_headers

from cluster import free_base_port, wait_until

VERDICT = os.environ["VERDICT_BINARY"]
PAYMENT = {"customer": "1001", "amount": "120 euros", "payee": "Müller & Söhne"}


class Trial:
    """A cluster from cluster/up, and the examples beside it."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.file = directory, str(directory / "cluster.json")
        self.base = free_base_port()
        self.backend = self.relay = self.base
        while len({self.base, self.backend, self.relay}) < 3:
            self.backend, self.relay = free_base_port(), free_base_port()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.environment |= {"BACKEND_TOKEN": "trial", "OKTA_HOOK_SECRET": "hook"}

    def run(self, *command: str, status: int = 0, stdin: str = "") -> str:
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, env=self.environment, timeout=90)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def script(self, name: str, *arguments: str, status: int = 0) -> str:
        return self.run(f"cluster/{name}", *arguments, "--data", str(self.directory), status=status)

    def start(self, name: str, port: int, *command: str) -> None:
        with (self.directory / f"{name}.log").open("wb") as log:
            self.processes[name] = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=log, stderr=log, bufsize=0, env=self.environment
            )
        wait_until(f"{name} listens", lambda: socket.create_connection(("127.0.0.1", port)).close() or True)

    def flask(self, name: str, example: str, port: int) -> None:
        app = f"cluster/examples/{example}.py"
        self.start(name, port, sys.executable, "-m", "flask", "--app", app, "run", "--port", str(port))

    def stop(self, name: str) -> None:
        self.processes[name].kill()
        self.processes.pop(name).wait()

    def phone(self, keys: str) -> None:
        if "phone" in self.processes:
            self.stop("phone")
        self.start("phone", self.base, VERDICT, "phone", "--keys", keys, "--cluster", self.file)

    def enter(self, keys: str) -> None:
        self.processes["phone"].stdin.write(f"{keys}\n".encode())

    def heard(self, text: str) -> str:
        log = self.directory / "phone.log"
        wait_until(f"the phone prints {text!r}", lambda: text in log.read_text())
        return log.read_text()

    def call_in(self, keys: str, url: str = "", status: int = 0) -> str:
        url = url or f"http://127.0.0.1:{self.backend}/ivr/welcome"
        return self.run(VERDICT, "phone", "--inbound", url, "--keys", keys, "--cluster", self.file, status=status)

    def attempt(self, attempt: str) -> Any:
        headers = {"Authorization": f"Bearer {self.environment['VERDICT_READ_TOKEN']}"}
        return json.loads(send(self.base + 3, "GET", f"/v1/attempts/{attempt}", "", headers)[1])

    def keyed_hash(self, text: str) -> str:
        return hmac.digest(self.environment["ATTEMPT_ID_KEY"].encode(), text.encode(), "sha256").hex()[:32]

    def attempt_of(self, payment: str) -> str:
        return f"pay-{payment}-{self.keyed_hash(payment)}"

    def payment(self, method: str, name: str, body: object = None) -> tuple[int, Any]:
        headers = {"Authorization": "Bearer trial"}
        status, text = send(self.backend, method, f"/payments/{name}", json.dumps(body) if body else "", headers)
        return status, json.loads(text)

    def twilio(self, target: str, **form: str) -> tuple[int, str]:
        headers = twilio_headers(self.environment["TWILIO_AUTH_TOKEN"], self.environment["BACKEND_URL"] + target, form)
        return send(self.backend, "POST", target, urlencode(form), headers)

    def rows(self, query: str) -> list[Any]:
        with contextlib.closing(sqlite3.connect(self.environment["BACKEND_DATABASE"], timeout=30)) as db, db:
            return db.execute(query).fetchall()


def send(port: int, method: str, target: str, body: str, headers: dict[str, str]) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
        connection.request(method, target, body or None, headers)
        response = connection.getresponse()
        return response.status, response.read().decode()


def start(trial: Trial) -> None:
    trial.script("up", "--base-port", str(trial.base), "--backend", str(trial.backend))
    assert "without a backend on port" in trial.script("up", "--backend", str(trial.relay), status=2)
    for line in trial.run("cluster/examples/local_env.py", str(trial.directory)).splitlines():
        name, value = shlex.split(line)[1].split("=", 1)
        trial.environment[name] = value
    checker = (sys.executable, "cluster/examples/checker.py")
    trial.run(*checker, "enrol", "1001", "--cluster", trial.file, stdin="4829\n")
    trial.start("checker", trial.base + 1000, *checker, "serve", "--cluster", trial.file)
    trial.flask("backend", "backend", trial.backend)
    trial.flask("relay", "okta_relay", trial.relay)


def kill_during_call(trial: Trial) -> None:
    """Kills node 1, which the backend prefers, while it waits for an inbound caller's PIN."""
    url = f"http://127.0.0.1:{trial.backend}/ivr/welcome"
    command = [VERDICT, "phone", "--inbound", url, "--cluster", trial.file]
    log = trial.directory / "inbound.log"
    with log.open("w") as output, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, bufsize=0) as phone:
        phone.stdin.write(b"1001#\n")
        wait_until("Verdict asks for the PIN", lambda: "enter your code" in log.read_text())
        trial.script("kill", "1")
        # A hold during the election drops the digits, and the caller enters them again.
        phone.stdin.write(b"4829#\n" * 5)
    assert "signed in as customer 1001" in log.read_text()


def payments(trial: Trial) -> None:
    # The backend's client is limited to its flows, and another team's outcome comes first.
    trial.run(VERDICT, "call", "--flow", "login", "--cluster", trial.file)
    headers = {"Authorization": f"Bearer {trial.environment['VERDICT_TOKEN']}"}
    page = json.loads(send(trial.base + 1, "GET", "/v1/feed", "", headers)[1])
    assert (page["items"], page["cursor"], page["flows"]) == ([], 0, ["pin", "transfer"]), page
    trial.phone("-")
    assert send(trial.backend, "PUT", "/payments/p1", json.dumps(PAYMENT), {})[0] == 403
    for bad in (["1001"], PAYMENT | {"customer": "9"}, *(PAYMENT | {"amount": bad} for bad in (120, "5k"))):
        assert trial.payment("PUT", "refused", bad)[0] == 400
    (code,) = {trial.payment("PUT", "p1", PAYMENT)[1]["code"] for _ in range(2)}
    trial.heard("You are paying 120 euros to Müller & Söhne.")
    trial.enter(code)
    assert "We will pay 120 euros." in trial.heard("the call has ended")
    wait_until("p1 is booked", lambda: trial.payment("GET", "p1")[1]["state"] == "verified")

    kill_during_call(trial)
    # The restarted backend prefers the dead node. Its twin shares the database, as a second worker would.
    trial.stop("backend")
    trial.flask("backend", "backend", trial.backend)
    trial.flask("twin", "backend", free_base_port())
    assert trial.payment("PUT", "p1", PAYMENT)[1]["state"] == "verified"
    assert trial.payment("PUT", "p1", PAYMENT | {"amount": "999 euros"})[0] == 409
    trial.enter(wait_until("p2 is opened", lambda: trial.payment("PUT", "p2", PAYMENT)[1].get("code")))
    assert trial.heard(f" {trial.attempt_of('p2')}\n").count("rings:") == 2
    assert len(trial.attempt(trial.attempt_of("p1"))["dials"]) == 1

    trial.phone("")
    trial.payment("PUT", "p3", PAYMENT)
    assert trial.payment("DELETE", "p3")[1]["state"] == "cancelled"
    assert trial.payment("DELETE", "p2")[1]["state"] == "verified"

    trial.phone("9#")
    trial.payment("PUT", "p4", PAYMENT | {"customer": "1002"})
    wait_until("p4 is fraud", lambda: trial.payment("GET", "p4")[1]["reason"] == "fraud")
    assert trial.payment("PUT", "p5", PAYMENT | {"customer": "1002"})[0] == 429
    assert trial.payment("GET", "p5")[1] == {"payment": "p5", "state": "refused", "reason": "subject-locked"}


def pins(trial: Trial) -> str:
    """Returns the ID of a verified call."""
    passed = trial.call_in("1001#,1111#,4829#")
    assert "not right" in passed and "signed in as customer 1001" in passed, passed
    # Silence at the greeting and at the PIN, the agent key, an unknown customer, and a locked one.
    for keys in ("", "1001#", "1001#,*#", "7#,4829#,4829#,4829#", "1002#"):
        heard = trial.call_in(keys)
        assert "An agent will help you" in heard and "signed in" not in heard, heard
    assert send(trial.backend, "POST", "/ivr/welcome", "", {"X-Twilio-Signature": "AAAA"})[0] == 403
    assert "responded with 403" in trial.call_in("", f"http://127.0.0.1:{trial.backend}/ivr/account", status=1)
    # The relay listens on loopback, but is no allowed target.
    assert "allowed_targets" in trial.call_in("", f"http://127.0.0.1:{trial.relay}/", status=2)
    return re.findall(r"--call (CA\w+)", passed)[0]


def spellings(trial: Trial) -> None:
    """Customer 1002 is locked. An unknown number has one subject too, or its locks would give it away."""
    assert "An agent will help you" in trial.twilio("/ivr/customer", CallSid="CAlocked", Digits="01002")[1]
    for digits, subject in (("001001", "1001"), ("008", "8"), ("00", "0")):
        assert "/v1/callbacks/twilio" in trial.twilio("/ivr/customer", CallSid=f"CA{digits}", Digits=digits)[1]
        assert trial.attempt("pin-" + trial.keyed_hash(f"CA{digits}"))["subject"] == subject


def local_key(trial: Trial) -> None:
    """Another terminal gets the same key, even after a token is replaced."""
    file = Path(trial.file)
    original = file.read_text()
    file.write_text(original.replace(trial.environment["VERDICT_OPEN_TOKEN"], "replaced"))
    exports = trial.run("cluster/examples/local_env.py", str(trial.directory))
    file.write_text(original)
    assert f"ATTEMPT_ID_KEY={trial.environment['ATTEMPT_ID_KEY']}\n" in exports


def pin_ids(trial: Trial, call: str) -> None:
    """An attempt's ID survives erasure, and a call's ID leads to the phone number."""
    before = trial.rows("SELECT id FROM attempts")
    assert call not in str(before), before
    assert trial.attempt(f"pin-{trial.keyed_hash(call)}")["state"] == "verified"
    assert "/v1/callbacks/twilio" in trial.twilio("/ivr/customer", CallSid=call, Digits="1001")[1]
    assert trial.rows("SELECT id FROM attempts") == before


def proofs(trial: Trial, pin_call: str) -> None:
    def proof(attempt: str, call: str) -> str:
        headers = {"Authorization": f"Bearer {trial.environment['VERDICT_OPEN_TOKEN']}"}
        poll = json.dumps({"event": "poll", "call": call})
        body = send(trial.base + 3, "POST", f"/v1/attempts/{attempt}/callbacks", poll, headers)[1]
        return json.loads(body)["next"]["proof"]

    def present(page: str, token: str, call: str) -> tuple[int, str]:
        return trial.twilio(f"/ivr/{page}?verdict_proof={token}", CallSid=call)

    pay_call = trial.attempt(trial.attempt_of("p2"))["dials"][0]["call"]
    pin = proof(f"pin-{trial.keyed_hash(pin_call)}", pin_call)
    pay = proof(trial.attempt_of("p2"), pay_call)
    for own, other, token, call in (("account", "approved", pin, pin_call), ("approved", "account", pay, pay_call)):
        first = present(own, token, call)
        assert first[0] == 200 and present(own, token, call) == first, first
        assert present(other, token, call)[0] == 403
        assert present(own, token, "CAother")[0] == 403

    # With this cluster's key, a proof can be wrong in one claim alone.
    seed = re.findall(r'signing_keys: \["(\w+)"', (trial.directory / "secrets.json5").read_text())[0]
    key = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(seed))
    claims, header = jwt.decode(pay, options={"verify_signature": False}), jwt.get_unverified_header(pay)
    assert present("approved", jwt.encode(claims, key, "EdDSA", header), pay_call)[0] == 200
    assert present("approved", jwt.encode(claims, Ed25519PrivateKey.generate(), "EdDSA", header), pay_call)[0] == 403
    changes = {"iss": "other", "aud": "other", "exp": 1, "state": "rejected", "binding": "00"}
    changes["attempt"] = trial.attempt_of("p1")
    for name, value in changes.items():
        assert present("approved", jwt.encode(claims | {name: value}, key, "EdDSA", header), pay_call)[0] == 403, name

    # A cluster that 0.10.0 has restored can prove an approval of a payment that the backend knows as rejected.
    for state, status in (("rejected", 403), ("verified", 200)):
        trial.rows(f"UPDATE attempts SET state = '{state}' WHERE id = '{trial.attempt_of('p2')}'")
        assert present("approved", pay, pay_call)[0] == status


def okta(trial: Trial) -> None:
    def hook(event: str | None, secret: str = "hook", **changes: str) -> tuple[int, str]:
        message = {"phoneNumber": "+12025550103", "otpCode": "075316", "deliveryChannel": "CALL", "locale": "EN-US"}
        data = {"userProfile": {"userId": "00u1"}, "messageProfile": message | changes}
        headers = {"Authorization": secret, "Content-Type": "application/json"}
        begun = time.monotonic()
        response = send(trial.relay, "POST", "/okta/telephony", json.dumps({"eventId": event, "data": data}), headers)
        assert time.monotonic() - begun < 3
        return response

    trial.phone("1")
    assert hook("e/1", secret="wrong")[0] == 401
    assert hook(None)[0] == 400
    assert "only voice" in hook("e/0", deliveryChannel="SMS")[1]
    assert "destination-not-allowed" in hook("e/0", phoneNumber="+447700900123")[1]
    first = wait_until("the relay accepts", lambda: "PENDING" in (response := hook("e/1"))[1] and response)
    assert wait_until("it accepts again", lambda: "PENDING" in (response := hook("e/1"))[1] and response) == first
    attempt = json.loads(first[1])["commands"][0]["value"][0]["transactionId"]
    assert attempt == "okta-" + trial.keyed_hash("e/1")
    heard = trial.heard("the call has ended")
    assert re.search(r"0\W+7\W+5\W+3\W+1\W+6", heard) and heard.count("rings:") == 1, heard
    assert len(trial.attempt(attempt)["dials"]) == 1
    trial.script("kill", "2")
    assert "unavailable" in hook("e/2")[1]


def effects(trial: Trial) -> None:
    wait_until("the alerts are consumed", lambda: len(trial.rows("SELECT * FROM reviews")) >= 2)
    fraud = trial.attempt_of("p4")
    assert sorted(trial.rows("SELECT * FROM reviews")) == [(fraud, "fraud_reported"), (fraud, "subject_locked")]
    paid, late = trial.attempt_of("p1"), json.dumps({"event": "outcome", "outcome": "rejected"})
    headers = {"Authorization": f"Bearer {json.loads(Path(trial.file).read_text())['tokens']['ingest']}"}
    assert send(trial.base + 3, "POST", f"/v1/attempts/{paid}/callbacks", late, headers)[0] == 200
    wait_until("the dispute is consumed", lambda: (paid, "claimed_rejected") in trial.rows("SELECT * FROM reviews"))
    assert trial.rows("SELECT attempt FROM ledger") == [(trial.attempt_of("p1"),), (trial.attempt_of("p2"),)]


@contextlib.contextmanager
def new_trial() -> Iterator[Trial]:
    with tempfile.TemporaryDirectory(prefix="verdict-interop-") as temporary:
        trial = Trial(Path(temporary))
        try:
            yield trial
        except BaseException:
            for path in sorted(trial.directory.glob("*.log")):
                print(f"== {path.name}", *path.read_text().splitlines()[-15:], sep="\n", flush=True)
            raise
        finally:
            for running in list(trial.processes):
                trial.stop(running)
            subprocess.run(["cluster/down", "--data", temporary], check=False)


if __name__ == "__main__":
    with new_trial() as trial:
        start(trial)
        payments(trial)
        verified_call = pins(trial)
        spellings(trial)
        local_key(trial)
        pin_ids(trial, verified_call)
        proofs(trial, verified_call)
        effects(trial)
        okta(trial)
