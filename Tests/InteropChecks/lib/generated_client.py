"""Generates a client with openapi-python-client, and checks its typed results against a real cluster."""

import datetime
import importlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import attrs
import jsonschema_rs
import openapi_python_client
from described_api import DESCRIPTION, FAILING_PIN, FILE, PIN, RECEIVED, TOKEN, described_cluster
from kit.carrier import DECLINED, PLACED

from cluster import Cluster, wait_until

CODE, TARGET = "004213", "https://bank.example/ok"


def generate(directory: Path, description: Path = FILE, name: str = "verdict_client") -> None:
    # The generator runs ruff, which also finds generated code that does not parse.
    tools = Path(openapi_python_client.__file__).parents[1] / "bin"
    environment = os.environ | {"PATH": f"{tools}:{os.environ['PATH']}"}
    command = [sys.executable, "-S", "-m", "openapi_python_client", "generate", "--fail-on-warning", "--meta", "none"]
    command += ["--path", str(description), "--output-path", name]
    subprocess.run(command, check=True, cwd=directory, env=environment)
    sys.path.append(str(directory))


def validate(schema: dict[str, Any], value: object) -> None:
    jsonschema_rs.validate(schema | {"components": DESCRIPTION["components"]}, value, validate_formats=True)


def assert_described(value: object) -> None:
    """A generated model keeps the members that its schema does not name in additional_properties."""
    if isinstance(value, list):
        for item in value:
            assert_described(item)
    elif attrs.has(type(value)):
        members = attrs.asdict(value, recurse=False)
        unknown = members.pop("additional_properties", {})
        assert not (members and unknown), f"{type(value).__name__} does not describe {unknown}"
        assert_described(list(members.values()))


class Api:
    def __init__(self, cluster: Cluster) -> None:
        self.models = importlib.import_module("verdict_client.models")
        self.client = importlib.import_module("verdict_client").AuthenticatedClient(
            f"https://127.0.0.1:{cluster.port + 1}",
            token=TOKEN,
            verify_ssl=cluster.tls,
            raise_on_unexpected_status=True,
            httpx_args={"trust_env": False},
        )

    def call(self, operation: str, model: str, *path: str, **arguments: Any) -> Any:
        """Calls an operation, whose response must fit the schema `model` and arrive as that class."""
        module = importlib.import_module(f"verdict_client.api.default.{operation}")
        result = module.sync(*path, client=self.client, **arguments)
        assert type(result) is getattr(self.models, model), (operation, result)
        validate({"$ref": f"#/components/schemas/{model}"}, result.to_dict())
        assert_described(result)
        return result

    def open(self, attempt: str, **members: Any) -> Any:
        body = self.models.Open(**members)
        validate({"$ref": "#/components/schemas/Open"}, body.to_dict())
        return self.call("open_attempt", "Opened", attempt, body=body)

    def report(self, attempt: str, variant: str, event: str, **members: Any) -> Any:
        body = getattr(self.models, variant)(event=getattr(self.models, f"{variant}Event")(event), **members)
        validate({"$ref": "#/components/schemas/Callback"}, body.to_dict())
        return self.call("callback", "Answer", attempt, body=body)

    def press(self, attempt: str, call: str, sequence: int | str, digits: str) -> Any:
        return self.report(attempt, "DigitsCallback", "digits", call=call, sequence=sequence, digits=digits)


