"""Runs the example backend against a stand-in node, for faults that a real cluster does not produce on demand."""

import importlib
import json
import os
import subprocess
import sys
import tempfile
import time
from typing import Any
from unittest import TestCase, mock
from urllib.parse import parse_qs, urlsplit

from kit.server import Handler, Server

from cluster import wait_until

VARIABLES = {"amount": "120 euros", "payee": "Acme"}
BAD_PAGE = b"<p>Ung\xfcltig</p>"
streams: dict[str, list[dict[str, Any]]] = {"/v1/feed": [], "/v1/alerts": [], "/v1/disputes": []}
documents: dict[str, object] = {}
# The statuses and bodies with which the next requests to a path are answered.
faults: dict[str, list[tuple[int, bytes]]] = {}


class Node(Handler):
    def do_GET(self) -> None:
        self.body()
        url = urlsplit(self.path)
        document = {"challenge": {"digits": "482913"}} if self.command == "PUT" else documents.get(url.path, {})
        if url.path in streams:
            time.sleep(0.02)
            items = [item | {"sequence": number} for number, item in enumerate(streams[url.path])]
            document = {"origin": "o", "items": items[int(parse_qs(url.query).get("after", ["-1"])[0]) + 1 :]}
        status, body = faults[url.path].pop(0) if faults.get(url.path) else (200, json.dumps(document).encode())
        self.respond(status, body)

    do_PUT = do_POST = do_GET


def rows(query: str) -> list[tuple[Any, ...]]:
    with backend.transaction() as db:
        return [tuple(row) for row in db.execute(query)]


def request(method: str, name: str) -> Any:
    body, headers = VARIABLES | {"customer": "1001"}, {"Authorization": "Bearer trial"}
    return backend.app.test_client().open(f"/payments/{name}", method=method, json=body, headers=headers).json


def put(name: str, *statuses: int) -> str:
    faults[f"/v1/attempts/{backend.payment_attempt(name)}"] = [(status, b"{}") for status in statuses]
    request("PUT", name)
    return request("GET", name)["state"]


def consumed() -> None:
    ends = {(path[4:], len(items) - 1) for path, items in streams.items() if items}
    wait_until("the streams are consumed", lambda: set(rows("SELECT stream, sequence FROM cursors")) == ends)


def verify(name: str, **changes: object) -> str:
    attempt = {"flow": "transfer", "subject": "1001", "variables": VARIABLES} | changes
    documents[f"/v1/attempts/{backend.payment_attempt(name)}"] = attempt
    streams["/v1/feed"].append({"attempt": backend.payment_attempt(name), "flow": attempt["flow"], "state": "verified"})
    consumed()
    return request("GET", name)["state"]


def start(program: str, **changes: str | None) -> subprocess.CompletedProcess[str]:
    settings = {name: value for name, value in (os.environ | changes).items() if value is not None}
    return subprocess.run([sys.executable, "-m", program], env=settings, capture_output=True, text=True, check=False)


def empty_secrets() -> None:
    cases = [("backend", name) for name in ("BACKEND_TOKEN", "TWILIO_AUTH_TOKEN", "ATTEMPT_ID_KEY")]
    for program, name in (*cases, ("okta_relay", "OKTA_HOOK_SECRET"), ("okta_relay", "ATTEMPT_ID_KEY")):
        done = start(program, **{name: ""})
        assert done.returncode == 1 and "must not be empty" in done.stderr, done


def replaced_token() -> None:
    database = f"{directory}/replaced"
    for token, key, status in (("old", None, 0), ("new", None, 1), ("old", "other", 1), ("new", "old", 0)):
        done = start("backend", BACKEND_DATABASE=database, BACKEND_TOKEN=token, ATTEMPT_ID_KEY=key)
        assert done.returncode == status and ("former BACKEND_TOKEN" in done.stderr) == bool(status), done


def borrowed_key() -> None:
    done = start("okta_relay", ATTEMPT_ID_KEY=None)
    assert done.returncode == 0 and "ATTEMPT_ID_KEY is not set" in done.stderr, done


