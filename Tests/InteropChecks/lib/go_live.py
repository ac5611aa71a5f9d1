"""What docs/operate/go-live.md leaves to its reader: the edits, a carrier with a phone, and a receiver.

Usage: go_live.py edit PAGE DIRECTORY
       go_live.py serve CERTIFICATE WEBHOOK_SECRET
"""

import base64
import hmac
import json
import re
import ssl
import sys
import threading
import urllib.parse
import urllib.request
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.etree import ElementTree

from standardwebhooks import Webhook

from cluster import NODES, substitute, wait_until

CARRIER = ("127.0.0.1", 9000)
RECEIVER = ("10.0.9.1", 443)
ACCOUNT = {
    "ACCOUNT_SID": "AC" + "1" * 32,
    "API_KEY_SID": "SK" + "2" * 32,
    "API_KEY_SECRET": "3" * 32,
    "AUTH_TOKEN": "4" * 32,
    "SUPPORT_TOKEN": "5" * 64,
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
    for node in NODES:
        for name, finished, own in (("secrets", secrets, ACCOUNT), ("verdict", configuration, LOCAL_API)):
            path = Path(directory, f"node-{node}/{name}.json5")
            text = re.sub(r"(?s)(?<=  flows: \{\n).*(?=    transfer: )", "", path.read_text())
            text = add_new_lines(text, finished)
            assert node != 1 or settings(text) == settings(finished), f"the page differs from {path}:\n{text}"
            path.write_text(substitute(text, own))


def post(url: str, fields: dict[str, str]) -> bytes:
    signed = url + "".join(name + value for name, value in sorted(fields.items()))
    signature = base64.b64encode(hmac.digest(ACCOUNT["AUTH_TOKEN"].encode(), signed.encode(), "sha1")).decode()
    request = urllib.request.Request(url, urllib.parse.urlencode(fields).encode(), {"X-Twilio-Signature": signature})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
        return response.read()


def keys(url: str) -> str:
    if "pay_1" not in url:
        return "1"
    wait_until("the code is on the screen", Path("opened").exists)
    return json.loads(Path("opened").read_text())["challenge"]["digits"]


def answer(call: str, dial: dict[str, str]) -> None:
    """Plays the call as Twilio would, for a person who enters what is asked."""
    base = {"AccountSid": ACCOUNT["ACCOUNT_SID"], "CallSid": call, "From": dial["From"], "To": dial["To"]}
    url: str | None = dial["Url"]
    entry: dict[str, str] = {}
    print("called back at", url, flush=True)
    while url:
        document = ElementTree.fromstring(post(url, base | {"CallStatus": "in-progress"} | entry))
        print("heard", *(say.text for say in document.iter("Say")), flush=True)
        verb = next((verb for verb in document if verb.tag in ("Gather", "Redirect")), None)
        entry = {"Digits": keys(dial["Url"])} if verb is not None and verb.tag == "Gather" else {}
        url = None if verb is None else urllib.parse.urljoin(url, verb.get("action") or verb.text)
    post(dial["StatusCallback"], base | {"CallStatus": "completed"})


class Handler(BaseHTTPRequestHandler):
    def body(self) -> bytes:
        return self.rfile.read(int(self.headers["Content-Length"]))

    def respond(self, status: int, body: bytes = b"") -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Carrier(Handler):
    def do_POST(self) -> None:
        key = base64.b64encode(f"{ACCOUNT['API_KEY_SID']}:{ACCOUNT['API_KEY_SECRET']}".encode()).decode()
        assert self.headers["Authorization"] == f"Basic {key}" and ACCOUNT["ACCOUNT_SID"] in self.path
        call, dial = f"CA{uuid.uuid4().hex}", dict(urllib.parse.parse_qsl(self.body().decode()))
        self.respond(201, json.dumps({"sid": call}).encode())
        threading.Thread(target=answer, args=(call, dial), daemon=True).start()


def serve(certificate: str, secret: str) -> None:
    class Receiver(Handler):
        def do_POST(self) -> None:
            assert self.path == "/hooks/verdict", self.path
            outcome = Webhook(secret).verify(self.body(), dict(self.headers))["data"]
            print("received", outcome["attempt"], outcome["state"], flush=True)
            self.respond(200)

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate)
    receiver, carrier = ThreadingHTTPServer(RECEIVER, Receiver), ThreadingHTTPServer(CARRIER, Carrier)
    receiver.socket = tls.wrap_socket(receiver.socket, server_side=True)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    print("listening", flush=True)
    carrier.serve_forever()


if __name__ == "__main__":
    {"edit": edit, "serve": serve}[sys.argv[1]](*sys.argv[2:])