def verify_a_code(api: Api) -> None:
    m, now = api.models, datetime.datetime.now(datetime.timezone.utc)
    challenge, targets = m.Challenge(digits=CODE, max_tries=2), m.Targets(verified=TARGET)
    opened = api.open("code", flow="login", subject="ann", challenge=challenge, targets=targets, proof=True)
    assert opened.tries_left == 2 and opened.expires_at > now
    for event in ("initiated", "ringing", "answered"):
        answer = api.report("code", "ProgressCallback", event, call="CA1", occurred_at=now)
    assert answer.next_.action is m.NextAction.GATHER and answer.next_.digits == len(CODE)
    assert api.report("code", "PollOrCancelCallback", "poll").state is m.State.OPEN
    assert api.press("code", "CA1", 1, "111111").next_.tries_left == 1
    answer = api.press("code", "CA1", 2, CODE)
    assert answer.call_verified is True and answer.next_.url.startswith(TARGET) and answer.next_.proof
    api.report("code", "EndedCallback", "ended", call="CA1", status=m.CallStatus.COMPLETED)

    outcome = api.call("show_attempt", "Attempt", "code").outcome
    assert outcome.state is m.State.VERIFIED and outcome.verified_call == "CA1"
    entries = api.call("timeline", "Timeline", "code").entries
    wrong, right = (entry for entry in entries if entry.event is m.TimelineEntryEvent.DIGITS)
    assert wrong.code is m.TimelineEntryCode.WRONG and right.answer.action is m.NextAction.REDIRECT
    assert [each.attempt for each in api.call("find_attempts", "AttemptPage", subject="ann").attempts] == ["code"]
    problem = api.call("open_attempt", "Problem", "code", body=m.Open(flow="app"))
    assert problem.type_ is m.ProblemType.URNVERDICTPROBLEMOPENED_DIFFERENTLY


def dial(api: Api) -> None:
    m = api.models
    variables = m.Variables.from_dict({"amount": 12, "payee": "Bob"})
    opened = api.open("payment", flow="payment", variables=variables, dial=m.DialRequest(to=PLACED))
    assert opened.dials[0].status is m.DialStatus.PENDING
    call = wait_until("the call is placed", lambda: api.call("show_attempt", "Attempt", "payment").dials[0].call)
    api.report("payment", "EndedCallback", "ended", call=call, status=m.CallStatus.BUSY)
    assert api.call("dial", "Dialled", "payment", idempotency_key="again").dial == 2
    api.call("timeline", "Timeline", "payment")

    api.open("declined", dial=m.DialRequest(to=DECLINED))
    assert api.call("show_attempt", "Attempt", "declined", wait=30).outcome.reason is m.Reason.NOT_PLACED
    assert api.call("list_carriers", "Carriers").carriers[0].results


def end_in_other_ways(api: Api) -> None:
    m = api.models
    api.open("app", flow="app")
    answer = api.report("app", "OutcomeCallback", "outcome", outcome=m.OutcomeCallbackOutcome.VERIFIED, channel="app")
    assert answer.state is m.State.VERIFIED
    late = api.report("app", "OutcomeCallback", "outcome", outcome=m.OutcomeCallbackOutcome.REJECTED, channel="web")
    assert late.state is m.State.VERIFIED

    api.open("helped", flow="helped")
    assert api.report("helped", "ProgressCallback", "agent", call="CA2").agent is True
    assert api.report("helped", "PollOrCancelCallback", "cancel").state is m.State.CANCELLED

    api.open("fraud", flow="locking", subject="bob", call="CA3")
    api.report("fraud", "ProgressCallback", "answered", call="CA3")
    assert api.press("fraud", "CA3", 1, "9").fraud_reported is True
    assert api.call("show_subject", "Subject", "bob").locked is True

    api.open("pin", flow="pin", subject="cat")
    assert api.press("pin", "CA4", 1, FAILING_PIN).unchecked is True
    assert api.press("pin", "CA4", 2, PIN).state is m.State.VERIFIED
    for attempt in ("app", "helped", "fraud", "pin"):
        api.call("timeline", "Timeline", attempt)


def send_what_an_ivr_sends(api: Api) -> None:
    """Strings for flags and numbers, null or empty members and forms are valid, and described."""
    m = api.models
    challenge = m.Challenge(generate="true", max_tries="2")
    opened = api.open("strings", challenge=challenge, proof="false", expires_in="60", dial=None, targets=None)
    assert api.press("strings", "CA5", "1", opened.challenge.digits).state is m.State.VERIFIED
    validate({"$ref": "#/components/schemas/Callback"}, {"event": "poll", "digits": None, "status": None})
    template = dict.fromkeys(("sequence", "digits", "status", "outcome", "occurred_at", "channel"), "")
    for event in ("answered", "ended", "poll"):
        validate({"$ref": "#/components/schemas/Callback"}, template | {"event": event, "call": "CA5"})
    validate({"$ref": "#/components/schemas/Open"}, {"language": "", "proof": "True"})

    api.call("open_attempt_by_post", "Opened", "form", body=m.Form.from_dict({"challenge.digits": CODE}))
    form = m.Form.from_dict({"event": "digits", "digits": CODE})
    assert api.call("callback", "Answer", "form", body=form, idempotency_key="k").state is m.State.VERIFIED


