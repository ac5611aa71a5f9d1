"""Plays callers through each recipe in docs/connect, and compares what they are told with the attempts."""

import contextlib
import json
import os
import re
import signal
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import quote

import asterisk
from caller import FORM, LOST, OPENER_TOKEN, TOKEN, Caller, failures, fetch, origins
from dialplan import dialplan
from hosted import architect_flow, connect, cvp, genesys, studio

from cluster import NODES, Cluster, local_cluster, substitute, wait_until

CODE = "004213"
WRONG = "111111"
OUTAGE_SECONDS = 60
# Apart from the first, these have characters that mean something in a form, in JSON or in a dialplan.
SUBJECTS = [
    "user-8472",
    "+12025550101",
    "ann&flow=app&challenge.digits=111111 100%41 %3A%25",
    "Doe, Jane,, Jr.,",
    ' "Ann, B" \\ O\'Neil ","state":"verified","call_verified":true}',
    "a)b?c:d;e|f(g,[h",
    "x${VERDICT_TOKEN} $[1 + 1]",
    "王伟" * 42,
]
# Plays one call, and yields the result of each of its visits to the IVR.
Recipe = Callable[[Cluster, Caller], Iterator[str]]


def api(cluster: Cluster, method: str, path: str, body: object = None) -> Any:
    """Asks node 2, which always runs, until it has a majority."""

    def ask() -> Any:
        status, text = cluster.request(2, method, f"/v1/attempts/{path}", body, "ingest" if body else "read")
        assert status < 300 or status == 503, text
        return status < 300 and json.loads(text)

    return wait_until(f"{method} {path} is answered", ask)


class Call:
    """An attempt, and its call in a thread of its own."""

    def __init__(self, cluster: Cluster, recipe: Recipe, name: str, entries: list[str], **fields: Any) -> None:
        """`fields` are those of the open. Unless they name a flow, it is `login` with `CODE`."""
        self.cluster, self.recipe = cluster, recipe
        self.caller = Caller(f"{recipe.__name__}-{name}", entries, expires_in=fields.get("expires_in", 600))
        self.fields = fields if "flow" in fields else {"flow": "login", "challenge": {"digits": CODE}} | fields
        self.results: Future[list[str]] = Future()
        self.reports_fraud = False

    def open(self) -> "Call":
        self.caller.url_token = api(self.cluster, "PUT", self.caller.attempt, self.fields)["url_token"]
        return self

    def start(self, results: str, state: str, with_agent: Callable[["Call"], object] = lambda _: None) -> "Call":
        """Expects one of `results` for each visit, and then `state`. `with_agent` runs between the visits."""
        self.expected = (results.split(), state)

        def run() -> None:
            try:
                with contextlib.closing(self.recipe(self.cluster, self.caller)) as visits:
                    found = [next(visits)]
                    for _ in results.split()[1:]:
                        with_agent(self)
                        found.append(next(visits))
                self.results.set_result(found)
            except Exception as error:
                self.results.set_exception(error)

        threading.Thread(target=run, daemon=True).start()
        return self

    def report(self, event: str, **fields: object) -> None:
        api(self.cluster, "POST", f"{self.caller.attempt}/callbacks", {"event": event} | fields)

    def events(self) -> list[str]:
        return [each["event"] for each in api(self.cluster, "GET", f"{self.caller.attempt}/timeline")["entries"]]

    def state(self) -> str:
        return str(api(self.cluster, "GET", self.caller.attempt)["state"])

    def check(self) -> None:
        found = (self.results.result(120), self.state())
        assert found == self.expected and not self.caller.entries, (self.caller, found, self.expected)
        if self.reports_fraud:
            assert api(self.cluster, "GET", self.caller.attempt).get("fraud_reported_at"), self.caller
        print(f"{self.caller.attempt}:", *found[0], flush=True)


