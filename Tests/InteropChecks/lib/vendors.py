"""Each platform's requests and documents. The vendor's SDK or a schema judges them wherever one can."""

import base64
import hashlib
import hmac
import importlib.util
import inspect
import json
import re
import runpy
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlencode, urlsplit

import bandwidth
import jwt
import nacl.signing
import vonage_jwt
from bandwidth.models import bxml
from lxml import etree
from plivo import plivoxml
from plivo.utils import signature_v3
from twilio.request_validator import RequestValidator
from twilio.twiml.voice_response import VoiceResponse
from vonage_voice import models as ncco

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
JSON = {"Content-Type": "application/json"}
CALLER, CALLEE = "+15550100", "+15550199"
TIME = "2026-01-02T03:04:05.000Z"
DTD = "/usr/share/xml/w3c-sgml-lib/schema/dtd/REC-voicexml21-20070619/vxml.dtd"

Signed = tuple[dict[str, str], str]


@dataclass
class Request:
    kind: str  # start, next, gather, end or machine
    url: str
    call: str
    digits: str = ""
    # What the last document asked to be sent along.
    extra: dict[str, Any] = field(default_factory=dict)


@dataclass
class Document:
    speech: str = ""
    # The part of it that a key cuts short.
    interruptible: str = ""
    voices: set[str | None] = field(default_factory=set)
    languages: set[str | None] = field(default_factory=set)
    # Words, recordings' URLs and pauses ("1s"), in order.
    played: list[str] = field(default_factory=list)
    pauses: bool = False
    # The tones of an extension.
    keyed: str = ""
    action: str | None = None
    digits: int = 0
    hash_ends_entry: bool = False
    next: str | None = None
    # That of the first verb that has one.
    fallback: str | None = None
    fallback_extra: dict[str, Any] = field(default_factory=dict)
    extra: dict[str, Any] = field(default_factory=dict)
    returned: dict[str, str] = field(default_factory=dict)

    def say(self, text: str, language: str | None, voice: object, is_interruptible: bool) -> None:
        self.play(text, is_interruptible)
        self.languages.add(language)
        self.voices.add(None if voice is None else str(voice))

    def play(self, text_or_url: str, is_interruptible: bool) -> None:
        self.speech += text_or_url
        self.interruptible += text_or_url if is_interruptible else ""
        self.played.append(text_or_url)

    def pause(self, seconds: object) -> None:
        self.pauses = True
        self.played.append(f"{seconds}s")

    def key(self, digits: str) -> None:
        assert not self.played, "the switchboard would hear the prompt"
        self.keyed += digits

    def read_xml(self, root: Any, say: str, play: str, pause: str) -> None:
        """Reads what the caller hears of a document like TwiML, whose verbs have these names."""
        for name in (say, play):
            assert_speaks_first([verb.tag for verb in root], name, "Gather", "GetDigits", "Redirect", "Hangup")
        for verb in root.iter(say, play, pause, "SendDtmf"):
            is_nested = verb.getparent() is not root
            if verb.tag == say:
                self.say(verb.text, verb.get("language", verb.get("locale")), verb.get("voice"), is_nested)
            elif verb.tag == "SendDtmf" or "digits" in verb.attrib:
                self.key(verb.get("digits", verb.text))
            elif verb.tag == play:
                self.play(verb.text, is_nested)
            else:
                self.pause(verb.get("length", verb.get("duration")))


def sdk_file(package: str, path: str) -> dict[str, Any]:
    """Loads one module without its package, which would import a web framework or an HTTP client."""
    return runpy.run_path(str(Path(importlib.util.find_spec(package).origin).parent / path))


def arguments(element: Any, builder: Callable[..., Any]) -> dict[str, str]:
    """An element's attributes as arguments, which the SDK must know by name."""
    given = {re.sub("[A-Z]", lambda m: "_" + m[0].lower(), name): value for name, value in element.items()}
    unknown = given.keys() - inspect.signature(builder).parameters.keys()
    assert not unknown, f"the SDK's <{element.tag}> has no {unknown}"
    return given


