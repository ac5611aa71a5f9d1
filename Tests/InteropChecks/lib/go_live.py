"""What docs/operate/go-live.md leaves to its reader: the edits, a carrier with a phone, and a receiver.

Usage: go_live.py edit PAGE NODE-DIRECTORY
       go_live.py serve CERTIFICATE WEBHOOK_SECRET
"""

import base64
import contextlib
import json
import re
import sys
import threading
import urllib.parse
import urllib.request
from pathlib import Path
from xml.etree import ElementTree

from kit.carrier import Carrier, Dial, Response, place
from kit.server import Handler, Server, server_tls
from kit.signer import twilio_headers
from standardwebhooks import Webhook

from cluster import substitute, wait_until

CARRIER = ("127.0.0.1", 9000)
RECEIVER = ("10.0.9.1", 443)
ACCOUNT = {
    "ACCOUNT_SID": "AC" + "1" * 32,
    "API_KEY_SID": "SK" + "2" * 32,
    "API_KEY_SECRET": "3" * 32,
    "AUTH_TOKEN": "4" * 32,
    "SUPPORT_TOKEN": "5" * 64,
    "BACKEND_TOKEN": "6" * 64,
}
# The only difference from the page: no request may go to the vendor.
LOCAL_API = {'provider: "twilio",': f'provider: "twilio", api: "http://{CARRIER[0]}:{CARRIER[1]}",'}


def settings(text: str) -> list[str]:
    """The lines without comments and random secrets."""
    masked = re.sub(r"whsec_[^\"]+", "whsec_…", re.sub(r"[0-9a-f]{48,}", "…", text))
    lines = (re.sub(r"(^|\s)// .*", "", line).rstrip() for line in masked.splitlines())
    return [line for line in lines if line]


def add_new_lines(text: str, finished: str) -> str:
    """Puts each run of marked lines behind the line that precedes it on the page."""
    for before, added in re.findall(r"(?m)^(.*)(?<!// new)\n((?:.*// new\n)+)", finished):
        text = substitute(text, {f"\n{before}\n": f"\n{before}\n{added}"})
    return text


def edit(page: str, directory: str) -> None:
    secrets, configuration = re.findall(r"```json5\n(.*?)```", Path(page).read_text(), re.DOTALL)
    for name, finished, own in (("secrets", secrets, ACCOUNT), ("verdict", configuration, LOCAL_API)):
        path = Path(directory, f"{name}.json5")
        text = re.sub(r"(?s)(?<=  flows: \{\n).*(?=    transfer: )", "", path.read_text())
        text = add_new_lines(text, finished)
        assert settings(text) == settings(finished), f"the page differs from {path}:\n{text}"
        path.write_text(substitute(text, own))


def post(url: str, fields: dict[str, str]) -> bytes:
    headers = twilio_headers(ACCOUNT["AUTH_TOKEN"], url, fields)
    request = urllib.request.Request(url, urllib.parse.urlencode(fields).encode(), headers)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
        return response.read()


def keys(payment: str) -> str:
    if not payment:
        return "1"
    screen = Path(f"{payment}.opened")
    wait_until("the code is on the screen", screen.exists)
    return json.loads(screen.read_text())["challenge"]["digits"]


def answer(dial: Dial) -> None:
    """Plays the call as Twilio would, for a person who enters what is asked."""
    base = {"AccountSid": ACCOUNT["ACCOUNT_SID"], "CallSid": dial.call, "From": dial.form["From"], "To": dial.to}
    url: str | None = dial.form["Url"]
    payment = "".join(re.findall(r"pay_\d", dial.form["Url"])[:1])
    entry: dict[str, str] = {}
    print("called back at", url, flush=True)
    while url:
        fields = base | {"CallStatus": "in-progress"} | entry
        try:
            body = post(url, fields)
        except OSError:
            print(payment, "fell back", flush=True)
            fields |= {"ErrorCode": "11205", "ErrorUrl": url}
            url = dial.form["FallbackUrl"].partition("#")[0]
            body = post(url, fields)
        document = ElementTree.fromstring(body)
        print(payment, "heard", *(say.text for say in document.iter("Say")), flush=True)
        verb = next((verb for verb in document if verb.tag in ("Gather", "Redirect")), None)
        entry = {"Digits": keys(payment)} if verb is not None and verb.tag == "Gather" else {}
        url = None if verb is None else urllib.parse.urljoin(url, verb.get("action") or verb.text)
    # Twilio does not repeat a status callback to a host that is down.
    with contextlib.suppress(OSError):
        post(dial.form["StatusCallback"], base | {"CallStatus": "completed"})


def authenticate(dial: Dial) -> Response:
    key = base64.b64encode(f"{ACCOUNT['API_KEY_SID']}:{ACCOUNT['API_KEY_SECRET']}".encode()).decode()
    assert dial.headers["Authorization"] == f"Basic {key}" and ACCOUNT["ACCOUNT_SID"] in dial.path
    return place(dial)


def serve(certificate: str, secret: str) -> None:
    class Receiver(Handler):
        def do_POST(self) -> None:
            assert self.path == "/hooks/verdict", self.path
            outcome = Webhook(secret).verify(self.body(), dict(self.headers))["data"]
            print("received", outcome["attempt"], outcome["state"], flush=True)
            self.respond(200)

    Server(Receiver, host=RECEIVER[0], port=RECEIVER[1], tls=server_tls(certificate))
    Carrier(authenticate, answer, host=CARRIER[0], port=CARRIER[1])
    print("listening", flush=True)
    threading.Event().wait()


if __name__ == "__main__":
    {"edit": edit, "serve": serve}[sys.argv[1]](*sys.argv[2:])
