"""Plays callers through each recipe in docs/connect, and compares what they are told with the attempts."""

import functools
import itertools
import json
import os
import re
import signal
import threading
import time
import uuid
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Any
from urllib.parse import quote

import asterisk
from caller import OPENER_TOKEN, TOKEN, Caller, block, curl, origins
from dialplan import dialplan

from cluster import NODES, Cluster, local_cluster, substitute, wait_until

CODE = "004213"
# Plays one call and returns its result.
Recipe = Callable[[Cluster, Caller], str]


def connect(_cluster: Cluster, caller: Caller) -> str:
    """Follows the manual's table of blocks; every invocation is retried once, as Connect may do."""
    function: dict[str, Any] = {"__name__": __name__}
    exec(Path("cluster/examples/amazon_connect.py").read_text(), function)
    function["PATIENCE_SECONDS"] = caller.patience
    parameters = {"attempt": caller.attempt, "memo": "new", "digits": ""}
    event = {"Details": {"ContactData": {"ContactId": str(uuid.uuid4())}, "Parameters": parameters}}
    while True:
        output = function["handler"](event, None)
        if output["result"] not in ("hold", "unavailable"):
            output = function["handler"](event, None)
        assert all(isinstance(value, str) for value in output.values()), output
        parameters["memo"] = output["memo"]
        match output["result"]:
            case "again":
                pass
            case "speak" | "gather":
                if spoken := output["code" if output["result"] == "speak" else "drawn"]:
                    caller.heard.append(spoken.replace(", ", ""))
                parameters["digits"] = caller.enter() or "Timeout"
            case "hold":
                caller.holds += 1
                time.sleep(0.2)
            case result:
                return result


def data_action(cluster: Cluster, origin: str, inputs: dict[str, str]) -> dict[str, Any] | None:
    request, response = (json.loads(block("json"))[part] for part in ("request", "response"))

    def fill(template: str) -> str:
        text = template.replace("${credentials.token}", TOKEN)
        return re.sub(r'\$esc\.uriEncode\("\$\{input\.(\w+)\}"\)', lambda match: quote(inputs[match[1]], safe=""), text)

    url = origin + fill(request["requestUrlTemplate"]).partition(".example.com")[2]
    body = fill(request["requestTemplate"] if "digits" in inputs else block("velocity"))
    headers = [f"{name}: {fill(value)}" for name, value in request["headers"].items()]
    reply = json.loads(curl(cluster, url, body, [*headers, "Transfer-Encoding: chunked"]) or "{}")
    if "next" not in reply:
        return None

    def translate(match: re.Match[str]) -> str:
        try:
            names = response["translationMap"][match[1]].split(".")[1:]
            return json.dumps(functools.reduce(lambda value, name: value[name], names, reply))
        except KeyError:
            return response["translationMapDefaults"][match[1]]

    return json.loads(re.sub(r"\$\{(\w+)\}", translate, response["successTemplate"]))