def assert_same(ours: Any, theirs: Any) -> None:
    def shape(element: Any) -> tuple[Any, ...]:
        return element.tag, dict(element.attrib), element.text or "", [shape(child) for child in element]

    assert shape(ours) == shape(theirs), f"the SDK builds {shape(theirs)}"


def assert_speaks_first(verbs: list[str], speaking: str, *leaving: str) -> None:
    """Words after a verb that may leave the document might never be heard."""
    first = next((at for at, verb in enumerate(verbs) if verb in leaving), len(verbs))
    assert speaking not in verbs[first:], verbs


class Platform:
    name: str
    voice: str
    media_type: str
    german = "de-DE"
    needs_token = False
    needs_absolute_urls = False
    # Whether a gather without keys goes to its action, instead of on to the next verb.
    posts_silence = False

    def __init__(self, credentials: dict[str, str]) -> None:
        self.credentials = credentials

    def sign(self, request: Request) -> Signed:
        raise NotImplementedError

    def read(self, body: bytes) -> Document:
        raise NotImplementedError


class Twilio(Platform):
    name, voice, media_type = "twilio", "Polly.Vicki", "text/xml"

    def fields(self, request: Request) -> dict[str, str]:
        fields = {"AccountSid": "AC1", "CallSid": request.call, "From": CALLER, "To": CALLEE, "CallerName": "Zoë & Co"}
        if request.kind == "end":
            return fields | {"CallStatus": "completed", "CallbackSource": "call-progress-events", "SequenceNumber": "3"}
        return fields | {"CallStatus": "in-progress"} | ({"Digits": request.digits} if request.digits else {})

    def sign(self, request: Request) -> Signed:
        fields = self.fields(request)
        signature = RequestValidator(self.credentials["secret"]).compute_signature(request.url, fields)
        return FORM | {"X-Twilio-Signature": signature}, urlencode(fields)

    def rebuild(self, element: Any, built: Any) -> Any:
        for child in element:
            add = getattr(built, child.tag.lower())
            self.rebuild(child, add(*filter(None, [child.text]), **arguments(child, add)))
        return built

    def read(self, body: bytes) -> Document:
        root, document = etree.fromstring(body), Document()
        assert_same(root, self.rebuild(root, VoiceResponse()).xml())
        document.read_xml(root, "Say", "Play", "Pause")
        for gather in root.iter("Gather"):
            document.action, document.digits = gather.get("action"), int(gather.get("numDigits"))
            document.hash_ends_entry = gather.get("finishOnKey", "#") == "#"
        document.next = root.findtext("Redirect")
        return document


class SignalWire(Twilio):
    name, needs_absolute_urls = "signalwire", True
    sdk = sdk_file("signalwire", "core/security/webhook_validator.py")

    def sign(self, request: Request) -> Signed:
        fields, secret = self.fields(request), self.credentials["secret"]
        fields.pop("SequenceNumber", None)
        signature, body = RequestValidator(secret).compute_signature(request.url, fields), urlencode(fields)
        assert self.sdk["validate_webhook_signature"](secret, signature, request.url, body)
        return FORM | {"X-SignalWire-Signature": signature}, body


class Telnyx(Twilio):
    name, needs_token, needs_absolute_urls = "telnyx", True, True
    sdk = sdk_file("telnyx", "lib/webhook_verification.py")

    def sign(self, request: Request) -> Signed:
        fields = self.fields(request) | {"CallSidLegacy": request.call}
        if request.kind == "gather":
            del fields["CallStatus"]
        key = nacl.signing.SigningKey(bytes.fromhex(self.credentials["private_seed_hex"]))
        body, now = urlencode(fields), str(int(time.time()))
        signature = base64.b64encode(key.sign(f"{now}|{body}".encode()).signature).decode()
        headers = {"telnyx-timestamp": now, "telnyx-signature-ed25519": signature}
        self.sdk["verify_webhook_signature"](body, headers, base64.b64encode(bytes(key.verify_key)).decode())
        return FORM | headers, body


