"""An example bank: it approves payments by a dialled call, and lets inbound callers in by their PIN.

docs/build/backend.md runs it and explains each part. The PINs are in checker.py, which only Verdict talks to.
"""

import base64
import contextlib
import hashlib
import hmac
import json
import os
import re
import sqlite3
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any
from xml.sax.saxutils import escape

import jwt
from flask import Flask, Response, abort, request
from flask.typing import ResponseReturnValue
from verdict_client import Refused, Unavailable, Verdict, attempt_id

NODES = os.environ["VERDICT_NODES"].split()
CLUSTER = os.environ["VERDICT_CLUSTER"]
TWILIO_TOKEN = os.environ["TWILIO_AUTH_TOKEN"]
# The origin at which Twilio reaches this program, without a final slash.
ORIGIN = os.environ["BACKEND_URL"]
API_TOKEN = os.environ["BACKEND_TOKEN"]
DATABASE = os.environ["BACKEND_DATABASE"]
ID_KEY = os.environ.get("ATTEMPT_ID_KEY", API_TOKEN)
if not (TWILIO_TOKEN.strip() and API_TOKEN.strip() and ID_KEY.strip()):
    sys.exit("TWILIO_AUTH_TOKEN, BACKEND_TOKEN and ATTEMPT_ID_KEY must not be empty.")
# The number to call comes from your records, never from the request that it is to approve.
PHONES = {"1001": "+12025550101", "1002": "+12025550102"}
SCHEMA = """
CREATE TABLE IF NOT EXISTS attempts (id TEXT PRIMARY KEY, subject TEXT, variables TEXT, state TEXT, reason TEXT);
CREATE TABLE IF NOT EXISTS ledger (attempt TEXT PRIMARY KEY, customer TEXT, details TEXT);
CREATE TABLE IF NOT EXISTS reviews (attempt TEXT, type TEXT, PRIMARY KEY (attempt, type));
CREATE TABLE IF NOT EXISTS cursors (stream TEXT PRIMARY KEY, origin TEXT, sequence INTEGER);
CREATE TABLE IF NOT EXISTS id_key (fingerprint TEXT);
"""

app = Flask(__name__)
app.config["MAX_CONTENT_LENGTH"] = 65536
# One client with the scopes open, dial and read is enough, limited to the flows transfer and pin.
# Or set two tokens: VERDICT_OPEN_TOKEN with the scopes open and dial, and VERDICT_READ_TOKEN with read.
OWN_TOKEN = os.environ.get("VERDICT_TOKEN")
verdict = Verdict(NODES, OWN_TOKEN or os.environ["VERDICT_OPEN_TOKEN"])


@contextlib.contextmanager
def transaction() -> Iterator[sqlite3.Connection]:
    """Each use has its own connection, because Flask serves requests on several threads."""
    with contextlib.closing(sqlite3.connect(DATABASE, timeout=30)) as db, db:
        db.row_factory = sqlite3.Row
        db.execute("BEGIN IMMEDIATE")
        yield db


def find(attempt: str) -> Any:
    with transaction() as db:
        return db.execute("SELECT * FROM attempts WHERE id = ?", (attempt,)).fetchone()


# To replace a lost or leaked key, stop every worker, run `DELETE FROM id_key`, and start them with the new key.
# Stored payments keep their attempts.
def check_id_key() -> None:
    """Binds the database to its first key. Workers with different keys would give one request two attempts."""
    fingerprint = attempt_id("key", ID_KEY, "the key's fingerprint")
    with transaction() as db:
        db.execute("INSERT INTO id_key SELECT ? WHERE NOT EXISTS (SELECT * FROM id_key)", (fingerprint,))
        if db.execute("SELECT fingerprint FROM id_key").fetchone()[0] != fingerprint:
            sys.exit(
                f"{DATABASE} was used with another ATTEMPT_ID_KEY, so a payment could be booked twice. "
                "Set ATTEMPT_ID_KEY to its former value, or to the former BACKEND_TOKEN if it was not set."
            )
    if ID_KEY == API_TOKEN:
        app.logger.warning("BACKEND_TOKEN doubles as ATTEMPT_ID_KEY. Set the key to that value, and replace the token.")


