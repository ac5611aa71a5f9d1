"""Exports evidence with every event, status, state and cause, and has `verdict evidence verify` prove each file."""

import contextlib
import json
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlencode

import yaml
from kit.carrier import BLOCKED, PLACED, carriers
from kit.checker import FAILS, RIGHT, WRONG, checker
from kit.signer import twilio_headers

from cluster import NODES, Cluster, temporary, wait_until

FLOWS = """
    code: {kind: "code", grace: 0, on_machine: "hangup", agent_key: "0", agent_url: "https://bank.example/agent"},
    strict: {kind: "code", max_failures: 1, require_subject: true},
    full: {kind: "code", grace: 0, full_prompt: true, fraud_key: "9"},
    confirm: {kind: "confirm"},
    speak: {kind: "speak", on_machine: "continue"},
    drawn: {kind: "speak", drawn_digits: 2},
    approve: {kind: "approve", on_machine: "continue"},
"""
FIELDS = ("event", "status", "outcome", "disposition", "code", "answered_by")
# No timeline has these before the decision, which is where evidence ends.
NEVER_PROVED = {"state": {"open"}, "event": {"poll", "decided"}, "disposition": {"repeated", "late", "contradicted"}}


class Step(NamedTuple):
    """A POST. Twilio's have a form, and the others JSON."""

    path: str
    body: dict[str, Any]


def report(event: str, **members: object) -> Step:
    return Step("attempts/{}/callbacks", {"event": event, "call": "CA1"} | members)


def typed(digits: str, sequence: int = 1) -> Step:
    return report("digits", digits=digits, sequence=sequence)


def twilio(query: str = "", **fields: str) -> Step:
    return Step("callbacks/twilio/{}" + query, {"CallSid": "CA1", "CallStatus": "in-progress"} | fields)


def progress(status: str, sequence: int, **fields: str) -> Step:
    return twilio(CallbackSource="call-progress-events", CallStatus=status, SequenceNumber=str(sequence), **fields)


ANSWERED, ENDED, CANCEL = report("answered"), report("ended"), report("cancel")
RINGS, DECLINES = progress("ringing", 1), progress("failed", 2, SipResponseCode="603")
SECOND_RING = [twilio(CallSid="CA2"), twilio("?step=1", CallSid="CA2", Digits=RIGHT)]
CODE = {"flow": "code", "challenge": {"digits": RIGHT}}
BRIEF = CODE | {"expires_in": 10}
# Its grace leaves time for a second ring.
PATIENT = CODE | {"flow": "login"}
STRICT = CODE | {"flow": "strict", "subject": "guesser"}
# As many variables as an open may have; evidence adds its own to them.
CHECKED = {"flow": "standing", "subject": "Zoë", "variables": {f"v{number}": "€" * 85 for number in range(16)}}

