"""A backend and an IVR that use the cluster through its balancer. They never retry, so every failure counts."""

import contextlib
import http.client
import itertools
import json
import ssl
import threading
import urllib.parse
import xml.etree.ElementTree as ElementTree
from collections.abc import Iterator
from pathlib import Path

from kit.signer import twilio_headers
from kube import listed

CODE = "482913"
ORIGIN = "https://verdict.example"
TARGET = "https://bank.example/ivr/verified"
TWILIO_SECRET = "0123456789abcdef" * 2
PAUSE_SECONDS = 0.1
# How many verifications use one list of the balancer's pods.
ENDPOINTS_LIFETIME = 10


def balancer_addresses() -> list[str]:
    """No kube-proxy runs, so a client picks from the Service's ready endpoints itself."""
    slices = listed("endpointslices", "--selector", "kubernetes.io/service-name=balancer")
    endpoints = [endpoint for part in slices for endpoint in part["endpoints"] or []]
    return [endpoint["addresses"][0] for endpoint in endpoints if endpoint["conditions"]["ready"]]


class Traffic:
    def __init__(self, home: Path) -> None:
        self.cluster_file = home / "prod/cluster.json"
        self.token = json.loads(self.cluster_file.read_text())["tokens"]["ingest"]
        self.tls = ssl.create_default_context(cafile=home / "verdict.example.pem")
        self.tls.check_hostname = False
        self.numbers = itertools.count(1)
        self.outcomes: dict[str, str] = {}

    def send(self, address: str, method: str, path: str, body: object = None, token: str = "") -> tuple[int, dict]:
        headers = {"Authorization": f"Bearer {token or self.token}", "Content-Type": "application/json"}
        with contextlib.closing(http.client.HTTPSConnection(address, timeout=30, context=self.tls)) as connection:
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
        return response.status, json.loads(text) if text.startswith("{") else {"text": text}

    def open(self, address: str, attempt: str) -> tuple[int, dict]:
        body = {"flow": "login", "subject": attempt, "challenge": {"digits": CODE, "max_tries": 1}}
        return self.send(address, "PUT", f"/v1/attempts/{attempt}", body)

    def verify(self, address: str) -> None:
        """Every fifth caller enters a wrong code."""
        number = next(self.numbers)
        attempt = f"va_{number}"
        digits, state = (CODE, "verified") if number % 5 else ("000000", "rejected")
        status, body = self.open(address, attempt)
        assert status == 201, f"the open of {attempt} got {status} {body}"
        entry = {"call": f"call_{number}", "event": "digits", "sequence": 1, "digits": digits}
        status, body = self.send(address, "POST", f"/v1/attempts/{attempt}/callbacks", entry)
        assert (status, body.get("state")) == (200, state), f"the code of {attempt} got {status} {body}"
        self.outcomes[attempt] = state

    @contextlib.contextmanager
    def flowing(self) -> Iterator[None]:
        stop = threading.Event()
        failures: list[Exception] = []

        def play() -> None:
            while not stop.is_set():
                addresses = balancer_addresses() or ["the balancer has no ready pod"]
                for address in itertools.islice(itertools.cycle(addresses), ENDPOINTS_LIFETIME):
                    try:
                        self.verify(address)
                    except Exception as failure:
                        failures.append(failure)
                    stop.wait(PAUSE_SECONDS)

        before = len(self.outcomes)
        thread = threading.Thread(target=play, daemon=True)
        thread.start()
        yield
        assert thread.is_alive(), "the traffic has stopped"
        stop.set()
        thread.join()
        assert not failures, f"{len(failures)} verifications failed: {failures[:5]}"
        assert len(self.outcomes) > before

    def check_outcomes(self, expected: dict[str, str]) -> None:
        token = json.loads(self.cluster_file.read_text())["tokens"]["read"]
        for (attempt, state), address in zip(expected.items(), itertools.cycle(balancer_addresses()), strict=False):
            status, body = self.send(address, "GET", f"/v1/attempts/{attempt}", token=token)
            assert (status, body.get("state")) == (200, state), f"{attempt} was {state}: {status} {body}"


class Caller:
    """A call through Twilio, which has heard the prompt. An error would end it, so every response must be 200."""

    def __init__(self, traffic: Traffic, address: str, attempt: str) -> None:
        body = {"flow": "login", "subject": attempt, "challenge": {"digits": CODE}, "targets": {"verified": TARGET}}
        assert traffic.send(address, "PUT", f"/v1/attempts/{attempt}", body)[0] == 201
        self.tls = traffic.tls
        self.url = f"{ORIGIN}/v1/callbacks/twilio/{attempt}"
        self.keys: dict[str, str] = {}
        self.is_held = False
        self.go_on(address)

    def go_on(self, address: str) -> None:
        """Sends the request that the last document has asked for."""
        form = {"AccountSid": "AC" + "0" * 32, "CallSid": "CA" + "0" * 32, "CallStatus": "in-progress"} | self.keys
        headers = twilio_headers(TWILIO_SECRET, self.url, form)
        with contextlib.closing(http.client.HTTPSConnection(address, timeout=15, context=self.tls)) as connection:
            connection.request("POST", self.url.removeprefix(ORIGIN), urllib.parse.urlencode(form), headers)
            response = connection.getresponse()
            text = response.read().decode()
        assert response.status == 200, f"{self.url} got {response.status} {text}"
        document = ElementTree.fromstring(text)
        gather = document.find("Gather")
        link = document.findtext("Redirect") if gather is None else gather.get("action")
        assert link, f"the call has ended: {text}"
        self.url = urllib.parse.urljoin(self.url, link).partition("#")[0]
        self.keys = {} if gather is None else {"Digits": CODE}
        self.is_held = response.getheader("Verdict-Pending") == "hold"