class Plivo(Platform):
    name, voice, media_type, needs_absolute_urls = "plivo", "Polly.Vicki", "text/xml", True

    def sign(self, request: Request) -> Signed:
        fields = {"CallUUID": request.call, "From": CALLER[1:], "To": CALLEE[1:], "CallerName": "Zoë & Co"}
        fields["Event"] = {"start": "StartApp", "end": "Hangup"}.get(request.kind, "Redirect")
        fields["CallStatus"] = "completed" if request.kind == "end" else "in-progress"
        fields |= {"Digits": request.digits} if request.digits else {}
        nonce, text = uuid.uuid4().hex, signature_v3.construct_post_url(request.url, dict(fields)).decode()
        signature = signature_v3.get_signature_v3(self.credentials["secret"].encode(), text, nonce).decode()
        return FORM | {"X-Plivo-Signature-V3": signature, "X-Plivo-Signature-V3-Nonce": nonce}, urlencode(fields)

    def rebuild(self, element: Any) -> Any:
        builder = getattr(plivoxml, element.tag + "Element")
        given = {name: False if value == "false" else value for name, value in arguments(element, builder).items()}
        built = builder(*filter(None, [element.text]), **given)
        for child in element:
            built.add(self.rebuild(child))
        return built

    def read(self, body: bytes) -> Document:
        root, document = etree.fromstring(body), Document()
        assert_same(root, etree.fromstring(self.rebuild(root).to_string(pretty=False)))
        document.read_xml(root, "Speak", "Play", "Wait")
        for gather in root.iter("GetDigits"):
            document.action, document.digits = gather.get("action"), int(gather.get("numDigits"))
            document.hash_ends_entry = gather.get("finishOnKey", "#") == "#"
        document.next = root.findtext("Redirect")
        return document


class Vonage(Platform):
    name, voice, media_type, needs_token, needs_absolute_urls = "vonage", "2", "application/json", True, True
    posts_silence = True

    def sign(self, request: Request) -> Signed:
        fields: dict[str, Any] = {"conversation_uuid": "CON-1", "timestamp": TIME}
        if request.kind == "next":
            fields |= request.extra
        else:
            fields |= {"uuid": request.call, "from": CALLER[1:], "to": CALLEE[1:]}
        if request.kind == "gather":
            fields |= {"dtmf": {"digits": request.digits, "timed_out": not request.digits}, "speech": {"results": []}}
        if request.kind == "end":
            fields |= {"status": "completed", "duration": "12"}
        body, secret = json.dumps(fields), self.credentials["secret"]
        claims = {"iat": int(time.time()), "jti": str(uuid.uuid4()), "iss": "Vonage"}
        claims |= {"api_key": self.credentials["api_key"], "payload_hash": hashlib.sha256(body.encode()).hexdigest()}
        token = jwt.encode(claims, secret, "HS256")
        assert vonage_jwt.verify_signature(token, secret)
        return JSON | {"Authorization": f"Bearer {token}"}, body

    def read(self, body: bytes) -> Document:
        document, actions = Document(), json.loads(body or "[]")
        assert_speaks_first([action["action"] for action in actions], "talk", "input", "notify")
        for action in actions:
            model = getattr(ncco, action["action"].title()).model_validate(action)
            assert model.model_dump(mode="json", exclude_none=True) == action, "the SDK has dropped a member"
            match action:
                case {"action": "talk", "text": text} if text.startswith("<"):
                    assert re.fullmatch(r"<speak><break time='\d+s'/></speak>", text), "text would be run as SSML"
                    document.pause(re.sub(r"\D", "", text))
                case {"action": "stream", "streamUrl": [url]}:
                    document.play(url, action.get("bargeIn", False))
                case {"action": "talk", "text": text}:
                    document.say(text, action["language"], action.get("style"), action.get("bargeIn", False))
                    assert not action.get("bargeIn") or actions[-1]["action"] == "input"
                case {"action": "input", "eventUrl": [url], "dtmf": dtmf}:
                    document.action, document.digits = url, dtmf["maxDigits"]
                    document.hash_ends_entry = dtmf["submitOnHash"]
                case {"action": "notify", "eventUrl": [url], "payload": payload}:
                    document.next, document.extra = url, {"payload": payload}
        return document