def payment_attempt(payment: str) -> str:
    """The keyed hash keeps others from guessing the ID. A stored payment keeps its ID, from an earlier key or none."""
    plain = f"pay-{payment}"
    keyed = attempt_id(plain, ID_KEY, payment)
    # The range lets SQLite use its index.
    select = "SELECT id FROM attempts WHERE id BETWEEN ? AND ? AND length(id) = ?"
    with transaction() as db:
        under_any_key = db.execute(select, (f"{plain}-0", f"{plain}-g", len(keyed))).fetchone()
    stored = find(plain) or find(keyed) or under_any_key
    return stored["id"] if stored else keyed


def open_attempt(attempt: str, subject: str, variables: dict[str, str], **members: object) -> Any:
    """Returns Verdict's response, or None if the request has its outcome.

    Stores the request first, because its outcome can arrive before the response to the open.
    """
    wanted = (subject, json.dumps(variables, sort_keys=True))
    with transaction() as db:
        # A refused request opened nothing, so its repeat starts afresh.
        forget = "DELETE FROM attempts WHERE id = ? AND subject = ? AND variables = ? AND state = 'refused'"
        db.execute(forget, (attempt, *wanted))
        insert = "INSERT OR IGNORE INTO attempts VALUES (?, ?, ?, 'open', NULL)"
        is_first = db.execute(insert, (attempt, *wanted)).rowcount == 1
    stored = find(attempt)
    if (stored["subject"], stored["variables"]) != wanted:
        raise Refused(409, {"type": "opened-differently", "detail": "this ID was used for another request"})
    # Verdict forgets an ID in the end, and would then take a repeat for a new attempt.
    if stored["state"] not in ("open", "refused"):
        return None
    body = {"subject": subject, "variables": variables, "proof": True, **members}
    update = "UPDATE attempts SET state = ?, reason = ? WHERE id = ? AND state IN ('open', 'refused')"
    try:
        opened = verdict.send("PUT", f"/v1/attempts/{attempt}", body)
    except Refused as refusal:
        # Otherwise an earlier request or try may have opened the attempt, and its call is live.
        if is_first and not refusal.may_have_applied:
            with transaction() as db:
                db.execute(update, ("refused", refusal.name, attempt))
        raise
    with transaction() as db:
        db.execute(update, ("open", None, attempt))
    return opened


@app.before_request
def authenticate() -> None:
    """Twilio signs its requests to /ivr/. Everything else needs the bank's own token."""
    if request.path.startswith("/ivr/"):
        # Behind a proxy, request.url is not the URL that Twilio signed.
        url = ORIGIN + (request.full_path if request.query_string else request.path)
        signed = url + "".join(name + value for name, value in sorted(set(request.form.items(multi=True))))
        expected = base64.b64encode(hmac.digest(TWILIO_TOKEN.encode(), signed.encode(), "sha1"))
        given = request.headers.get("X-Twilio-Signature", "")
    else:
        expected, given = f"Bearer {API_TOKEN}".encode(), request.headers.get("Authorization", "")
    if not hmac.compare_digest(expected, given.encode()):
        abort(403)


# A payment, approved on a dialled call with the code from the screen


