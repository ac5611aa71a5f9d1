"""One node that knows every platform and carrier."""

import contextlib
import http.client
import json
import os
import re
import secrets
import socket
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from cluster import free_base_port, new_webhook_secret, substitute, wait_until

CARRIERS = ("twilio", "signalwire", "telnyx", "vonage", "plivo", "jambonz", "bandwidth", "asterisk")
SCOPES = ["open", "report", "decide", "speak", "dial", "read", "operate"]


@dataclass
class Request:
    method: str
    target: str
    headers: dict[str, str] = field(default_factory=dict)
    body: str = ""

    def encode(self, host: str) -> bytes:
        body = self.body.encode()
        headers = {"host": host, "content-length": str(len(body))} | self.headers
        head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"{self.method} {self.target} HTTP/1.1\r\n{head}\r\n".encode() + body


class Node:
    def __init__(self, directory: Path, services: str) -> None:
        self.directory = directory
        self.binary = os.environ["VERDICT_BINARY"]
        base = free_base_port()
        self.port = base + 1
        self.origin = f"http://127.0.0.1:{self.port}"
        self.token = secrets.token_hex(24)
        self.connection: socket.socket | None = None
        init = ["local", "init", "--nodes", "1", "--dir", str(directory), "--base-port", str(base)]
        subprocess.run([self.binary, *init], stdout=subprocess.DEVNULL, check=True)
        self.credentials = json.loads((directory / "cluster.json").read_text())["providers"]
        self.write_settings(services)
        self.write_secrets()

    def write_settings(self, services: str) -> None:
        carriers = [
            {"name": name, "provider": name, "from": "+15005550001", "api": services, "calls_per_second": 1000}
            | ({"application": "a"} if name in ("telnyx", "vonage", "bandwidth") else {})
            | ({"endpoint": "PJSIP/{number}@trunk"} if name == "asterisk" else {})
            for name in CARRIERS
        ]
        sections = {
            "dialing": {"allowed_prefixes": ["+1"], "max_calls_per_hour": 100_000, "carriers": carriers},
            "webhooks": {"crm": {"url": f"{services}/hook", "flows": ["delivered"]}},
            "checkers": {"bank": {"url": f"{services}/check", "timeout_ms": 10000}},
            "timers": {"disk_stall_seconds": 60},
            "journal": {"segment_mib": 4},
        }
        flows = 'pin: {kind: "code", checker: "bank", max_failures: 100}, delivered: {kind: "confirm"},'
        path = self.directory / "node-1.json5"
        text = re.sub(r"(?ms)^  dialing: \{.*?^  \},", "", path.read_text())
        path.write_text(substitute(text, {"flows: {": f"{json.dumps(sections)[1:-1]}, flows: {{{flows}"}))

    def write_secrets(self) -> None:
        key = subprocess.run(["openssl", "genrsa", "2048"], capture_output=True, text=True, check=True).stdout
        secret = secrets.token_hex(16)
        with_password = {"account": "AC1", "password": secret}
        with_token = {"account": "AC1", "token": secret}
        carriers = dict.fromkeys(("twilio", "signalwire", "plivo"), with_password)
        carriers |= dict.fromkeys(("telnyx", "jambonz"), with_token)
        carriers["vonage"] = {"private_key": key}
        carriers["bandwidth"] = {"account": "AC1", "client_id": "sweep", "client_secret": secret}
        carriers["asterisk"] = {"username": "sweep", "password": secret}
        sections = {
            "carriers": carriers,
            "webhooks": {"crm": {"secrets": [new_webhook_secret()]}},
            "checkers": {"bank": {"secrets": [new_webhook_secret()]}},
            "clients": {"sweep": {"tokens": [self.token], "scopes": SCOPES}},
        }
        path = self.directory / "secrets.json5"
        text = re.sub(r"(?m)^  carriers: .*", "", path.read_text())
        path.write_text(substitute(text, {"digest_key:": f"{json.dumps(sections)[1:-1]}, digest_key:"}))

    @contextlib.contextmanager
    def running(self, wrapper: list[str]) -> Iterator[int]:
        """Yields the process ID."""
        command = [*wrapper, self.binary, "serve", "--config", str(self.directory / "node-1.json5")]
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        log = self.directory / "node.log"
        with log.open("wb") as file, subprocess.Popen(command, stdout=file, stderr=file, env=environment) as process:
            try:
                wait_until("the node is ready", lambda: self.send(Request("GET", "/readyz"))[0] == 200)
                yield process.pid
                assert process.poll() is None, "the node has stopped"
            except BaseException:
                print(*(line[:300] for line in log.read_text().splitlines()[-10:]), sep="\n")
                raise
            finally:
                process.kill()

    def send(self, request: Request) -> tuple[int, bytes]:
        connection = self.connection or socket.create_connection(("127.0.0.1", self.port), timeout=300)
        self.connection = None
        connection.sendall(request.encode(self.origin.removeprefix("http://")))
        with http.client.HTTPResponse(connection, method=request.method) as response:
            response.begin()
            body = response.read()
        if response.will_close:
            connection.close()
        else:
            self.connection = connection
        return response.status, body

    def authorized(self, method: str, target: str, body: object = None) -> Request:
        headers = {"authorization": f"Bearer {self.token}", "content-type": "application/json"}
        return Request(method, target, headers, "" if body is None else json.dumps(body, ensure_ascii=False))

    def api(self, method: str, target: str, body: object = None) -> Any:
        status, text = self.send(self.authorized(method, target, body))
        assert status < 300, f"{method} {target}: {status} {text!r}"
        return json.loads(text)