class Jambonz(Platform):
    name, voice, media_type, needs_token, needs_absolute_urls = "jambonz", "Vicki", "application/json", True, True
    posts_silence = True
    sdk = sdk_file("jambonz_sdk", "_signature.py")
    validator = sdk_file("jambonz_sdk", "validator.py")["JambonzValidator"]()
    schemas = Path(importlib.util.find_spec("jambonz_sdk").origin).parent / "schema"

    def sign(self, request: Request) -> Signed:
        fields = {"call_sid": request.call, "call_id": "1@sip", "direction": "inbound", "from": CALLER, "to": CALLEE}
        fields["call_status"] = {"start": "trying", "end": "completed"}.get(request.kind, "in-progress")
        if request.kind == "gather":
            fields |= {"reason": "dtmfDetected", "digits": request.digits} if request.digits else {"reason": "timeout"}
        if request.kind == "machine":
            fields["type"] = "amd_machine_detected"
        body, secret, now = json.dumps(fields, separators=(",", ":")), self.credentials["secret"], int(time.time())
        header = f"t={now},v1=" + hmac.new(secret.encode(), f"{now}.{body}".encode(), "sha256").hexdigest()
        assert self.sdk["verify_signature"](body.encode(), header, secret)
        return JSON | {"Jambonz-Signature": header}, body

    def assert_known(self, members: dict[str, Any], schema: str) -> None:
        """The validator accepts unknown members."""
        known = json.loads((self.schemas / f"{schema}.schema.json").read_text())["properties"]
        assert members.keys() <= known.keys(), f"{schema} has no {members.keys() - known.keys()}"

    def read(self, body: bytes) -> Document:
        document, verbs = Document(), json.loads(body)
        # The schema is that of an application; an acknowledgement has no verbs.
        errors = self.validator.validate_app(verbs) if verbs else []
        assert not errors, errors
        assert_speaks_first([verb["verb"] for verb in verbs], "say", "gather", "redirect", "hangup")
        for verb in verbs:
            self.assert_known(verb, f"verbs/{verb['verb']}")
            if say := verb if verb["verb"] == "say" else verb.get("say"):
                synthesizer = say.get("synthesizer", {})
                self.assert_known(synthesizer, "components/synthesizer")
                assert not say["text"].startswith(("<", "silence_stream")), "text would be run as SSML or audio"
                document.say(say["text"], synthesizer.get("language"), synthesizer.get("voice"), say is not verb)
            if play := verb if verb["verb"] == "play" else verb.get("play"):
                self.assert_known(play, "verbs/play")
                document.play(play["url"], play is not verb)
            if verb["verb"] == "dtmf":
                document.key(verb["dtmf"])
            if verb["verb"] == "pause":
                document.pause(verb["length"])
            if verb["verb"] == "gather":
                # jambonz starts the timer between keys only from `minDigits` on.
                assert (verb["minDigits"], verb["interDigitTimeout"]) == (1, verb["timeout"])
                document.action, document.digits = verb["actionHook"], verb["numDigits"]
                document.hash_ends_entry = verb.get("finishOnKey") == "#"
            elif verb["verb"] == "redirect":
                document.next = verb["actionHook"]
        return document


class Bandwidth(Platform):
    name, voice, media_type, needs_token, german = "bandwidth", "katrin", "application/xml", True, "de"
    posts_silence = True
    events = {"start": "answer", "next": "redirect", "gather": "gather", "end": "disconnect"}

    def sign(self, request: Request) -> Signed:
        event = self.events[request.kind]
        fields = {"eventType": event, "eventTime": TIME, "callId": request.call, "from": CALLER, "to": CALLEE}
        fields |= {"gather": {"digits": request.digits}, "end": {"cause": "hangup"}}.get(request.kind, {})
        model = getattr(bandwidth, event.title() + "Callback").from_dict(fields)
        assert not model.additional_properties
        # A verb's request has only the verb's credentials.
        credentials = request.extra if request.kind in ("next", "gather") else self.credentials
        token = bandwidth.Configuration(**credentials).get_basic_auth_token()
        return JSON | {"Authorization": token}, json.dumps(model.to_dict(), default=lambda value: value.isoformat())

    def rebuild(self, element: Any) -> Any:
        builder = getattr(bxml, element.tag)
        content = [[self.rebuild(child) for child in element]] if len(element) else filter(None, [element.text])
        return builder(*content, **arguments(element, builder))

    def read(self, body: bytes) -> Document:
        root, document = etree.fromstring(body), Document()
        # `to_bxml` would turn escaped text into SSML.
        assert_same(root, self.rebuild(root)._generate_xml().getroot())
        document.read_xml(root, "SpeakSentence", "PlayAudio", "Pause")
        for verb in root.iter("Gather", "Redirect"):
            document.extra = {name: verb.get(name) for name in ("username", "password") if name in verb.attrib}
            fallback = verb.get(verb.tag.lower() + "FallbackUrl")
            if fallback and not document.fallback:
                document.fallback = fallback
                document.fallback_extra = {name: verb.attrib["fallback" + name.title()] for name in document.extra}
            if verb.tag == "Gather":
                document.action, document.digits = verb.get("gatherUrl"), int(verb.get("maxDigits"))
                document.hash_ends_entry = "#" in verb.get("terminatingDigits", "")
            else:
                document.next = verb.get("redirectUrl")
        assert self.credentials["password"].encode() not in body
        return document


