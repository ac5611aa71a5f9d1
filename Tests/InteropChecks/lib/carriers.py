"""Points a real cluster and each vendor's SDK at one local HTTPS server, and compares their create-call requests.

SignalWire's SDK has no client for its Compatibility API, so Twilio's stands in and the path is not compared with one.
jambonz's SDK passes any body on, so it confirms only the path and the credentials.
"""

import asyncio
import base64
import json
import os
import queue
import re
import sys
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qs

import bandwidth
import jwt
import plivo.rest.client
import telnyx
import twilio.rest
import vonage_http_client
import vonage_voice
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from kit.server import Handler, Server, server_tls
from platforms import CODE, TARGET, Attempt, Call
from telnyx._utils import maybe_transform
from telnyx.types.texml.accounts.call_calls_params import BodyWithURL
from vendors import PLATFORMS, Jambonz, Platform, Request

from cluster import NODES, Cluster, local_cluster, wait_until

FROM, RING_SECONDS = "+15005550001", 25
ACCOUNT, USER, SECRET = "MA" + "0" * 18, "SK1", "the-carrier-secret/+="
APPLICATION = "aaaaaaaa-bbbb-cccc-dddd-0123456789ab"
KEY = rsa.generate_private_key(65537, 2048)
PEM = KEY.private_bytes(
    serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
).decode()
ACCESS_TOKEN, EXTENSION = "j" * 8192, ",32*#"
EVENTS = ["initiated", "ringing", "answered", "completed"]
CREDENTIALS = {
    "twilio": {"account": ACCOUNT, "username": USER, "password": SECRET},
    "signalwire": {"account": ACCOUNT, "password": SECRET},
    "telnyx": {"account": ACCOUNT, "token": SECRET},
    "vonage": {"private_key": PEM},
    "plivo": {"account": ACCOUNT, "password": SECRET},
    "jambonz": {"account": ACCOUNT, "token": SECRET},
    "bandwidth": {"account": ACCOUNT, "client_id": USER, "client_secret": SECRET},
}
# What an SDK adds unasked: the API's own defaults.
DEFAULTS: dict[str, dict[str, object]] = {
    "plivo": {f"{url}_method": "POST" for url in ("answer", "ring", "hangup", "fallback", "machine_detection")}
    | {"machine_detection_time": 5000, "error_if_parent_not_found": False},
    "bandwidth": {f"{url}Method": "POST" for url in ("answer", "answerFallback", "disconnect")}
    | {"callbackTimeout": 15, "priority": 5},
}


@dataclass
class Received:
    path: str
    authorization: object
    media_type: str
    fields: dict[str, Any]
    call: str


@dataclass
class Dial:
    """What an SDK is asked for; the values that only Verdict can know come from its request."""

    to: str
    url: str
    fallback: str
    seconds: int
    password: str
    detects: bool
    extension: str

    def digits(self, field: str, pause: str) -> dict[str, str]:
        return {field: self.extension.replace(",", pause)} if self.extension else {}


class Recorder(Handler):
    received: queue.Queue[Received] = queue.Queue()

    def do_POST(self) -> None:
        body = self.body().decode()
        media_type, call = self.headers.get_content_type(), f"c-{os.urandom(8).hex()}"
        fields = json.loads(body) if media_type == "application/json" else parse_qs(body, strict_parsing=True)
        if self.path == "/api/v1/oauth2/token":
            assert self.headers["Authorization"] == "Basic " + base64.b64encode(f"{USER}:{SECRET}".encode()).decode()
            assert fields == {"grant_type": ["client_credentials"]}
            return self.respond(200, {"access_token": ACCESS_TOKEN, "expires_in": 3600})
        self.received.put(Received(self.path, self.headers["Authorization"], media_type, fields, call))
        # Enough for every SDK's model.
        reply = dict.fromkeys(("sid", "uuid", "callId"), call) | {"status": "started", "direction": "outbound"}
        reply |= dict.fromkeys(("conversation_uuid", "request_uuid", "applicationId", "accountId", "to", "from"), "x")
        reply |= dict.fromkeys(("callUrl", "answerUrl"), "x") | {"answerMethod": "POST", "disconnectMethod": "POST"}
        return self.respond(201, reply)