@app.put("/payments/<payment>")
def start_payment(payment: str) -> ResponseReturnValue:
    """The attempt's ID comes from the payment's, so a repeated request never rings twice."""
    body = request.get_json(force=True)
    fields = [body.get(name) if isinstance(body, dict) else None for name in ("customer", "amount", "payee")]
    customer, amount, payee = (field if isinstance(field, str) else "" for field in fields)
    if not (re.fullmatch(r"[A-Za-z0-9_-]{1,64}", payment) and customer in PHONES and amount and payee):
        return {"error": "expected an ID of letters and digits, and the strings customer, amount and payee"}, 400
    try:
        opened = open_attempt(
            payment_attempt(payment),
            customer,
            {"amount": amount, "payee": payee},
            flow="transfer",
            challenge={"generate": True},
            dial={"to": PHONES[customer]},
            targets={"verified": f"{ORIGIN}/ivr/approved"},
        )
    except Refused as refusal:
        return {"error": str(refusal)}, refusal.status if refusal.status in (400, 409, 429) else 502
    except Unavailable:
        return {"error": "Verdict is unavailable; repeat this request"}, 503
    # The payer's screen shows the code. A repeated open returns it again, so it need not be stored.
    return read_payment(payment) | ({"code": opened["challenge"]["digits"]} if opened else {})


@app.get("/payments/<payment>")
def read_payment(payment: str) -> dict[str, Any]:
    row = find(payment_attempt(payment)) or abort(404)
    return {"payment": payment, "state": row["state"], "reason": row["reason"]}


@app.delete("/payments/<payment>")
def cancel_payment(payment: str) -> ResponseReturnValue:
    """The customer may have been faster, so the response has the outcome that holds."""
    row = find(payment_attempt(payment)) or abort(404)
    # After a restore, Verdict may not know that a payment was made.
    if row["state"] not in ("open", "refused"):
        return {"payment": payment, "state": row["state"]}
    opening = {"flow": "transfer", "subject": row["subject"], "variables": json.loads(row["variables"])}
    try:
        result = verdict.cancel(row["id"], opening | {"challenge": {"generate": True}})
    except Refused as refusal:
        return {"error": str(refusal)}, 409
    except Unavailable:
        return {"error": "Verdict is unavailable; repeat this request"}, 503
    if result["state"] == "cancelled":
        # A restore could undo the cancellation before the feed reports it.
        update = "UPDATE attempts SET state = 'cancelled', reason = NULL WHERE id = ? AND state IN ('open', 'refused')"
        with transaction() as db:
            db.execute(update, (row["id"],))
    return {"payment": payment, "state": result["state"]}


@app.post("/ivr/approved")
def approved() -> Response:
    """Only speaks. The feed books the payment, because the caller may hang up before this request."""
    amount = json.loads(check_proof("transfer")["variables"])["amount"]
    return twiml(f"<Say>Thank you. We will pay {escape(amount)}.</Say>")


# An inbound call, let in by a PIN


def twiml(verbs: str) -> Response:
    return Response(f'<?xml version="1.0" encoding="UTF-8"?><Response>{verbs}</Response>', mimetype="text/xml")


@app.post("/ivr/welcome")
def welcome() -> Response:
    prompt = "<Say>Welcome to Example Bank. Enter your customer number, then press pound.</Say>"
    return twiml(f'<Gather action="/ivr/customer">{prompt}</Gather><Redirect>/ivr/agent</Redirect>')


def customer_id(digits: str) -> str:
    """Returns the record's own ID. Verdict locks each spelling of a subject apart, so 01001 would get new guesses.

    Accept every spelling that your checker does. An unknown number has one spelling too, so that it locks alike.
    """
    records = {int(customer): customer for customer in PHONES}
    return records.get(int(digits), str(int(digits)))


@app.post("/ivr/customer")
def identify() -> Response:
    """Asks for the PIN of an unknown customer too, so that a caller cannot find out who has an account."""
    call, digits = request.form["CallSid"], request.form.get("Digits", "")
    if not re.fullmatch(r"[0-9]{1,12}", digits):
        return agent()
    customer = customer_id(digits)
    targets = {"verified": f"{ORIGIN}/ivr/account", "rejected": f"{ORIGIN}/ivr/agent"}
    try:
        # The attempt's ID comes from the call's, so Twilio's retry opens no second one.
        open_attempt(attempt_id("pin", ID_KEY, call), customer, {}, flow="pin", call=call, targets=targets)
    except (Refused, Unavailable) as error:
        app.logger.warning("no PIN check for %s: %s", call, error)
        return agent()
    return twiml(f"<Redirect>{verdict.node}/v1/callbacks/twilio</Redirect>")