def read_streams(api: Api) -> None:
    m = api.models
    items = api.call("feed", "FeedPage").items
    assert (items[0].attempt, items[0].state) == ("code", m.State.VERIFIED)
    assert api.call("feed", "FeedPage", since=items[0].decided_at, limit=1).items == items[:1]
    assert api.call("feed", "FeedPage", order=m.FeedOrder.DESC).items[-1] == items[0]
    groups = api.call("summary", "Summary", by="flow,state,cause,carrier,country,region,hour,day").groups
    assert sum(group.count for group in groups) == len(items)
    assert [group.country for group in groups if group.cause == "not_placed"] == ["+1"]
    alerts = api.call("alerts", "AlertPage").items
    assert [alert.type_ for alert in alerts] == [m.AlertType.FRAUD_REPORTED, m.AlertType.SUBJECT_LOCKED]
    disputes = api.call("disputes", "DisputePage", wait=10).items
    assert [dispute.attempt for dispute in disputes] == ["app"]

    for name, sent in (("outcome", items), ("alert", alerts), ("dispute", disputes)):
        wait_until(f"each {name} has arrived", lambda n=name, s=sent: all(arrived(n, item) for item in s))
    assert RECEIVED["check"]


def read_as_the_last_release(api: Api, directory: Path) -> None:
    """A client that was generated before the newest members still reads the whole feed."""
    commit = Path("Tests/releases.txt").read_text().split()[-1]
    shown = subprocess.run(["git", "show", f"{commit}:docs/openapi.yaml"], capture_output=True, check=False)
    if shown.returncode:
        print("Skipped: the last release's client needs the git history.")
        return
    (directory / "released.yaml").write_bytes(shown.stdout)
    generate(directory, directory / "released.yaml", "released_client")
    page = importlib.import_module("released_client.api.default.feed").sync(client=api.client)
    assert {"fraud", "not_placed", "cancelled"} <= {item.to_dict().get("cause") for item in page.items}


def arrived(name: str, item: Any) -> bool:
    return any(request.body["data"]["sequence"] == item.sequence for request in RECEIVED[name])


def check_requests_to_services(api: Api) -> None:
    assert DESCRIPTION["webhooks"].keys() == RECEIVED.keys()
    for name, requests in RECEIVED.items():
        operation = DESCRIPTION["webhooks"][name]["post"]
        for request in requests:
            schema = operation["requestBody"]["content"][request.headers.get_content_type()]["schema"]
            validate(schema, request.body)
            assert_described(getattr(api.models, schema["$ref"].split("/")[-1]).from_dict(request.body))
            for reference in operation["parameters"]:
                header = DESCRIPTION["components"]["parameters"][reference["$ref"].split("/")[-1]]
                validate(header["schema"], request.headers[header["name"]])
    # What the checker of this cluster answers.
    validate({"$ref": "#/components/schemas/CheckAnswer"}, {"right": True})


def read_the_cluster(api: Api) -> None:
    assert len(api.call("cluster", "Cluster").nodes) == len(api.call("list_members", "Members").members) == 3
    assert api.call("proof_keys", "KeySet").keys
    backup = api.call("begin_backup", "Backup").backup
    wait_until("the backup is ready", lambda: api.call("show_backup", "Backup", backup).state == "ready")
    assert api.call("pause_webhook", "Webhook", "outcome").paused is True


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="verdict-client-") as directory:
        generate(Path(directory))
        with described_cluster() as cluster:
            api = Api(cluster)
            verify_a_code(api)
            dial(api)
            end_in_other_ways(api)
            send_what_an_ivr_sends(api)
            read_streams(api)
            read_as_the_last_release(api, Path(directory))
            check_requests_to_services(api)
            read_the_cluster(api)
    print("The generated client has passed.")


if __name__ == "__main__":
    main()
