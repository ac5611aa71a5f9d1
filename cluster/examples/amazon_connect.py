"""An AWS Lambda function that relays an Amazon Connect flow's callbacks to Verdict; see docs/connect/recipes.md.

VERDICT_NODES  two HTTPS origins, separated by a comma
VERDICT_TOKEN  a token with the scope `report`
VERDICT_CA     optional: the PEM file of a private CA
"""

import contextlib
import http.client
import json
import os
import re
import ssl
import time
from dataclasses import asdict, dataclass, field
from typing import Any
from urllib.parse import quote, urlsplit

# Two nodes must fit into Connect's 8 seconds.
HOLD_MS = 2000
TIMEOUT_SECONDS = 3
PATIENCE_SECONDS = 30
# How often a callback without digits is repeated while polls work.
REPEATS = 15
# The `expires_in` of your flow.
EXPIRES_IN_SECONDS = 600
NODES = [urlsplit(node.strip()).netloc for node in os.environ["VERDICT_NODES"].split(",")]
TLS = ssl.create_default_context(cafile=os.environ.get("VERDICT_CA"))


@dataclass
class Memo:
    """What the flow keeps between invocations. It never contains digits."""

    # The event to send next; `entry` if the flow is collecting digits.
    event: str = "answered"
    polls_first: bool = True
    failures: int = 0
    # The `sequence` of digits, and that of the other events.
    step: int = 0
    visit: int = 0
    silences: int = 0
    has_spoken: bool = False
    # Whether another channel, or digits that a node may have queued, can verify the attempt.
    waits: bool = False
    started: float = field(default_factory=time.time)
    failing_since: float | None = None

    def must_hold(self) -> bool:
        return self.waits or self.event == "digits" and not self.polls_first

    def has_expired(self) -> bool:
        return time.time() - self.started >= EXPIRES_IN_SECONDS

    def output(self, result: str, code: str = "", drawn: str = "") -> dict[str, str]:
        memo = ("hold " if self.must_hold() else "free ") + json.dumps(asdict(self))
        return {"result": result, "memo": memo, "code": ", ".join(code), "drawn": ", ".join(drawn)}


def post(attempt: str, callback: dict[str, object]) -> tuple[set[int], Any]:
    """Tries each node once. Returns the statuses with which nodes refused the callback, and the answer or None."""
    path = f"/v1/attempts/{quote(attempt, safe='')}/callbacks?hold_ms={HOLD_MS}"
    headers = {"Authorization": f"Bearer {os.environ['VERDICT_TOKEN']}", "Content-Type": "application/json"}
    refusals: set[int] = set()
    for node in NODES.copy():
        try:
            with contextlib.closing(http.client.HTTPSConnection(node, timeout=TIMEOUT_SECONDS, context=TLS)) as link:
                link.request("POST", path, json.dumps(callback), headers)
                response = link.getresponse()
                body = response.read()
            if response.status == 200:
                return refusals, json.loads(body)
            # 408 means that the request arrived too slowly, so a repeat can work.
            if response.status < 500 and response.status != 408:
                refusals.add(response.status)
            print(f"{node}: {response.status} {body.decode(errors='replace')}")
        except (OSError, http.client.HTTPException) as error:
            print(f"{node}: {error}")
        # The next invocation starts with the node that answered.
        NODES.append(NODES.pop(0))
    return refusals, None


def handler(event: dict[str, Any], _context: object) -> dict[str, str]:
    """Sends at most one callback, and returns what the flow does next as a flat map of strings."""
    parameters = event["Details"]["Parameters"]
    memo = Memo(**json.loads(parameters["memo"].partition(" ")[2] or "{}"))
    digits = parameters.get("digits") or ""
    if memo.event == "entry":
        # Connect stores silence as "Timeout".
        if re.fullmatch(r"[0-9*#]{1,32}", digits):
            memo.event, memo.polls_first, memo.silences = "digits", len(digits) > 1, 0
        else:
            memo.silences += 1
            memo.event = "poll" if memo.silences < 3 or memo.has_spoken else "agent"
        # The flow must store `hold` before any digits are sent.
        return memo.output("again")

    # Not InitialContactId: a queued callback inherits it, so whoever answered would pass as the verified caller.
    callback: dict[str, object] = {"call": event["Details"]["ContactData"]["ContactId"], "event": "poll"}
    if not memo.polls_first:
        callback |= {"event": memo.event, "sequence": memo.visit}
        if memo.event == "digits":
            callback |= {"digits": digits, "sequence": memo.step}
    is_one_key = memo.event == "digits" and len(digits) == 1
    refusals, answer = post(parameters["attempt"], callback)
    if answer is None:
        # One key may report fraud. Only 422 and 429 rule that report out; a proxy can cause any other status.
        return recover(bool(refusals & {422, 429} if is_one_key else refusals), memo)
    memo.failing_since = None
    if memo.polls_first:
        memo.polls_first, memo.visit = False, answer["index"]
        # One key may report fraud, which counts after the decision too.
        may_report = is_one_key and not memo.has_expired()
        if memo.failures > 1 and answer["state"] != "open" and not may_report:
            memo.event = "poll"
        return memo.output("again")
    memo.failures = 0
    return follow(answer, memo)


def recover(is_refused: bool, memo: Memo) -> dict[str, str]:
    """Polls until that works, and then repeats the callback: a refused one once, and digits until the attempt ends."""
    memo.failing_since = memo.failing_since or time.time()
    if not memo.polls_first:
        memo.waits = memo.must_hold()
        if (memo.failures and is_refused) or (memo.failures >= REPEATS and memo.event != "digits"):
            memo.event = "poll"
        memo.failures, memo.polls_first = memo.failures + 1, True
        return memo.output("hold")
    if memo.waits:
        gives_up = memo.has_expired()
    else:
        gives_up = is_refused or time.time() - memo.failing_since >= PATIENCE_SECONDS
    return memo.output("unavailable" if gives_up else "hold")


def follow(answer: dict[str, Any], memo: Memo) -> dict[str, str]:
    step = answer["next"]
    if answer.get("call_verified"):
        return memo.output("verified")
    if answer.get("agent"):
        return memo.output("agent")
    if answer["state"] != "open":
        return memo.output("handled" if answer["state"] == "verified" else "refused")
    if step["action"] not in ("gather", "wait") or memo.silences == 3:
        return memo.output("silent")
    if step["action"] == "wait":
        memo.event, memo.waits = "poll", True
        return memo.output("hold")
    memo.event, memo.step = "entry", step["step"]
    if "code" in step:
        memo.waits = memo.has_spoken = True
        return memo.output("speak", step["code"])
    return memo.output("gather", drawn=step.get("drawn_digits", ""))