@app.post("/ivr/account")
def account() -> Response:
    return twiml(f"<Say>You are signed in as customer {check_proof('pin')['subject']}.</Say>")


@app.post("/ivr/agent")
def agent() -> Response:
    """The caller is not verified. A real bank would add <Enqueue> or <Dial>."""
    return twiml("<Say>An agent will help you.</Say>")


# The proof at a target

public_keys: dict[str, tuple[jwt.PyJWK, float]] = {}


def public_key(key_id: str) -> jwt.PyJWK:
    """Keeps a key for a minute, so that one which was removed from the cluster stops being trusted."""
    if key_id not in public_keys or public_keys[key_id][1] < time.monotonic():
        keys = jwt.PyJWKSet.from_dict(verdict.send("GET", "/.well-known/jwks.json"))
        public_keys[key_id] = (keys[key_id], time.monotonic() + 60)
    return public_keys[key_id][0]


def check_proof(flow: str) -> Any:
    """Returns the stored request that this call has passed. It changes nothing, so a retry gets the same result."""
    proof = request.args.get("verdict_proof", "")
    try:
        key = public_key(jwt.get_unverified_header(proof)["kid"]).key
        required = ["exp", "attempt", "state", "flow", "call", "binding"]
        claims = jwt.decode(proof, key, ["EdDSA"], {"require": required}, issuer=CLUSTER, audience=ORIGIN, leeway=5)
    except (jwt.PyJWTError, KeyError):
        abort(403)
    except Unavailable:
        abort(503)
    row = find(claims["attempt"]) or abort(403)
    variables = sorted(json.loads(row["variables"]).items())
    parts = [part.encode() for part in (row["id"], row["subject"], *(text for pair in variables for text in pair))]
    binding = hashlib.sha256(b"".join(b"%d:%s," % (len(part), part) for part in parts)).hexdigest()
    expected = {"state": "verified", "flow": flow, "call": request.form["CallSid"], "binding": binding}
    if any(claims[name] != value for name, value in expected.items()):
        abort(403)
    # A restored cluster may have lost a rejected attempt, and a repeated open can then verify it.
    if row["state"] not in ("open", "verified"):
        abort(403)
    return row


# Outcomes, alerts and disputes, each exactly once


def add_details(reader: Verdict, item: dict[str, Any]) -> None:
    """The feed has no subject or variables, so they are read from the attempt."""
    if item.get("state") == "verified" and (row := find(item["attempt"])) and row["state"] == "open":
        details = reader.send("GET", f"/v1/attempts/{row['id']}")
        item.update(subject=details.get("subject"), variables=details.get("variables", {}))


def record_outcome(db: sqlite3.Connection, item: dict[str, Any]) -> None:
    """A request keeps its first outcome, so neither reading the feed again nor a restore pays twice."""
    attempt = item["attempt"]
    # The payer may have approved in the lost history, so this must not look like a failure to retry.
    state = "in_doubt" if item.get("cause") == "restored" else item["state"]
    row = db.execute("SELECT * FROM attempts WHERE id = ? AND state != 'refused'", (attempt,)).fetchone()
    if not row:
        return
    if row["state"] != "open":
        is_conflict = row["state"] not in (state, item["state"], "mismatched")
        if is_conflict and record_alert(db, {"attempt": attempt, "type": "conflict"}):
            app.logger.error("conflict: %s stays %s, but Verdict now says %s", attempt, row["state"], item["state"])
        return
    # An approval still counts, but an earlier outcome may have been lost unread, even a fraud report.
    if item.get("after_restore"):
        record_alert(db, {"attempt": attempt, "type": "after_restore"})
    flow = "transfer" if attempt.startswith("pay-") else "pin"
    wanted = {"flow": flow, "subject": row["subject"], "variables": json.loads(row["variables"])}
    # Another client may have opened this ID for something else.
    if state == "verified" and any(item.get(name) != value for name, value in wanted.items()):
        state = "mismatched"
        record_alert(db, {"attempt": attempt, "type": state})
    db.execute("UPDATE attempts SET state = ?, reason = ? WHERE id = ?", (state, item.get("reason"), attempt))
    if (flow, state) == ("transfer", "verified"):
        db.execute("INSERT INTO ledger VALUES (?, ?, ?)", (attempt, row["subject"], row["variables"]))


