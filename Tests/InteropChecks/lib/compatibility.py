"""Lists the changes between two OpenAPI descriptions that break a client of the older one.

Usage: compatibility.py OLD NEW
"""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

Node = dict[str, Any]
METHODS = ("get", "put", "post", "delete", "options", "head", "patch")
# The ends of the changes that the changelog announces. This value appears only once an operator configures it.
INTENDED = (".stream: the enum gains disputes",)


def inline(node: Any, document: Node) -> Any:
    """Replaces each reference by its target. No schema may contain itself."""
    if isinstance(node, list):
        return [inline(item, document) for item in node]
    if not isinstance(node, dict):
        return node
    target = {}
    if "$ref" in node:
        target = document
        for key in node["$ref"].split("/")[1:]:
            target = target[key]
        target = inline(target, document)
    return target | {str(key): inline(value, document) for key, value in node.items() if key != "$ref"}


def alternatives(schema: Node) -> list[Node]:
    """Splits a schema into forms that each have one type at most."""
    if "allOf" in schema:
        sys.exit("compatibility.py cannot compare allOf; list the members in the schema itself")
    for key in ("oneOf", "anyOf"):
        if key in schema:
            shared = {name: value for name, value in schema.items() if name != key}
            if any(shared.keys() & option.keys() & {"required", "properties"} for option in schema[key]):
                sys.exit(f"compatibility.py cannot compare members beside {key}; list them in each of its options")
            return [form for option in schema[key] for form in alternatives(shared | option)]
    types = schema.get("type")
    return [schema | {"type": name} for name in types] if isinstance(types, list) else [schema]


def values(schema: Node) -> list[Any] | None:
    return [schema["const"]] if "const" in schema else schema.get("enum")


def compare_schemas(old: Node, new: Node, where: str, is_response: bool) -> Iterator[str]:
    """Each form that the sender may use needs a form that the receiver accepts."""
    olds, news = alternatives(old), alternatives(new)
    for sent in news if is_response else olds:
        accepted = [form for form in (olds if is_response else news) if form.get("type") in (None, sent.get("type"))]
        pairs = [(form, sent) if is_response else (sent, form) for form in accepted]
        no_match = [f"{where}: the type {sent.get('type', 'any')} is {'new' if is_response else 'gone'}"]
        yield from min((list(compare_forms(*pair, where, is_response)) for pair in pairs), key=len, default=no_match)


def compare_forms(old: Node, new: Node, where: str, is_response: bool) -> Iterator[str]:
    sender, receiver = (new, old) if is_response else (old, new)
    if (accepted := values(receiver)) is not None:
        for value in values(sender) or ["any other value"]:
            if value not in accepted:
                yield f"{where}: the enum {'gains' if is_response else 'loses'} {value}"
    for name in receiver.get("required", []):
        if name not in sender.get("required", []):
            yield f"{where}.{name} is {'no longer' if is_response else 'now'} required"
    for key in ("properties", "patternProperties"):
        for name, member in old.get(key, {}).items():
            if name not in new.get(key, {}):
                yield f"{where}.{name} is gone"
            elif isinstance(member, dict):
                yield from compare_schemas(member, new[key][name], f"{where}.{name}", is_response)
    for key in ("items", "additionalProperties"):
        if isinstance(old.get(key), dict):
            yield from compare_schemas(old[key], new.get(key) or {}, f"{where}[]", is_response)


def as_object(members: Node) -> Node:
    """Parameters, headers and media types follow the same rules as an object's members."""
    return {
        "properties": {name: member.get("schema", {}) for name, member in members.items()},
        "required": [name for name, member in members.items() if member.get("required")],
    }


def request_schema(path: Node, method: str) -> Node:
    parameters = path.get("parameters", []) + path[method].get("parameters", [])
    members = {f"{parameter['in']}.{parameter['name']}": parameter for parameter in parameters}
    if body := path[method].get("requestBody"):
        members["body"] = body | {"schema": as_object(body["content"])}
    return as_object(members)


def response_schema(path: Node, method: str) -> Node:
    statuses = path[method].get("responses", {}).items()
    return {"properties": {code: as_object(it.get("headers", {}) | it.get("content", {})) for code, it in statuses}}


def breaking_changes(old: Node, new: Node) -> Iterator[str]:
    old, new = inline(old, old), inline(new, new)
    for section in ("paths", "webhooks"):
        # Verdict sends a webhook's request, so the roles are swapped.
        is_webhook = section == "webhooks"
        for name, before in old.get(section, {}).items():
            after = new.get(section, {}).get(name, {})
            for method in (method for method in METHODS if method in before):
                route = f"{method.upper()} {name}"
                if method not in after:
                    yield f"{route} is gone"
                    continue
                requests = request_schema(before, method), request_schema(after, method)
                yield from compare_schemas(*requests, f"{route} request", is_webhook)
                responses = response_schema(before, method), response_schema(after, method)
                yield from compare_schemas(*responses, f"{route} response", not is_webhook)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    changes = dict.fromkeys(breaking_changes(*(yaml.safe_load(Path(name).read_text()) for name in sys.argv[1:])))
    if breaks := [change for change in changes if not change.endswith(INTENDED)]:
        sys.exit("\n".join(["These changes break existing clients; add a new optional member instead:", *breaks]))