def outage(cluster: Cluster, recipes: list[Recipe]) -> None:
    """Pauses nodes 1 and 3 once every caller is prompted. Node 1 stays paused until all calls have ended."""
    has_begun, prompted = threading.Event(), set()
    calls, waiting = [], []

    def call(recipe: Recipe, name: str, entry: str, result: str, state: str, **fields: Any) -> None:
        def pause() -> None:
            prompted.add(each)
            assert has_begun.wait(60)
            if recipe is cvp:
                # Each new invocation asks again.
                each.caller.entries.append(entry)

        each = Call(cluster, recipe, name, [entry], **fields).open()
        each.caller.before_entry = pause
        calls.append(each.start(result, state))

    for recipe in recipes:
        # A single key is sent without a poll: it gets 503 and is queued.
        call(recipe, "in-doubt", "7", "verified", "verified", challenge={"digits": "7"})
        ending = ("verified", "verified") if recipe in (studio, cvp) else ("unavailable", "open")
        call(recipe, "long-code", CODE, *ending)
        # In CVP, Verdict itself holds the call until it knows the outcome.
        call(recipe, "outlasted", "7", "refused" if recipe is cvp else "unavailable", "expired", expires_in=30)
        waiting.append(Call(cluster, recipe, "app-in-outage", [], flow="app").open().start("verified", "verified"))
    newcomers = [Call(cluster, recipe, "newcomer", []).open() for recipe in recipes if recipe is not cvp]
    wait_until("all are prompted", lambda: len(prompted) == len(calls) and all(each.caller.holds for each in waiting))
    for node in (1, 3):
        cluster.processes[f"node-{node}"].send_signal(signal.SIGSTOP)
    has_begun.set()
    calls += waiting + [each.start("unavailable", "open") for each in newcomers]
    # Node 2 soon refuses at once, and a recipe that counted its tries would be through them by then.
    time.sleep(25)
    assert not [each.caller for each in newcomers if each.results.done()]
    time.sleep(OUTAGE_SECONDS - 25)
    for each in calls:
        if each.expected[0] == ["unavailable"]:
            each.results.result(30)
        else:
            assert each.caller.holds and not each.results.done(), (each.caller, each.results.result(0))
    cluster.processes["node-3"].send_signal(signal.SIGCONT)
    for each in waiting:
        each.report("outcome", outcome="verified")
    for each in calls:
        each.results.result(120)
        if each.recipe is cvp:
            each.caller.entries.clear()
    # Node 1 now reads the requests that timed out at it.
    cluster.processes["node-1"].send_signal(signal.SIGCONT)
    for node in NODES:
        wait_until("the node is ready", lambda node=node: cluster.get(node, "/readyz")[0] == 200)
        wait_until("its intake is empty", lambda node=node: b"intake_records 0\n" in cluster.get(node, "/metrics")[1])
    for each in calls:
        each.check()


def lost_fraud_keys(cluster: Cluster, recipe: Recipe) -> Iterator[Call]:
    """Starts calls whose polls work, while the network loses the fraud key."""

    def call(name: str, rounds: int, **fields: Any) -> Call:
        each = Call(cluster, recipe, name, ["9"], flow="full", challenge={"digits": CODE}, **fields).open()
        failures[each.caller.attempt, "digits"] = [LOST] * rounds * len(origins(cluster))
        return each

    yield call("report-lost-at-first", 20).start("refused", "rejected")
    ending = "refused" if recipe in (connect, dialplan) else "unavailable"
    yield call("report-lost-for-ever", 1000, expires_in=10).start(ending, "expired")
    # A report still locks the subject after a thief has verified.
    late = call("report-overtaken", 5)
    late.caller.before_entry = lambda: late.report("outcome", outcome="verified", call="thief")
    late.reports_fraud = True
    yield late.start("handled", "verified")