def record_alert(db: sqlite3.Connection, item: dict[str, Any]) -> bool:
    """Returns whether it is new. A fraud report can come after the approval, so only the alerts have them all."""
    return db.execute("INSERT OR IGNORE INTO reviews VALUES (:attempt, :type)", item).rowcount == 1


def record_dispute(db: sqlite3.Connection, item: dict[str, Any]) -> None:
    """A late callback has claimed another outcome. The first one stands, and a person should look at it."""
    record_alert(db, {"attempt": item["attempt"], "type": f"claimed_{item['claimed']}"})


def next_page(reader: Verdict, stream: str, cursor: sqlite3.Row | None) -> Any:
    """A restored cluster reuses sequence numbers under a new origin, so its stream is read from the start."""
    after = f"&origin={cursor['origin']}&after={cursor['sequence']}" if cursor else ""
    try:
        return reader.send("GET", f"/v1/{stream}?wait=5{after}", within=30, per_try=8)
    except Refused as refusal:
        if refusal.name == "upgrade-not-finished":  # The stream begins with `verdict upgrade finish`.
            time.sleep(5)
            return {"items": []}
        if refusal.field != "origin":
            raise
    page = next_page(reader, stream, None)
    if "cursor" in page:
        app.logger.warning("reading %s again, from the new origin %s", stream, page["origin"])
    return page


def consume(stream: str, record: Callable[[sqlite3.Connection, dict[str, Any]], object]) -> None:
    reader = Verdict(NODES, OWN_TOKEN or os.environ["VERDICT_READ_TOKEN"])
    select = "SELECT origin, sequence FROM cursors WHERE stream = ?"
    while True:
        try:
            with transaction() as db:
                cursor = db.execute(select, (stream,)).fetchone()
            page = next_page(reader, stream, cursor)
            for item in page["items"]:
                add_details(reader, item)
            # The effects and the cursor are committed together, so a crash repeats both or neither.
            with transaction() as db:
                if db.execute(select, (stream,)).fetchone() != cursor:
                    continue  # Another process of this backend was faster.
                for item in page["items"]:
                    record(db, item)
                # The cursor also passes the items of other teams' flows, which this client does not get.
                last = page.get("cursor", page["items"][-1]["sequence"] if page["items"] else None)
                if last is not None:
                    db.execute("REPLACE INTO cursors VALUES (?, ?, ?)", (stream, page["origin"], last))
            if not page["items"]:
                # A node that is cut off from the others has nothing new either.
                reader.node = reader.after(reader.node)
        except Exception as error:  # Nothing would restart this thread.
            # Alert on this line: with a forgotten cursor, it repeats until you reconcile.
            # `DELETE FROM cursors` reads on. Payments whose outcomes were deleted stay open for a person to settle.
            app.logger.error("cannot consume %s: %r", stream, error)
            reader.node = reader.after(reader.node)
            time.sleep(1)


with transaction() as setup:
    setup.executescript(SCHEMA)
check_id_key()
threading.Thread(target=consume, args=("feed", record_outcome), daemon=True).start()
threading.Thread(target=consume, args=("alerts", record_alert), daemon=True).start()
threading.Thread(target=consume, args=("disputes", record_dispute), daemon=True).start()
