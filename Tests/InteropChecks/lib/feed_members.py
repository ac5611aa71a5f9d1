"""Serves items with every member of the given API description, and expects the commands to print them unchanged."""

import itertools
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

import yaml
from kit.server import Handler, Server

SCHEMAS = yaml.safe_load(Path(sys.argv[1]).read_text())["components"]["schemas"]
# Values differ, so that swapped members show too.
numbers = itertools.count(1)


def example(schema):
    match schema:
        case {"$ref": reference}:
            return example(SCHEMAS[reference.split("/")[-1]])
        case {"const": value} | {"enum": [value, *_]} | {"examples": [value, *_]}:
            return value
        case {"oneOf": [first, *_]} | {"anyOf": [first, *_]}:
            return example(first)
        case {"properties": members}:
            return {name: example(member) for name, member in members.items()}
        case {"additionalProperties": dict(member)}:
            return {"name": example(member)}
        case {"items": item}:
            return [example(item)]
        case {"type": [first, *_]}:
            return example({"type": first})
        case {"type": "string"}:
            return f"text{next(numbers):04}"
        case {"type": "integer" | "number"}:
            return next(numbers)
        case {"type": "boolean"}:
            return True
    sys.exit(f"Cannot make a value for {schema}; give it `examples` in {sys.argv[1]}.")


PAGES = {"feed": example(SCHEMAS["FeedPage"]), "alerts": example(SCHEMAS["AlertPage"])}


class Node(Handler):
    def do_GET(self):
        self.respond(200, PAGES[urlsplit(self.path).path.removeprefix("/v1/")])


address = f"127.0.0.1:{Server(Node).port}"
url = f"http://{address}"
node = {"node": 1, "region": "local", "http": url, "public": url, "peer": address, "data": "data"}
faults = []
with tempfile.NamedTemporaryFile("w", suffix=".json") as cluster:
    json.dump({"nodes": [node], "tokens": {"read": "token"}}, cluster)
    cluster.flush()
    for stream, page in PAGES.items():
        command = [os.environ["VERDICT_BINARY"], stream, "--json", "--limit", "1", "--cluster", cluster.name]
        served, printed = page["items"][0], json.loads(subprocess.check_output(command, timeout=60))
        print(f"{stream}: {printed}")
        faults += [
            f"verdict {stream} --json drops or changes {name}: served {served.get(name)}, printed {printed.get(name)}"
            for name in served | printed
            if served.get(name) != printed.get(name)
        ]
if faults:
    sys.exit("\n".join([*faults, 'See "Add a member to an outcome" in docs/internals/contributing.md.']))