def genesys(cluster: Cluster, caller: Caller) -> str:
    """Follows the manual's numbered steps."""
    call = {"attempt": caller.attempt, "call": f"{uuid.uuid4()}+1/2%3@[2001:db8::1]"}
    waits, silences = False, 0

    def send(**inputs: str) -> dict[str, Any] | None:
        for _ in itertools.count() if waits or "digits" in inputs else range(max(1, caller.patience // 5)):
            for origin in origins(cluster):
                if output := data_action(cluster, origin, call | inputs):
                    return output
            caller.holds += 1
            time.sleep(0.2)
        return None

    output = send(event="answered")
    while output:
        if output["verified"] or output["agent"]:
            return "verified" if output["verified"] else "agent"
        if output["action"] not in ("gather", "wait"):
            return "refused"
        if silences == 3:
            return "silent"
        waits |= output["action"] == "wait" or output["code"] != ""
        if output["action"] == "wait":
            time.sleep(0.2)
            output = send(event="poll")
            continue
        if output["code"]:
            caller.heard.append(output["code"])
        entry = caller.enter()
        if re.fullmatch("[0-9*#]+", entry):
            silences = 0
            output = (len(entry) == 1 or send(event="poll")) and send(digits=entry, step=str(output["step"]))
        else:
            silences += 1
            output = send(event="agent" if silences == 3 and not waits else "poll")
    return "unavailable"


def api(cluster: Cluster, method: str, path: str, body: object = None) -> Any:
    """Asks node 2, which always runs, until it has a majority."""

    def ask() -> Any:
        status, text = cluster.request(2, method, f"/v1/attempts/{path}", body, "ingest" if body else "read")
        assert status < 300 or status == 503, text
        return status < 300 and json.loads(text)

    return wait_until(f"{method} {path} is answered", ask)


class Call:
    """A call in a thread of its own, and the result and state that must follow from it."""

    def __init__(self, cluster: Cluster, recipe: Recipe, caller: Caller, result: str, state: str) -> None:
        self.cluster, self.caller, self.expected = cluster, caller, (result, state)
        self.result: Future[str] = Future()

        def run() -> None:
            try:
                self.result.set_result(recipe(cluster, caller))
            except Exception as error:
                self.result.set_exception(error)

        threading.Thread(target=run, daemon=True).start()

    def check(self) -> None:
        result = self.result.result(120)
        found = (result, api(self.cluster, "GET", self.caller.attempt)["state"])
        assert found == self.expected and not self.caller.entries, (self.caller, found)
        print(f"{self.caller.attempt}: {result}", flush=True)


def opened(cluster: Cluster, recipe: Recipe, name: str, flow: str = "login", code: str = CODE) -> str:
    attempt = f"{recipe.__name__}-{name}"
    api(cluster, "PUT", attempt, {"flow": flow} | ({"challenge": {"digits": code}} if code else {}))
    return attempt


def outage(cluster: Cluster, recipes: list[Recipe]) -> None:
    """Pauses nodes 1 and 3 once every caller is prompted. Node 1 stays paused until all calls have ended."""
    # The last case is a single key, which is sent without a poll: it gets 503 and is queued.
    cases = [("held", CODE, 30, "verified"), ("given-up", CODE, 2, "unavailable"), ("in-doubt", "7", 2, "verified")]
    prompted = threading.Barrier(len(recipes) * len(cases) + 1, timeout=60)
    attempts = [(recipe, opened(cluster, recipe, case[0], code=case[1]), case) for recipe in recipes for case in cases]
    calls = []
    for recipe, attempt, (_, code, patience, result) in attempts:
        caller = Caller(attempt, [code], patience, lambda: (prompted.wait(), prompted.wait()))
        calls.append(Call(cluster, recipe, caller, result, "open" if result == "unavailable" else result))
    prompted.wait()
    for node in (1, 3):
        cluster.processes[f"node-{node}"].send_signal(signal.SIGSTOP)
    prompted.wait()
    time.sleep(12)
    for call in calls:
        if call.expected[0] == "unavailable":
            call.result.result(60)
        else:
            wait_until("the caller is held", lambda call=call: call.caller.holds or call.result.done())
            assert not call.result.done(), call.caller
    cluster.processes["node-3"].send_signal(signal.SIGCONT)
    for call in calls:
        call.result.result(120)
    # Node 1 now reads the requests that timed out at it.
    cluster.processes["node-1"].send_signal(signal.SIGCONT)
    for node in NODES:
        wait_until("the node is ready", lambda node=node: cluster.get(node, "/readyz")[0] == 200)
        wait_until("its intake is empty", lambda node=node: b"intake_records 0\n" in cluster.get(node, "/metrics")[1])
    for call in calls:
        call.check()


def endings(cluster: Cluster, recipe: Recipe) -> None:
    def call(name: str, entries: list[str], result: str, state: str, flow: str = "login", code: str = CODE) -> Call:
        return Call(cluster, recipe, Caller(opened(cluster, recipe, name, flow, code), entries), result, state)

    calls = [
        # Only the two wrong entries use a try, and each of them resets the count of silences.
        call("right", ["", "48291A", "111111", "48291A", "1*1*1*", CODE], "verified", "verified"),
        call("wrong", ["111111"] * 3, "refused", "rejected"),
        call("silent", ["", "48291A", ""], "silent", "open"),
        call("agent", ["", "", ""], "agent", "open", "helped"),
        call("agent-key", ["0"], "agent", "open", "helped"),
        call("full-prompt", ["", "111111", CODE], "verified", "verified", "full"),
        call("fraud-key", ["9"], "refused", "rejected", "full"),
    ]
    if recipe is not genesys:
        calls.append(call("drawn", ["", "1", "heard"], "verified", "verified", "drawn", ""))
    if recipe not in (connect, genesys):
        caller = Caller(f"{recipe.__name__}-opens", [CODE], opens_with=CODE)
        calls.append(Call(cluster, recipe, caller, "verified", "verified"))

    confirm = call("confirm", [], "verified", "verified", "app", "")
    wait_until("the call waits", lambda: api(cluster, "GET", f"{confirm.caller.attempt}/timeline")["entries"][1:])
    api(cluster, "POST", f"{confirm.caller.attempt}/callbacks", {"event": "outcome", "outcome": "verified"})

    def type_code() -> None:
        if listener.heard:
            url = f"{origins(cluster)[1]}/v1/attempts/{listener.attempt}/callbacks"
            headers = [f"Authorization: Bearer {TOKEN}", "Idempotency-Key: typed"]
            body = f"event=digits&digits={listener.heard[0]}"
            wait_until("the code is typed", lambda: "next" in curl(cluster, url, body, headers))

    listener = Caller(opened(cluster, recipe, "speak", "otp", ""), ["1", ""], before_entry=type_code)
    for each in (*calls, confirm, Call(cluster, recipe, listener, "verified", "verified")):
        each.check()
    if recipe not in (connect, genesys):
        timeline = f"{calls[0].caller.attempt}/timeline"
        wait_until("the hang-up is reported", lambda: api(cluster, "GET", timeline)["entries"][-1]["event"] == "ended")
    Call(cluster, recipe, Caller(calls[0].caller.attempt, []), "refused", "verified").check()
    assert recipe(cluster, Caller("unknown", [], patience=2)) == "unavailable"


def call_across_nodes(cluster: Cluster) -> None:
    """Reports a call under its SIP Call-ID. Each entry goes to another node, and is then repeated at node 1."""
    call = f"{uuid.uuid4().hex}@192.0.2.1"

    def ask(node: int, path: str, body: object = None) -> Any:
        def attempt() -> Any:
            method, role = ("POST", "ingest") if body else ("GET", "read")
            status, text = cluster.request(node, method, f"/v1/attempts{path}", body, role)
            assert status in (200, 201, 503), (status, text)
            return status != 503 and json.loads(text)

        return wait_until(f"{path} is answered", attempt)

    def report(node: int, event: str, **fields: str) -> Any:
        return ask(node, "/across/callbacks?hold_ms=2000", {"call": call, "event": event} | fields)

    ask(1, "/across", {"flow": "login", "challenge": {"digits": CODE}})
    answer = report(1, "answered")
    for node, digits, tries in ((2, "975310", 3), (3, CODE, 2)):
        assert (answer["next"]["action"], answer["next"]["tries_left"]) == ("gather", tries), answer
        entry = {"sequence": str(answer["next"]["step"]), "digits": digits}
        answer = report(node, "digits", **entry)
        assert report(1, "digits", **entry) == answer
    assert answer["state"] == "verified" and answer["call_verified"], answer
    assert report(2, "ended")["state"] == "verified"
    found = wait_until("the search finds the call", lambda: ask(3, f"?call={quote(call, safe='')}")["attempts"])
    assert [attempt["outcome"]["verified_call"] for attempt in found] == [call], found


def main() -> None:
    with local_cluster() as cluster:
        clients = {
            "ivr": {"tokens": [TOKEN], "scopes": ["report", "speak"]},
            "pbx": {"tokens": [OPENER_TOKEN], "scopes": ["open", "report"]},
        }
        secrets = substitute(cluster.secrets, {"digest_key:": f"clients: {json.dumps(clients)}, digest_key:"})
        (cluster.directory / "secrets.json5").write_text(secrets)
        helped = 'helped: { kind: "code", digits: 6, agent_key: "0", agent_url: "https://bank.example/agent" },'
        full = 'full: { kind: "code", full_prompt: true, fraud_key: "9" },'
        drawn = 'drawn: { kind: "approve", drawn_digits: 3 },'
        cluster.configure({"login: {": helped + full + drawn + " login: {"})
        cluster.start(*NODES)
        os.environ.update(VERDICT_NODES=",".join(origins(cluster)), VERDICT_TOKEN=TOKEN, VERDICT_CA=str(cluster.ca))
        recipes: list[Recipe] = [connect, genesys, dialplan]
        if prefix := os.environ.get("ASTERISK_PREFIX"):
            asterisk.start(cluster, Path(prefix))
            recipes.append(asterisk.asterisk)
        call_across_nodes(cluster)
        outage(cluster, recipes)
        cluster.stop(1, signal.SIGKILL)
        for recipe in recipes:
            endings(cluster, recipe)


if __name__ == "__main__":
    main()