def older_database() -> None:
    """It has no fingerprint, and its first start is already under another key."""
    assert put("paid") == "open" and verify("paid") == "verified"
    before = rows("SELECT * FROM attempts")
    rows("DROP TABLE IF EXISTS id_key")
    assert start("backend", ATTEMPT_ID_KEY="other").returncode == 0
    with mock.patch.object(backend, "ID_KEY", "other"):
        assert put("paid") == "verified" and rows("SELECT * FROM attempts") == before
        assert put("paid-1") == "open" and verify("paid-1") == "verified"
        assert put("pai") == put("paid-") == "open"


def refusals() -> None:
    assert [put("live"), put("live", 401), put("live", 408), put("live", 409)] == ["open"] * 4
    assert put("slow", 408) == put("unclear", 503, 401) == "open"
    assert [put("locked", 429), put("locked", 429), put("locked")] == ["refused", "refused", "open"]
    assert put("dropped", 429) == "refused"
    documents[f"/v1/attempts/{backend.payment_attempt('dropped')}/callbacks"] = {"state": "cancelled"}
    assert request("DELETE", "dropped")["state"] == put("dropped") == "cancelled"


def older_ids() -> None:
    rows("INSERT INTO attempts VALUES ('pay-old', '1001', '{}', 'verified', NULL)")
    assert request("GET", "old")["state"] == "verified" and backend.payment_attempt("new") != "pay-new"


def bookings() -> None:
    assert verify("live") == "verified"
    for name, value in {"flow": "login", "subject": "1002", "variables": VARIABLES | {"amount": "1 euro"}}.items():
        put(name)
        assert verify(name, **{name: value}) == "mismatched"
    put("cancelled")
    documents[f"/v1/attempts/{backend.payment_attempt('cancelled')}/callbacks"] = {"state": "cancelled"}
    request("DELETE", "cancelled")
    assert verify("cancelled") == "cancelled"
    live = backend.payment_attempt("live")
    streams["/v1/alerts"].append({"attempt": live, "type": "fraud_reported"})
    consumed()
    rows("DELETE FROM cursors")
    consumed()
    assert rows("SELECT attempt FROM ledger") == [(live,)] and len(rows("SELECT * FROM reviews")) == 5


def second_outcomes() -> None:
    for name, changes in {"live": {"after_restore": True}, "flow": {}, "cancelled": {"state": "expired"}}.items():
        streams["/v1/feed"].append({"attempt": backend.payment_attempt(name), "state": "verified"} | changes)
    consumed()
    assert rows("SELECT attempt FROM reviews WHERE type = 'conflict'") == [(backend.payment_attempt("cancelled"),)]
    documents[f"/v1/attempts/{backend.payment_attempt('live')}/callbacks"] = {"state": "cancelled"}
    assert request("DELETE", "live")["state"] == "verified"


def error_pages() -> None:
    faults["/page"] = [(403, BAD_PAGE)]
    assert backend.verdict.send("GET", "/page") == {}
    faults["/v1/feed"] = [(403, BAD_PAGE), (200, b"[]")]
    wait_until("the pages are served", lambda: not faults["/v1/feed"])
    assert verify("slow") == "verified"


def removed_key() -> None:
    key = {"kty": "OKP", "crv": "Ed25519", "x": "A" * 43}
    documents["/.well-known/jwks.json"] = {"keys": [key | {"kid": "old"}]}
    backend.public_key("old")
    documents["/.well-known/jwks.json"] = {"keys": [key | {"kid": "new"}]}
    with mock.patch("time.monotonic", return_value=time.monotonic() + 61), TestCase().assertRaises(KeyError):
        backend.public_key("old")


with tempfile.TemporaryDirectory(prefix="verdict-interop-", ignore_cleanup_errors=True) as directory:
    origin = Server(Node).origin
    os.environ.update(VERDICT_NODES=origin, BACKEND_URL=origin, BACKEND_DATABASE=f"{directory}/db", no_proxy="*")
    settings = "VERDICT_CLUSTER VERDICT_OPEN_TOKEN VERDICT_READ_TOKEN TWILIO_AUTH_TOKEN BACKEND_TOKEN"
    os.environ.update(dict.fromkeys(settings.split(), "trial"), OKTA_HOOK_SECRET="hook", ATTEMPT_ID_KEY="key")
    backend = importlib.import_module("backend")
    for case in (empty_secrets, refusals, older_ids, bookings, second_outcomes, error_pages, removed_key):
        case()
    for case in (replaced_token, borrowed_key, older_database):
        case()
