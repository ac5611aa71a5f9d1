"""A small client for Verdict's HTTP API that fails over between nodes. It needs only the standard library.

For a private CA, set SSL_CERT_FILE to its ca.pem.
"""

import hmac
import json
import time
import uuid
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen


def attempt_id(prefix: str, key: str, source: str) -> str:
    """An attempt's ID survives erasure. Without the key, this one cannot be matched to its source, such as a call."""
    return f"{prefix}-{hmac.digest(key.encode(), source.encode(), 'sha256').hex()[:32]}"


class Refused(Exception):
    """A 4xx response other than 408. `name` is the problem's, such as `subject-locked`, and `field` its input.

    `may_have_applied` says that an earlier try got no clear response, and so may have taken effect.
    """

    def __init__(self, status: int, problem: dict[str, Any], may_have_applied: bool = False) -> None:
        self.may_have_applied, self.field = may_have_applied, problem.get("field")
        self.status, self.name = status, str(problem.get("type", "")).replace(":", "/").rsplit("/", 1)[-1]
        super().__init__(f"{self.name}: {problem.get('detail')}")


class Unavailable(Exception):
    """No node served the request in time. It may still take effect, so repeat it unchanged."""


class Verdict:
    def __init__(self, nodes: list[str], token: str) -> None:
        self.nodes, self.token = nodes, token
        # The node that answered last is asked first.
        self.node = nodes[0]

    def send(
        self, method: str, path: str, body: object = None, *, key: str = "", within: float = 8, per_try: float = 3
    ) -> Any:
        """Returns the first JSON response. Verdict's requests are idempotent, so any of them may be repeated.

        `key` is the request's idempotency key, if it needs one. The tries end after `within` seconds.
        """
        deadline, node = time.monotonic() + within, self.node
        first = node
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        if key:
            headers["Idempotency-Key"] = key
        data = None if body is None else json.dumps(body).encode()
        failure, may_have_applied = "no time left", False
        while (left := deadline - time.monotonic()) > 0:
            try:
                request = Request(node + path, data, headers, method=method)
                try:
                    with urlopen(request, timeout=min(left, per_try)) as response:
                        result = json.load(response)
                except HTTPError as error:
                    if error.code < 500 and error.code != 408:
                        raise Refused(error.code, json.load(error), may_have_applied) from None
                    raise
                self.node = node
                return result
            except (OSError, HTTPException, ValueError) as error:  # A proxy's error page need not be JSON or UTF-8.
                may_have_applied |= not isinstance(getattr(error, "reason", None), ConnectionRefusedError)
                failure = f"{node}: {error}"
            node = self.after(node)
            # Nodes without a majority refuse at once, so pause longer once all have failed.
            time.sleep(0.25 if node == first else 0.05)
        raise Unavailable(failure)

    def cancel(self, attempt: str, opening: dict[str, Any]) -> Any:
        """Cancels an attempt, even if its open is still on its way. `opening` is the body of that open.

        The response's `state` is the outcome that holds. After an exception, the attempt may still be verified.
        """
        path = f"/v1/attempts/{attempt}"
        try:
            return self.send("POST", f"{path}/callbacks", {"event": "cancel"})
        except Refused as refusal:
            if refusal.name != "unknown-attempt":
                raise
        # The 404 recorded nothing. Once the ID is taken, a delayed open cannot ring.
        try:
            self.send("PUT", path, {name: value for name, value in opening.items() if name != "dial"})
        except Refused as refusal:
            # This one means that the delayed open came first.
            if refusal.name != "opened-differently":
                raise
        return self.send("POST", f"{path}/callbacks", {"event": "cancel"})

    def unlock(self, subject: str) -> Any:
        """Ends a subject's locks. All tries share one key, so one that arrives late cannot end a newer lock."""
        return self.send("POST", f"/v1/subjects/{quote(subject, safe='')}/unlock", {}, key=str(uuid.uuid4()))

    def after(self, node: str) -> str:
        return self.nodes[(self.nodes.index(node) + 1) % len(self.nodes)]