def twilio_call(api: str, dial: Dial, user: str = USER, pause: str = "W", **more: object) -> None:
    client = twilio.rest.Client(user, SECRET, ACCOUNT)
    client.api.base_url = api
    more |= {"machine_detection": "Enable"} if dial.detects else {}
    more |= dial.digits("send_digits", pause)
    urls = {"url": dial.url, "fallback_url": dial.fallback, "status_callback": dial.url}
    client.calls.create(dial.to, FROM, status_callback_event=EVENTS, timeout=RING_SECONDS, **urls, **more)


def telnyx_call(api: str, dial: Dial) -> None:
    body = {"application_sid": APPLICATION, "to": dial.to, "from_": FROM, "url": dial.url, "url_method": "POST"}
    body |= {"fallback_url": dial.fallback, "status_callback": dial.url, "status_callback_method": "POST"}
    body |= {"status_callback_event": " ".join(EVENTS), "timeout": RING_SECONDS, "time_limit": dial.seconds}
    body |= {"machine_detection": "Enable"} if dial.detects else {}
    # `calls` does not apply the wire names that the SDK declares for this body.
    body = maybe_transform(body, BodyWithURL)
    telnyx.Telnyx(api_key=SECRET, base_url=f"{api}/v2").texml.accounts.calls.calls(ACCOUNT, body=body)


def vonage_call(api: str, dial: Dial) -> None:
    auth = vonage_http_client.Auth(application_id=APPLICATION, private_key=PEM)
    client = vonage_http_client.HttpClient(auth, {"api_host": api.removeprefix("https://")})
    request = vonage_voice.CreateCallRequest(
        to=[{"number": dial.to[1:]} | dial.digits("dtmf_answer", "pp")],
        from_={"number": FROM[1:]},
        answer_url=[dial.url],
        answer_method="POST",
        event_url=[dial.url],
        event_method="POST",
        ringing_timer=RING_SECONDS,
        length_timer=dial.seconds,
        machine_detection="hangup" if dial.detects else None,
    )
    vonage_voice.Voice(client).create_call(request)


def plivo_call(api: str, dial: Dial) -> None:
    plivo.rest.client.API_VOICE_BASE_URI = f"{api}/v1/Account"
    more = {"ring_url": dial.url, "hangup_url": dial.url, "fallback_url": dial.fallback}
    more |= {"machine_detection": "hangup"} if dial.detects else {}
    more |= dial.digits("send_digits", "W")
    client = plivo.RestClient(ACCOUNT, SECRET)
    client.session.verify = os.environ["SSL_CERT_FILE"]
    client.calls.create(FROM, dial.to, dial.url, ring_timeout=RING_SECONDS, time_limit=dial.seconds, **more)


async def jambonz_call(api: str, dial: Dial) -> None:
    # aiohttp reads the trusted certificates when it is imported.
    from jambonz_sdk.client import JambonzClient

    hook = {"url": dial.url, "method": "POST"}
    body = {"to": {"type": "phone", "number": dial.to}, "from": FROM, "call_hook": hook, "call_status_hook": hook}
    body |= {"timeout": RING_SECONDS, "timeLimit": dial.seconds, "speech_synthesis_voice": "en-US-Standard-C"}
    for use in ("synthesis", "recognizer"):
        body |= {f"speech_{use}_vendor": "google", f"speech_{use}_language": "en-US"}
    body |= {"amd": {"actionHook": dial.url}} if dial.detects else {}
    async with JambonzClient(base_url=api, account_sid=ACCOUNT, api_key=SECRET) as client:
        await client.calls.create(body)