# By name: the cause or else the state in which the attempt ends, its open, and its steps.
CASES: dict[str, tuple[str, dict[str, Any], list[Step]]] = {
    "right": ("verified", CODE, [report("initiated"), report("ringing"), ANSWERED, report("poll"), typed(RIGHT)]),
    "disorder": ("verified", CODE, [ANSWERED, ANSWERED, report("ringing"), typed(WRONG), typed("2"), typed(RIGHT, 2)]),
    "late": ("verified", CODE, [report("outcome", outcome="verified"), ENDED, CANCEL]),
    "declined": ("verified", PATIENT, [RINGS, DECLINES, *SECOND_RING]),
    "declined-unrung": ("verified", PATIENT, [DECLINES, *SECOND_RING]),
    "declined-overtaking": ("verified", PATIENT, [DECLINES, RINGS, *SECOND_RING]),
    "declined-only": ("busy", CODE, [RINGS, DECLINES]),
    "declined-unrung-only": ("call_failed", CODE, [DECLINES]),
    "checked": ("verified", CHECKED, [ANSWERED, typed(WRONG), typed(RIGHT, 2)]),
    "unchecked": ("check_failed", CHECKED, [ANSWERED, typed(FAILS), ENDED]),
    "wrong": ("wrong_code", CODE, [typed(str(step) * 6, step) for step in (1, 2, 3)]),
    "incomplete": ("wrong_code", CODE, [twilio(AnsweredBy="human"), twilio("?step=1", Digits="12"), ENDED]),
    "duplicate": ("wrong_code", CODE, [twilio(Digits=WRONG), twilio("?step=1", Digits=WRONG), ENDED]),
    "fraud": ("fraud", {"flow": "approve"}, [typed("1"), ANSWERED, typed("9", 2)]),
    "lone-fraud-key": (
        "unconfirmed_fraud",
        CODE | {"flow": "full"},
        [twilio(), twilio("?step=1", Digits="9", FinishedOnKey=""), ENDED],
    ),
    "read-out": ("code_not_entered", BRIEF | {"flow": "speak"}, [twilio(), twilio("?step=1", Digits="1"), ENDED]),
    # No draw ends in 9.
    "wrong-draw": ("cancelled", {"flow": "drawn"}, [twilio(), twilio("?step=1", Digits="19"), CANCEL]),
    "agent": ("agent", BRIEF, [ANSWERED, report("agent"), ENDED]),
    "agent-key": ("agent", BRIEF, [twilio(), twilio("?step=1", Digits="0"), ENDED]),
    "reported": ("reported", {"flow": "confirm"}, [report("outcome", outcome="rejected")]),
    "unconfirmed": ("not_confirmed", {"flow": "confirm", "expires_in": 10}, [ANSWERED]),
    "hung-up": ("hung_up", CODE, [ANSWERED, report("ended", status="completed", occurred_at="2026-01-02T03:04:05Z")]),
    "busy": ("busy", CODE, [report("ended", status="busy")]),
    "no-answer": ("no_answer", CODE, [report("ended", status="no_answer")]),
    "failed": ("call_failed", CODE, [report("ended", status="failed")]),
    "canceled": ("call_failed", CODE, [report("ended", status="canceled")]),
    "machine": ("machine", CODE, [twilio(AnsweredBy="machine_start"), ENDED]),
    "fax": ("machine", CODE, [twilio(AnsweredBy="fax"), ENDED]),
    "not-placed": ("not_placed", CODE | {"dial": {"to": BLOCKED}}, []),
    "no-callback": ("no_callback", BRIEF | {"dial": {"to": PLACED}}, []),
    "no-input": ("no_input", BRIEF, [ANSWERED]),
    "no-call": ("no_call", BRIEF, []),
}


class Producer(Cluster):
    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.evidence: list[Path] = []
        self.seen: set[tuple[str, str]] = set()

    def verdict(self, *words: str | Path) -> None:
        subprocess.run([self.binary, *words], env=self.environment, stdout=subprocess.DEVNULL, check=True)

    def send(self, method: str, path: str, body: Any = None) -> bytes:
        headers = {}
        if path.startswith("callbacks/twilio/"):
            url = f"https://127.0.0.1:{self.port + 1}/v1/{path}"
            headers, body = twilio_headers(self.file["providers"]["twilio"]["secret"], url, body), urlencode(body)
        else:
            headers["Authorization"] = f"Bearer {self.file['tokens']['read' if method == 'GET' else 'ingest']}"
            body = json.dumps(body) if body else None

        def answer() -> list[bytes]:
            with contextlib.closing(self.connection(1)) as connection:
                connection.request(method, f"/v1/{path}", body, headers)
                response = connection.getresponse()
                text = response.read()
            if response.status == 503 or response.getheader("Verdict-Pending"):
                return []
            assert response.status < 300 or response.getheader("Verdict-Disposition") == "mismatched", (path, text)
            return [text]

        return wait_until(f"{method} {path} is answered", answer)[0]

    def read(self, path: str) -> Any:
        return json.loads(self.send("GET", path))

    def play(self, attempt: str, opening: dict[str, Any], steps: list[Step]) -> None:
        self.send("PUT", f"attempts/{attempt}", opening)
        for step in steps:
            self.send("POST", step.path.format(attempt), step.body)

    def ending(self, attempt: str) -> str:
        outcome = wait_until(f"{attempt} ends", lambda: self.read(f"attempts/{attempt}").get("outcome"))
        return outcome.get("cause", outcome["state"])

    def export(self, attempt: str, expected: str) -> None:
        """Saves the evidence with its keys, and notes the values that went into it."""
        ending, entries = self.ending(attempt), self.read(f"attempts/{attempt}/timeline")["entries"]
        assert ending == expected, f"{attempt} ends as {ending}, not as {expected}: {entries}"
        self.seen |= {("cause", ending), ("state", entries[-1]["state_after"])}
        self.seen |= {(key, entry.get(key)) for entry in entries if entry["state_before"] == "open" for key in FIELDS}
        file = self.directory / f"{attempt}.{ending}.evidence"
        file.write_bytes(self.send("GET", f"attempts/{attempt}/evidence"))
        file.with_suffix(".keys").write_bytes(self.send("GET", "checkpoint/keys"))
        self.evidence.append(file)

    def kill_nodes(self) -> None:
        for node in NODES:
            self.stop(node, signal.SIGKILL)