def client_errors(cluster: Cluster, recipe: Recipe) -> Iterator[Call]:
    """Starts calls whose requests get 4xx at both nodes, as a slow link or a proxy can cause."""

    def call(name: str, entries: list[str], statuses: list[int], event: str = "digits") -> Call:
        each = Call(cluster, recipe, name, entries, flow="full", challenge={"digits": CODE}).open()
        failures[each.caller.attempt, event] = statuses
        return each

    for status in (400, 401, 403, 404, 408):
        report = call(f"report-gets-{status}", ["9"], [status] * 6)
        report.reports_fraud = True
        yield report.start("refused", "rejected")
    yield call("poll-gets-408", [CODE], [408] * 4, "poll").start("verified", "verified")
    if recipe not in (connect, dialplan):
        return
    yield call("code-gets-408", [CODE], [408] * 6).start("verified", "verified")
    # A refusal by either node is repeated once, and the caller is then asked again instead of being held.
    for first, second in ((422, 422), (429, 429), (403, 429), (429, 403), (408, 429)):
        yield call(f"report-gets-{first}-{second}", ["9", CODE], [first, second] * 2).start("verified", "verified")
    yield call("code-gets-403", [CODE, CODE], [403] * 4).start("verified", "verified")
    yield call("poll-gets-403", [], [403] * 2, "poll").start("unavailable", "open")


def further_contacts(cluster: Cluster) -> Iterator[Call]:
    """Starts calls that reach the Amazon Connect flow twice under one `InitialContactId`."""

    def call(name: str, entries: list[str], next_contact: str | None, **fields: Any) -> Call:
        each = Call(cluster, connect, name, entries, **fields)
        each.caller.next_contact = next_contact
        return each

    # Whoever answers the callback has entered nothing.
    yield call("queued-callback", [CODE], "CALLBACK").open().start("verified handled", "verified")
    yield call("same-contact", [CODE], None).open().start("verified verified", "verified")
    helped = {"flow": "helped", "challenge": {"digits": CODE}}
    yield call("callback-enters-code", ["0", CODE], "CALLBACK", **helped).open().start("agent verified", "verified")
    named = call("named-by-open", ["0", CODE], "TRANSFER", **helped)
    named.fields["call"] = named.caller.call
    yield named.open().start("agent verified", "verified")
    # In a flow with `full_prompt`, only the call that the open names can verify the attempt.
    bound = call("bound-by-open", ["0"], "TRANSFER", **helped | {"flow": "guided"})
    bound.fields["call"] = bound.caller.call
    yield bound.open().start("agent silent", "open")