def bandwidth_call(api: str, dial: Dial) -> None:
    settings = bandwidth.Configuration(host=f"{api}/api/v2", access_token=ACCESS_TOKEN, ignore_operation_servers=True)
    detection = bandwidth.MachineDetectionConfiguration(mode="sync", speech_end_threshold=2, silence_timeout=3)
    request = bandwidth.CreateCall(
        to=dial.to,
        var_from=FROM,
        application_id=APPLICATION,
        answer_url=dial.url,
        disconnect_url=dial.url,
        answer_fallback_url=dial.fallback,
        username="verdict-step",
        password=dial.password,
        fallback_username="verdict-step",
        fallback_password=dial.password,
        call_timeout=RING_SECONDS,
        machine_detection=detection if dial.detects else None,
    )
    bandwidth.CallsApi(bandwidth.ApiClient(settings)).create_call(ACCOUNT, request)


SDKS = {
    "twilio": lambda api, dial: twilio_call(api, dial, time_limit=dial.seconds),
    "signalwire": lambda api, dial: twilio_call(f"{api}/api/laml", dial, ACCOUNT, "ww"),
    "telnyx": telnyx_call,
    "vonage": vonage_call,
    "plivo": plivo_call,
    "jambonz": lambda api, dial: asyncio.run(jambonz_call(api, dial)),
    "bandwidth": bandwidth_call,
}


def read_dial(ours: Received, to: str, attempt: Attempt, detects: bool, extension: str) -> Dial:
    text = json.dumps(ours.fields)
    urls = set(re.findall(rf'https://[^"]*/v1/callbacks/{attempt.platform.name}/{attempt.id}\?[^"]*', text))
    (url,) = (url for url in urls if "fallback=1" not in url)
    fallback = next(iter(urls - {url}), "")
    assert fallback.split("/v1/")[0] != url.split("/v1/")[0], "the fallback URL is at the same node"
    length = re.search(r'"(?:time_?limit|length_timer)": \[?"?(\d+)', text, re.IGNORECASE)
    assert not length or 2300 < int(length[1]) <= 2400, text
    return Dial(to, url, fallback, int(length[1]) if length else 0, ours.fields.get("password", ""), detects, extension)


def compare(name: str, ours: Received, theirs: Received) -> None:
    if name == "vonage":
        for each in (ours, theirs):
            token = str(each.authorization).removeprefix("Bearer ")
            claims = jwt.decode(token, KEY.public_key(), ["RS256"], leeway=5)
            each.authorization = jwt.get_unverified_header(token), sorted(claims), claims["application_id"]
    if name == "signalwire":
        theirs.path = theirs.path.removesuffix(".json")
    if detection := theirs.fields.get("machineDetection"):
        chosen = ("mode", "speechEndThreshold", "silenceTimeout")
        theirs.fields["machineDetection"] = {key: detection[key] for key in chosen}
    for part in ("path", "authorization", "media_type"):
        assert getattr(ours, part) == getattr(theirs, part), (name, part, ours, theirs)
    fields = DEFAULTS.get(name, {}) | ours.fields
    for field in sorted(fields.keys() | theirs.fields.keys()):
        assert fields.get(field) == theirs.fields.get(field), (name, field, fields, theirs.fields)