class VoiceXML(Platform):
    name, voice, media_type, needs_token = "vxml", "Anna", "application/voicexml+xml", True

    def sign(self, request: Request) -> Signed:
        # Only the calling page, whose URL has just the token, sends the call; Verdict's own URLs must name it.
        fields = {"call": request.call} if list(parse_qs(urlsplit(request.url).query)) == ["t"] else {}
        fields |= {"digits": request.digits} if request.kind == "gather" else {}
        return FORM, urlencode(fields)

    @staticmethod
    def validate(body: bytes) -> Any:
        root, dtd = etree.fromstring(body), etree.DTD(DTD)
        assert dtd.validate(root), dtd.error_log
        return root

    def read(self, body: bytes) -> Document:
        root, document = self.validate(body), Document()
        if root.find(".//{*}block/{*}return[@event]") is None:
            (handler,) = root.findall(".//{*}catch[@event='error']")
            assert handler.find("{*}return") is not None, "an error would end the call"
            handler.getparent().remove(handler)
        for block in root.iter("{*}block"):
            assert_speaks_first([etree.QName(verb).localname for verb in block], "prompt", "submit", "return")
        for prompt in root.iter("{*}prompt"):
            language, voice = prompt.get("{http://www.w3.org/XML/1998/namespace}lang"), prompt.find("{*}voice")
            is_interruptible = prompt.getparent().get("name") == "digits" and prompt.get("bargein") != "false"
            name = None if voice is None else voice.get("name")
            for pause in prompt.iter("{*}break"):
                document.pause(pause.get("time").removesuffix("s"))
            if (audio := prompt.find("{*}audio")) is not None:
                assert "".join(audio.itertext()), "a recording has no words to fall back on"
                document.play(audio.get("src"), is_interruptible)
            else:
                document.say("".join(prompt.itertext()), language, name, is_interruptible)
        for submit in root.iter("{*}submit"):
            if etree.QName(submit.getparent()).localname == "catch":
                document.extra = {"hangup": submit.get("next")}
            elif submit.get("namelist") == "digits":
                document.action = submit.get("next")
            else:
                document.next = submit.get("next")
        properties = {each.get("name"): each.get("value") for each in root.iter("{*}property")}
        if document.action:
            length = root.find(".//{*}field").get("type") or root.find(".//{*}item[@repeat]").get("repeat")
            document.digits = int(length.removeprefix("digits?length="))
            document.hash_ends_entry = properties.get("termchar", "#") == "#"
        else:
            document.pauses = re.fullmatch(r"\d+s", properties.get("timeout", "")) is not None
        if not document.action:
            document.returned = {each.get("name"): each.get("expr").strip("'") for each in root.iter("{*}var")}
            for each in root.iterfind(".//{*}return[@namelist]"):
                assert each.get("namelist").split() == list(document.returned), "a result is not returned"
            document.next = document.next or document.returned.get("url") or None
        return document


PLATFORMS = (Twilio, SignalWire, Telnyx, Vonage, Plivo, Jambonz, Bandwidth, VoiceXML)