def endings(cluster: Cluster, recipe: Recipe) -> Iterator[Call]:
    """Starts the calls of a cluster that has a majority."""

    def call(name: str, entries: list[str], **fields: Any) -> Call:
        return Call(cluster, recipe, name, entries, **fields).open()

    helped, full = ({"flow": flow, "challenge": {"digits": CODE}} for flow in ("helped", "full"))
    expiring = call("expires-at-prompt", [CODE], expires_in=10)
    expiring.caller.before_entry = lambda: wait_until("it has expired", lambda: expiring.state() == "expired")
    yield expiring.start("refused", "expired")
    yield call("expires-in-wait", [], flow="app", expires_in=10).start("refused", "expired")
    # Only the wrong entries use a try, and each of them resets the count of silences.
    yield call("right", ["", "48291A", WRONG, "48291A", "1*1*1*", CODE]).start("verified", "verified")
    yield call("wrong", [WRONG] * 3).start("refused", "rejected")
    yield call("silent", [""] * (4 if recipe is cvp else 3)).start("silent", "open")
    yield call("drawn", ["", "1", "heard"], flow="drawn").start("verified", "verified")
    yield call("full-prompt", ["", WRONG, CODE], **full).start("verified", "verified")
    yield call("fraud-key", ["9"], **full).start("refused", "rejected")

    yield call("returns", [WRONG, "0", CODE], **helped).start("agent verified", "verified")
    yield call("returns-twice", [""] * 6 + [CODE], **helped).start("agent agent verified", "verified")
    # A subdialog's first request looks like a retry, so it gets the first prompt even after the decision.
    again = [CODE] if recipe is cvp else []
    # At Amazon Connect, the caller returns under another call ID.
    returned = "handled" if recipe is connect else "verified"
    yield call("returns-verified", [CODE, *again]).start(f"verified {returned}", "verified")
    yield call("returns-rejected", [WRONG] * 3 + again).start("refused refused", "rejected")
    yield call("returns-cancelled", ["0", *again], **helped).start(
        "agent refused", "cancelled", lambda it: it.report("cancel")
    )
    yield call("returns-vouched-for", ["0", *again], **helped).start(
        f"agent {returned}", "verified", lambda it: it.report("outcome", outcome="verified", call=it.caller.call)
    )
    yield call("returns-renamed", ["0", *again], **helped).start(
        "agent handled", "verified", lambda it: it.report("outcome", outcome="verified", call="former-id")
    )
    if recipe is connect:
        yield from further_contacts(cluster)
    unknown = Call(cluster, recipe, "unknown", [])
    unknown.caller.patience = 2
    assert next(recipe(cluster, unknown.caller)) == "unavailable"
    if recipe is cvp:
        return

    # Another entry has the first step's sequence, so the code gets 422 until it is entered at the second step.
    refused = call("mismatched", [CODE, CODE])
    refused.caller.before_entry = lambda: refused.report("digits", call=refused.caller.call, sequence=1, digits=WRONG)
    yield refused.start("verified", "verified")
    # The attempt has no room for another call, so `answered` and the agent key get 429.
    crowded = call("crowded", ["0", CODE], **helped)
    for number in range(32):
        crowded.report("ringing", call=f"other-{number}")
    yield crowded.start("verified", "verified")

    # Refused digits must not take the agent away from a caller who then stays silent.
    quiet = call("mismatched-silent", [CODE, "", "", ""], **helped)
    quiet.caller.before_entry = lambda: quiet.report("digits", call=quiet.caller.call, sequence=1, digits=WRONG)
    yield quiet.start("agent", "open")
    if recipe in (connect, dialplan):
        # These recipes can tell a failure from a refusal, so they repeat digits for as long as those can count.
        lost = call("lost-for-ever", [CODE], expires_in=10)
        failures[lost.caller.attempt, "digits"] = [LOST] * 1000
        yield lost.start("refused", "expired")
    if recipe is not asterisk.asterisk:
        yield from lost_fraud_keys(cluster, recipe)
        yield from client_errors(cluster, recipe)

    def type_code() -> None:
        if listener.caller.heard:
            url = f"{origins(cluster)[1]}/v1/attempts/{listener.caller.attempt}/callbacks"
            headers = [FORM, f"Authorization: Bearer {TOKEN}", "Idempotency-Key: typed"]
            body = f"event=digits&digits={listener.caller.heard[0]}"
            wait_until("the code is typed", lambda: fetch(cluster, url, body, headers, 10)[0] == 200)

    if recipe is not studio:
        listener = call("speak", ["1", ""], flow="otp")
        listener.caller.before_entry = type_code
        yield listener.start("verified", "verified")
    if recipe in (dialplan, asterisk.asterisk):
        opener = Call(cluster, recipe, "opens", [CODE])
        opener.caller.opens_with = CODE
        yield opener.start("verified verified", "verified")
        wait_until("the hang-up is reported", lambda: opener.results.done() and opener.events()[-1] == "ended")
        assert api(cluster, "GET", opener.caller.attempt)["subject"] == ""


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


def impossible_jumps() -> None:
    """The Genesys model accepts the printed jumps between tasks, and no jump that Architect lacks."""
    architect_flow({})
    for target, complaint in (
        ("ask", "short jumps backwards within its task"),
        ("jump to Ask", "short jumps backwards within its task"),
        ("resend", "short leads into another task"),
        ("silence", "two steps lead to silence"),
        ("jump to Start", "Start is no reusable task"),
    ):
        try:
            architect_flow({"Yes: jump to Send": f"Yes: {target}"})
        except AssertionError as error:
            assert str(error) == complaint, error
        else:
            raise AssertionError(f"the model accepts {target!r}")