def check(cluster: Cluster, api: str, platform: Platform, to: str, flow: str, extension: str) -> None:
    print(platform.name, flow, extension, flush=True)
    callee = {"to": to} | ({"extension": extension} if extension else {})
    attempt = Attempt(cluster, platform, flow, challenge={"digits": CODE}, targets={"verified": TARGET}, dial=callee)
    detects = flow == "detecting" and not extension
    ours = Recorder.received.get(timeout=30)
    dial = read_dial(ours, to, attempt, detects, extension)
    SDKS[platform.name](api, dial)
    compare(platform.name, ours, Recorder.received.get(timeout=30))

    def status() -> dict[str, Any]:
        return attempt.api("GET", "", role="read")["dials"][0]

    wait_until("the dial is placed", lambda: status()["status"] == "placed")
    assert status().get("call") == (None if platform.name in ("telnyx", "plivo") else ours.call), status()
    if platform.name == "bandwidth":
        platform = type(platform)({name: ours.fields[name] for name in ("username", "password")})
        # A document has the derived password, but never the configured one.
        platform.read = attempt.platform.read
    call = Call(attempt)
    call.platform, call.id = platform, ours.call
    call.url = call.first_url = dial.fallback if detects and dial.fallback else dial.url
    by_verb = platform.name in ("telnyx", "jambonz", "bandwidth")
    assert call.start().keyed == (extension.replace(",", "ww") if by_verb else ""), call.document
    assert not call.stay_silent().keyed and not call.press("000000").keyed, call.document
    assert call.press(CODE).next == TARGET, call.document
    call.hang_up()
    attempt.assert_state("verified")
    assert status()["call"] == ours.call, status()


def check_machine(cluster: Cluster) -> None:
    platform = Jambonz(cluster.file["providers"]["jambonz"])
    call = Call(Attempt(cluster, platform, "detecting", challenge={"digits": CODE}))
    call.start()
    _, body = call.post(Request("machine", call.first_url, call.id), platform)
    assert json.loads(body) == [{"verb": "hangup"}], body


def configure(cluster: Cluster, api: str) -> dict[str, str]:
    """Replaces the trial carrier with one per platform, and returns a number that each one serves."""
    numbers = {name: f"+1500555010{place}" for place, name in enumerate(SDKS)}
    carriers = [
        {"name": name, "provider": name, "from": FROM, "prefixes": [number], "api": api, "ca": "ca.pem"}
        | ({"application": APPLICATION} if name in ("telnyx", "vonage", "bandwidth") else {})
        | {"calls_per_second": 100}
        for name, number in numbers.items()
    ]
    dialing = {"allowed_prefixes": ["+1"], "ring_seconds": RING_SECONDS, "carriers": carriers}
    dialing["extension_prefixes"] = ["+1"]
    for node in NODES:
        path = cluster.directory / f"node-{node}.json5"
        path.write_text(re.sub(r"(?ms)^  dialing: \{.*?^  \},", "", path.read_text()))
    flows = 'plain: {kind: "code"}, detecting: {kind: "code", on_machine: "hangup"},'
    cluster.configure({"flows: {": f"dialing: {json.dumps(dialing)}, flows: {{{flows}"})
    secrets = re.sub(r"(?m)^  carriers: .*", "", cluster.secrets)
    secrets = secrets.replace("digest_key:", f"carriers: {json.dumps(CREDENTIALS)}, digest_key:")
    (cluster.directory / "secrets.json5").write_text(secrets)
    return numbers


def stay_local(event: str, arguments: tuple[Any, ...]) -> None:
    """An SDK that ignores its base URL must fail instead of calling its vendor."""
    assert event != "socket.getaddrinfo" or arguments[0] == "127.0.0.1", arguments


def main() -> None:
    sys.addaudithook(stay_local)
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    with local_cluster() as cluster:
        os.environ["SSL_CERT_FILE"] = os.environ["REQUESTS_CA_BUNDLE"] = str(cluster.ca)
        tls = server_tls(cluster.directory / "node-1.pem", cluster.directory / "node-1.key")
        api = Server(Recorder, cluster.port, tls=tls).origin
        numbers = configure(cluster, api)
        cluster.start(*NODES)
        for kind in PLATFORMS:
            if kind.name in SDKS:
                for flow, extension in ("plain", ""), ("detecting", ""), ("detecting", EXTENSION):
                    check(cluster, api, kind(cluster.file["providers"][kind.name]), numbers[kind.name], flow, extension)
        check_machine(cluster)
        assert Recorder.received.empty(), "a request was repeated"
        print("All carriers have passed; SignalWire has no usable SDK, and jambonz's does not check the body.")


if __name__ == "__main__":
    main()
