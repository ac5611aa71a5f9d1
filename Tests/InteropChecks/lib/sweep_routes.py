"""The sweep's requests to each route of docs/openapi.yaml, which a test keeps equal to the route table."""

import dataclasses
import itertools
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

import yaml
from sweep_node import Node, Request
from sweep_texts import BODY_BYTES, FORM_BYTES, HEAD_BYTES, URL_BYTES, Text, headers_read, module

DESCRIPTION = yaml.load(Path("docs/openapi.yaml").read_text(), yaml.CSafeLoader)
FORM = "application/x-www-form-urlencoded"
# The parser or a proxy reads these without naming them in a look-up.
HEADERS = {"host", "connection", "expect", "transfer-encoding", "content-length", "content-type", "forwarded", "unread"}
HEADERS.update(headers_read(file for name in ("API", "Server") for file in module(name).rglob("*.swift")))

# Valid values. They name no real member or backup, so that the sweep changes nothing that it needs.
PARAMETERS = {"attempt": "decided", "subject": "nobody", "provider": "twilio", "name": "crm", "node": "9"}
PARAMETERS |= {"backup": "none", "file": "none", "from": "1", "to": "1", "now": "2000-01-01T00:00:00Z"}
PARAMETERS |= {"Idempotency-Key": "key"}
MEMBERS = {"node": 9, "region": "r9", "peer": "127.0.0.1:1", "http": "127.0.0.1:2", "call": "c", "digits": "1"}
MEMBERS |= {"sequence": 1, "outcome": "verified", "to": "+15005550006"}
CODE = {"flow": "login", "challenge": {"digits": "482913"}}
OPENS = [CODE, {"flow": "payment", "variables": {"amount": "250 EUR", "payee": "Shop"}}]
new_attempts = (f"new-{number}" for number in itertools.count())


def resolved(node: dict[str, Any]) -> dict[str, Any]:
    while "$ref" in node:
        steps, node = node["$ref"].split("/")[1:], DESCRIPTION
        for step in steps:
            node = node[step]
    return node


def objects(schema: dict[str, Any]) -> list[dict[str, Any]]:
    """The alternatives of a schema that are objects."""
    schema = resolved(schema)
    if "oneOf" in schema:
        return [found for choice in schema["oneOf"] for found in objects(choice)]
    return [schema] if schema.get("type") == "object" else []


def least(schema: dict[str, Any]) -> dict[str, Any]:
    """A valid object with only the required members."""
    # Without an idempotency key, a callback needs its call and sequence.
    needed = [*schema.get("required", []), "call", "sequence"]
    names = [name for name in schema.get("properties", {}) if name in needed]
    members = {name: resolved(schema["properties"][name]) for name in names}
    return {name: MEMBERS.get(name) or member["enum"][0] for name, member in members.items()}


def with_each_member(schema: dict[str, Any], base: dict[str, Any], text: str) -> Iterator[tuple[str, dict[str, Any]]]:
    yield "a member's name", base | {text: "1"}
    for name, member in (dict.fromkeys(base, {}) | schema.get("properties", {})).items():
        yield name, base | {name: text}
        for inner in objects(member):
            for place, value in with_each_member(inner, base.get(name) or least(inner), text):
                yield f"{name}.{place}", base | {name: value}


def as_form(body: dict[str, Any], prefix: str = "") -> str:
    return "&".join(
        as_form(value, f"{name}.") if isinstance(value, dict) else urlencode({prefix + name: value})
        for name, value in body.items()
    )


class Operation:
    def __init__(self, node: Node, method: str, path: str) -> None:
        item = DESCRIPTION["paths"][path]
        self.node, self.method, self.path = node, method.upper(), path
        self.parameters = [resolved(each) for each in item.get("parameters", []) + item[method].get("parameters", [])]
        content = resolved(item[method].get("requestBody", {})).get("content", {})
        self.takes_form = FORM in content
        self.is_open = path == "/v1/attempts/{attempt}" and bool(content)
        schemas = objects(content["application/json"]["schema"]) if content else []
        self.bodies = [(schema, base) for schema in schemas for base in (OPENS if self.is_open else [least(schema)])]

    def names(self, place: str, required: bool = False) -> list[str]:
        chosen = [each for each in self.parameters if each["in"] == place]
        return [each["name"] for each in chosen if each.get("required") or not required]

    def request(self, path: dict[str, str] | None = None, query: dict[str, str] | None = None) -> Request:
        values = PARAMETERS | ({"attempt": next(new_attempts)} if self.is_open else {}) | (path or {})
        target = re.sub(r"\{(\w+)\}", lambda name: quote(values[name[1]], safe=""), self.path)
        fields = {name: PARAMETERS[name] for name in self.names("query", required=True)} | (query or {})
        body = self.bodies[0][1] if self.bodies else None
        request = self.node.authorized(self.method, target + ("?" + urlencode(fields) if fields else ""), body)
        request.headers |= {name.lower(): PARAMETERS[name] for name in self.names("header", required=True)}
        return request

    def heads(self, text: Text) -> Iterator[tuple[str, Request]]:
        for name in self.names("path"):
            yield f"the path's {name}", self.request(path={name: text(URL_BYTES)})
        for name in [*self.names("query"), "unknown"]:
            yield f"the query's {name}", self.request(query={name: text(URL_BYTES)})
        yield "a parameter's name", self.request(query={text(URL_BYTES): "1"})
        for name in sorted(HEADERS | {name.lower() for name in self.names("header")}):
            request = self.request()
            request.headers[name] = text(HEAD_BYTES)
            # Some headers count only beside a body.
            request.body = request.body or ("{}" if name.startswith("content-") else "")
            yield f"the header {name}", request

    def members(self, text: Text) -> Iterator[tuple[str, Request]]:
        yield "the whole body", dataclasses.replace(self.request(), body=text(BODY_BYTES))
        for schema, base in self.bodies:
            for place, body in with_each_member(schema, base, text(BODY_BYTES)):
                yield place, dataclasses.replace(self.request(), body=json.dumps(body, ensure_ascii=False))
            for place, body in with_each_member(schema, base, text(FORM_BYTES)) if self.takes_form else []:
                request = dataclasses.replace(self.request(), body=as_form(body))
                request.headers["content-type"] = FORM
                yield f"the form's {place}", request

    def check_valid(self) -> None:
        """An input that is refused for another reason would not reach the code that reads the text."""
        # The operators' bodies name a member that does not exist, and platforms have their own part of the sweep.
        if not self.path.startswith("/v1/attempts/"):
            return
        for _, base in self.bodies:
            status, text = self.node.send(dataclasses.replace(self.request(), body=json.dumps(base)))
            assert status < 300 or status == 409, f"{self.method} {self.path} with {base} got {status} {text!r}"


def requests(node: Node, texts: dict[str, Text]) -> Iterator[tuple[str, Request]]:
    node.api("PUT", "/v1/attempts/decided", CODE)
    node.api("POST", "/v1/attempts/decided/callbacks", {"event": "outcome", "outcome": "verified", "call": "c"})
    for path, item in DESCRIPTION["paths"].items():
        for method in sorted(item.keys() - {"parameters"}):
            operation = Operation(node, method, path)
            operation.check_valid()
            for name, text in texts.items():
                for place, request in itertools.chain(operation.heads(text), operation.members(text)):
                    yield f"{operation.method} {path}: {name} in {place}", request