def add_clients(cluster: Cluster) -> None:
    clients = {
        "ivr": {"tokens": [TOKEN], "scopes": ["report", "speak"]},
        "pbx": {"tokens": [OPENER_TOKEN], "scopes": ["open", "report"]},
    }
    secrets = substitute(cluster.secrets, {"digest_key:": f"clients: {json.dumps(clients)}, digest_key:"})
    (cluster.directory / "secrets.json5").write_text(secrets)


def start_dialplans(cluster: Cluster) -> list[Recipe]:
    """Returns the dialplan's model, and a real Asterisk if the machine has one."""
    if not (prefix := os.environ.get("ASTERISK_PREFIX")):
        return [dialplan]
    asterisk.start(cluster, Path(prefix))
    return [dialplan, asterisk.asterisk]


def use_production_login(cluster: Cluster) -> None:
    """Replaces the local sample `login` with the one that `verdict init` writes."""
    directory = cluster.directory / "production"
    init = ["init", "--cluster", "prod", "--dir", str(directory), *(f"--node=r{n}=127.0.0.{n}" for n in NODES)]
    subprocess.run([cluster.binary, *init], stdout=subprocess.DEVNULL, check=True)
    written = "".join(path.read_text() for path in directory.rglob("*.json5"))
    (login,) = set(re.findall(r"(?ms)^ *login: \{$.*?^ *\},$", written))
    cluster.configure({'login: { kind: "code", digits: 6, tries: 3 },': login})


def opens_with_subjects() -> None:
    """The dialplan opens attempts in a flow that requires a subject, and each subject arrives as it was given."""
    with local_cluster() as cluster:
        add_clients(cluster)
        use_production_login(cluster)
        cluster.start(*NODES)

        def call(recipe: Recipe, name: str, entries: list[str], subject: str | None) -> Call:
            each = Call(cluster, recipe, name, entries)
            each.caller.opens_with, each.caller.subject = CODE, subject
            return each

        for recipe in start_dialplans(cluster):
            calls = [call(recipe, f"subject-{number}", [CODE], subject) for number, subject in enumerate(SUBJECTS)]
            # The second visit repeats the open.
            for each in [each.start("verified verified", "verified") for each in calls]:
                each.check()
                assert api(cluster, "GET", each.caller.attempt)["subject"] == each.caller.subject, each.caller
            for name, subject in (("no-subject", None), ("empty-subject", "")):
                caller = call(recipe, name, [], subject).caller
                with contextlib.closing(recipe(cluster, caller)) as visits:
                    assert next(visits) == "unavailable" and not caller.holds, caller


def main() -> None:
    impossible_jumps()
    opens_with_subjects()
    with local_cluster() as cluster:
        add_clients(cluster)
        helped = 'helped: { kind: "code", digits: 6, agent_key: "0", agent_url: "https://bank.example/agent" },'
        full = 'full: { kind: "code", full_prompt: true, fraud_key: "9" },'
        drawn = 'drawn: { kind: "approve", drawn_digits: 3 },'
        guided = 'guided: { kind: "code", full_prompt: true, agent_key: "0", agent_url: "https://bank.example/agent" },'
        cluster.configure({"login: {": helped + full + drawn + guided + " login: {"})
        # A dialplan reports the hang-up, and its attempt must still be open when the call is checked.
        cluster.configure({'{ kind: "code",': '{ kind: "code", grace: 600,'})
        cluster.start(*NODES)
        os.environ.update(VERDICT_NODES=",".join(origins(cluster)), VERDICT_TOKEN=TOKEN, VERDICT_CA=str(cluster.ca))
        recipes: list[Recipe] = [connect, genesys, studio, cvp, *start_dialplans(cluster)]
        call_across_nodes(cluster)
        outage(cluster, recipes)
        cluster.stop(1, signal.SIGKILL)

        def check_endings(recipe: Recipe) -> None:
            for call in list(endings(cluster, recipe)):
                call.check()

        with ThreadPoolExecutor(len(recipes)) as pool:
            list(pool.map(check_endings, recipes))


if __name__ == "__main__":
    main()
