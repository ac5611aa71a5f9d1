"""An AWS Lambda function that relays an Amazon Connect flow's callbacks to Verdict; see docs/recipes.md.

VERDICT_NODES  two HTTPS origins, separated by a comma
VERDICT_TOKEN  a token with the scope `report`
VERDICT_CA     optional: the PEM file of a private CA
"""

import contextlib
import http.client
import json
import os
import ssl
from typing import Any
from urllib.parse import quote, urlsplit

# Two nodes must fit into Connect's 8 seconds.
HOLD_MS = 2000
TIMEOUT_SECONDS = 3
TLS = ssl.create_default_context(cafile=os.environ.get("VERDICT_CA"))


def report(attempt: str, callback: dict[str, str]) -> dict[str, Any]:
    """Sends the same callback to one node after the other, until one decides."""
    path = f"/v1/attempts/{quote(attempt, safe='')}/callbacks?hold_ms={HOLD_MS}"
    headers = {"Authorization": f"Bearer {os.environ['VERDICT_TOKEN']}", "Content-Type": "application/json"}
    failures = []
    for node in os.environ["VERDICT_NODES"].split(","):
        connection = http.client.HTTPSConnection(urlsplit(node.strip()).netloc, timeout=TIMEOUT_SECONDS, context=TLS)
        try:
            with contextlib.closing(connection):
                connection.request("POST", path, json.dumps(callback), headers)
                response = connection.getresponse()
                body = response.read()
        except (OSError, http.client.HTTPException) as error:
            failures.append(f"{node}: {error}")
            continue
        if response.status == 200:
            return json.loads(body)
        failures.append(f"{node}: {response.status} {body.decode(errors='replace')}")
        if response.status < 500:
            break
    raise RuntimeError("Verdict gave no next step: " + "; ".join(failures))


def handler(event: dict[str, Any], _context: object) -> dict[str, str]:
    """Returns a flat map of strings; an exception takes the flow's Error branch."""
    parameters = event["Details"]["Parameters"]
    callback = {"call": event["Details"]["ContactData"]["ContactId"], "event": "answered"}
    if "digits" in parameters:
        # Connect stores silence as "Timeout"; empty digits use no try.
        digits = "" if parameters["digits"] == "Timeout" else parameters["digits"]
        callback |= {"event": "digits", "digits": digits}
        if digits:
            callback["sequence"] = parameters["step"]
    answer = report(parameters["attempt"], callback)
    step = answer["next"]
    if answer["terminal"]:
        return {"result": "verified" if answer.get("call_verified") else "refused", "state": answer["state"]}
    return {"result": step["action"], "step": str(step.get("step", "")), "state": answer["state"]}
