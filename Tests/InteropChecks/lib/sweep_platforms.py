"""The sweep's callbacks, signed as each platform signs them, so that their fields are read."""

import base64
import hashlib
import hmac
import json
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlencode

import jwt
import nacl.signing
from plivo.utils import signature_v3
from sweep_node import Node, Request
from sweep_routes import CODE, FORM
from sweep_texts import (
    BODY_BYTES,
    FORM_BYTES,
    HEAD_BYTES,
    URL_BYTES,
    Text,
    fields_read,
    headers_read,
    literals,
    module,
    with_each_member,
)
from twilio.request_validator import RequestValidator

PROVIDERS = module("Providers")
SHARED = [PROVIDERS / "Shared/StepQuery.swift", PROVIDERS / "Shared/Provider+Receive.swift"]
QUERY = sorted({*fields_read(SHARED), *literals(r'static let \w+ = "(\w+)"', SHARED[:1]), "unknown"})
TWILIO = {"AccountSid": "AC1", "CallSid": "c", "CallStatus": "in-progress", "Digits": "482913"}


@dataclass
class Platform:
    folders: tuple[str, ...]
    # The right digits.
    fields: dict[str, Any]
    is_json: bool = False

    def files(self) -> list[Path]:
        files = (file for folder in self.folders for file in (PROVIDERS / folder).glob("*.swift"))
        return [file for file in files if not re.search("Carrier|Errors", file.name)]


PLATFORMS = {
    "twilio": Platform(("Twilio",), TWILIO),
    "signalwire": Platform(("SignalWire", "Twilio"), TWILIO),
    "telnyx": Platform(("Telnyx", "Twilio"), TWILIO),
    "asterisk": Platform(("Asterisk", "Twilio"), TWILIO),
    "plivo": Platform(("Plivo",), {"CallUUID": "c", "Event": "Redirect", "Digits": "482913"}),
    "vxml": Platform(("VoiceXML",), {"call": "c", "digits": "482913"}),
    "vonage": Platform(("Vonage",), {"uuid": "c", "dtmf": {"digits": "482913"}}, True),
    "jambonz": Platform(("Jambonz",), {"call_sid": "c", "reason": "dtmfDetected", "digits": "482913"}, True),
    "bandwidth": Platform(("Bandwidth",), {"eventType": "gather", "callId": "c", "digits": "482913"}, True),
}


class Caller:
    def __init__(self, node: Node, name: str) -> None:
        self.node, self.name, self.platform = node, name, PLATFORMS[name]
        self.credentials = node.credentials.get(name)
        self.token = node.api("PUT", f"/v1/attempts/by-{name}", CODE)["url_token"]

    def request(
        self, fields: dict[str, Any], query: dict[str, str] | None = None, claims: dict[str, str] | None = None
    ) -> Request:
        target = f"/v1/callbacks/{self.name}/by-{self.name}?" + urlencode({"t": self.token} | (query or {}))
        is_json = self.platform.is_json
        body = json.dumps(fields, ensure_ascii=False) if is_json else urlencode(fields)
        headers = self.signature(self.node.origin + target, fields, body, claims or {})
        return Request("POST", target, headers | {"content-type": "application/json" if is_json else FORM}, body)

    def signature(self, url: str, fields: dict[str, Any], body: str, claims: dict[str, Any]) -> dict[str, str]:
        now, own = int(time.time()), self.credentials
        match self.name:
            case "twilio" | "signalwire" | "asterisk":
                return {"x-twilio-signature": RequestValidator(own["secret"]).compute_signature(url, fields)}
            case "telnyx":
                signed = nacl.signing.SigningKey(bytes.fromhex(own["private_seed_hex"])).sign(f"{now}|{body}".encode())
                signature = base64.b64encode(signed.signature).decode()
                return {"telnyx-timestamp": str(now), "telnyx-signature-ed25519": signature}
            case "plivo":
                # The SDK's own function for this text fails on a query outside ASCII.
                path, _, query = url.partition("?")
                text = f"{path}?" + "&".join(map("=".join, sorted(parse_qsl(query))))
                text += "." + "".join(map("".join, sorted(fields.items())))
                signature = signature_v3.get_signature_v3(own["secret"].encode(), text, "1").decode()
                return {"x-plivo-signature-v3": signature, "x-plivo-signature-v3-nonce": "1"}
            case "vonage":
                valid = {"iat": now, "iss": "Vonage", "api_key": own["api_key"]}
                valid["payload_hash"] = hashlib.sha256(body.encode()).hexdigest()
                payload = json.dumps(valid | claims, ensure_ascii=False).encode()
                return {"authorization": "Bearer " + jwt.api_jws.encode(payload, own["secret"], "HS256")}
            case "jambonz":
                signature = hmac.new(own["secret"].encode(), f"{now}.{body}".encode(), "sha256").hexdigest()
                return {"jambonz-signature": f"t={now},v1={signature}"}
            case "bandwidth":
                pair = f"{own['username']}:{own['password']}"
                return {"authorization": "Basic " + base64.b64encode(pair.encode()).decode()}
        return {}

    def requests(self, text: Text) -> Iterator[tuple[str, Request]]:
        valid, files = self.platform.fields, self.platform.files()
        size = BODY_BYTES if self.platform.is_json else FORM_BYTES
        for place, fields in with_each_member(valid, files, text(size)):
            yield place, self.request({name: "1" if value == 1 else value for name, value in fields.items()})
        for name in QUERY:
            yield f"the query's {name}", self.request(valid, {name: text(URL_BYTES)})
        for name in literals(r'claim\("(\w+)"', files):
            yield f"the claim {name}", self.request(valid, claims={name: text(HEAD_BYTES // 2)})
        for name in sorted({*self.request(valid).headers, *headers_read(files + SHARED), "x-forwarded-host"}):
            request = self.request(valid)
            request.headers[name] = text(HEAD_BYTES)
            yield f"the header {name}", request


def requests(node: Node, texts: dict[str, Text]) -> Iterator[tuple[str, Request]]:
    served = set(literals(r'static let name = "(\w+)"', PROVIDERS.glob("*/*.swift")))
    assert served == PLATFORMS.keys(), f"the sweep must know the platforms {sorted(served)}"
    for platform in PLATFORMS:
        caller = Caller(node, platform)
        status, body = node.send(caller.request(caller.platform.fields))
        assert status == 200, f"{platform}'s valid callback got {status} {body!r}"
        for name, text in texts.items():
            for place, request in caller.requests(text):
                yield f"{platform}: {name} in {place}", request