def play_cases(cluster: Producer) -> None:
    for name, (_, opening, steps) in CASES.items():
        cluster.play(name, opening, steps)
    for name, (expected, opening, steps) in CASES.items():
        # On a busy machine, an expiry can be so late that it counts as an outage.
        if cluster.ending(name) == "outage":
            name += "-again"
            cluster.play(name, opening, steps)
        cluster.export(name, expected)


def play_lock(cluster: Producer) -> None:
    """One attempt locks the subject while another is open."""
    cluster.play("locked-out", STRICT, [])
    for name, digits in (("last-guess", WRONG), ("locked-out", RIGHT)):
        cluster.play(name, STRICT, [typed(digits)])
        cluster.export(name, "locked")


def play_outage_and_restore(cluster: Producer) -> None:
    """An attempt expires while no node runs, and then again in a cluster that is restored from a backup."""
    backup, name = cluster.directory / "backup", cluster.read("cluster")["cluster"]
    cluster.play("interrupted", CHECKED | {"expires_in": 10}, [ANSWERED])
    overdue = time.monotonic() + 11
    cluster.verdict("backup", "--to", backup, "--cluster", cluster.directory / "cluster.json")
    cluster.kill_nodes()
    wait_until("the expiry is a second overdue", lambda: time.monotonic() > overdue)
    cluster.start(*NODES)
    cluster.export("interrupted", "outage")
    cluster.kill_nodes()
    restore = ("restore", "--from", backup, "--cluster-name", name, "--segment-mib=4")
    for node in NODES:
        shutil.rmtree(data := cluster.directory / f"node-{node}")
        cluster.verdict(*restore, f"--node={node}", "--data", data)
    cluster.start(*NODES)
    cluster.export("interrupted", "restored")


def missing_cases(cluster: Producer) -> list[str]:
    components = yaml.safe_load(Path("docs/openapi.yaml").read_text())["components"]
    schemas, metrics = components["schemas"], cluster.request(1, "GET", "/metrics", role="read")[1].decode()
    known = {key: schemas["TimelineEntry"]["properties"][key]["enum"] for key in ("event", "code", "answered_by")} | {
        "state": schemas["State"]["enum"],
        "status": schemas["CallStatus"]["enum"],
        "outcome": schemas["OutcomeCallback"]["properties"]["outcome"]["enum"],
        "disposition": components["headers"]["Verdict-Disposition"]["schema"]["enum"],
        "cause": re.findall(r'verdict_outcome_causes_total\{.*cause="(\w+)"', metrics),
    }
    assert all(known.values()), known
    needed = {(key, value) for key in known for value in known[key] if value not in NEVER_PROVED.get(key, ())}
    return [f"No case has the {key} {value}; add one to CASES." for key, value in sorted(needed - cluster.seen)]


def unproved(cluster: Producer) -> list[str]:
    problems = []
    for file in cluster.evidence:
        command = [cluster.binary, "evidence", "verify", file, "--keys", file.with_suffix(".keys"), "--json"]
        result = json.loads(subprocess.run(command, stdout=subprocess.PIPE, timeout=60).stdout)
        if not result["proved"] or "timeline" not in result:
            problems.append(f"The verifier does not prove {file.name}: {result}")
    print(f"The verifier proves {len(cluster.evidence) - len(problems)} of {len(cluster.evidence)} evidence files.")
    return problems


def main() -> None:
    with temporary(Producer) as cluster, carriers(cluster), checker(cluster):
        cluster.configure({"standing: {": FLOWS + "standing: {grace: 0, "})
        cluster.start(*NODES)
        play_cases(cluster)
        play_lock(cluster)
        play_outage_and_restore(cluster)
        problems = missing_cases(cluster) + unproved(cluster)
    sys.exit("\n".join(problems) or 0)


if __name__ == "__main__":
    main()
