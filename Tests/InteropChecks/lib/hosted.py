"""Plays the flows that docs/connect/recipes.md prints, within the limits of each product."""

import base64
import functools
import http.client
import json
import re
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from urllib.parse import quote, urlencode, urljoin, urlsplit
from xml.etree import ElementTree

import liquid
from caller import FORM, LOST, TOKEN, Caller, fetch, take_failure

from cluster import Cluster, substitute


@dataclass
class Step:
    kind: str
    # The code spans of its settings, and those of them that have the form `name` = `value`.
    spans: list[str]
    settings: dict[str, str]
    exits: dict[str, str]
    # The Genesys task that it belongs to. The other products have no such column.
    task: str


class Flow:
    """A product's section of the page."""

    def __init__(self, title: str, replacements: dict[str, str]) -> None:
        section = Path("docs/connect/recipes.md").read_text().split(f"\n## {title}\n")[1].split("\n## ")[0]
        section = substitute(section, replacements)
        self.blocks = dict(re.findall(r"(?s)```(\w+)\n(.*?)\n```", section))
        self.steps: dict[str, Step] = {}
        row = r"(?m)^(?:\| ([A-Z][a-z]+) )?\| ([a-z]+) \| (.*?) \| (.*?) \| (.*?) \|$"
        for task, name, kind, text, exits in re.findall(row, section):
            text = text.replace("\\|", "|")
            pairs = (each.rpartition(": ") for each in re.sub("[`*]", "", exits).split("; "))
            settings = dict(re.findall("`([^`]+)` = `([^`]+)`", text))
            targets = {label or "otherwise": target for label, _, target in pairs}
            self.steps[name] = Step(kind, re.findall("`([^`]+)`", text), settings, targets, task)

    def play(self, run: Callable[[Step], str]) -> str:
        """Plays one visit and returns its result. `run` carries out a step, and names the exit that it takes."""
        name = next(iter(self.steps))
        # Studio's limit, which is the lowest.
        for _ in range(1000):
            if not (step := self.steps.get(name)):
                return name
            label = run(step)
            name = (step.exits.get(label) or step.exits["otherwise"]).replace("that result", label)
        raise AssertionError("the flow does not end")


class FailingConnection(http.client.HTTPSConnection):
    """Gives the Lambda function the failures that `fetch` gives the other recipes."""

    def request(self, method: str, url: str, body: Any = None, *arguments: Any, **options: Any) -> None:
        self.failure = take_failure(url, body)
        if self.failure == LOST:
            raise TimeoutError
        if self.failure is None:
            super().request(method, url, body, *arguments, **options)

    def getresponse(self) -> Any:
        return super().getresponse() if self.failure is None else SimpleNamespace(status=self.failure, read=bytes)


def connect(_cluster: Cluster, caller: Caller) -> Iterator[str]:
    """A transfer or a queued callback changes only `ContactId`. The attributes last from one visit to the next."""
    flow = Flow("Amazon Connect", {})
    function: dict[str, Any] = {"__name__": __name__, "print": lambda _: None}
    exec(Path("cluster/examples/amazon_connect.py").read_text(), function)
    function.update(PATIENCE_SECONDS=caller.patience, EXPIRES_IN_SECONDS=caller.expires_in)
    client = SimpleNamespace(HTTPSConnection=FailingConnection, HTTPException=http.client.HTTPException)
    function["http"] = SimpleNamespace(client=client)
    contact = {"ContactId": caller.call, "InitialContactId": caller.call, "InitiationMethod": "INBOUND"}
    values = {"$.Attributes.attempt": caller.attempt, "$.StoredCustomerInput": ""}

    def run(step: Step) -> str:
        settings = {name: values[value] if "$" in value else value for name, value in step.settings.items()}
        match step.kind:
            case "Set contact attributes":
                values.update({f"$.Attributes.{name}": value for name, value in settings.items()})
            case "Invoke AWS Lambda function":
                event = {"Details": {"ContactData": contact, "Parameters": settings}}
                output = function["handler"](event, None)
                if output["result"] not in ("hold", "unavailable"):
                    # Connect may retry an invocation.
                    output = function["handler"](event, None)
                assert all(isinstance(value, str) for value in output.values()), output
                values.update({f"$.External.{name}": value for name, value in output.items()})
                return "Success"
            case "Check contact attributes":
                return values[step.spans[0]]
            case "Store customer input":
                caller.hear(values[step.spans[0]])
                values["$.StoredCustomerInput"] = caller.enter() or "Timeout"
            case "Play prompt":
                caller.hear(values[step.spans[0]]) if step.spans else caller.hold()
        return ""

    while True:
        yield flow.play(run)
        if caller.next_contact:
            contact.update(ContactId=str(uuid.uuid4()), InitiationMethod=caller.next_contact)


def data_action(cluster: Cluster, configuration: str, inputs: dict[str, str]) -> dict[str, Any]:
    """Returns the outputs. A voice flow learns nothing about a failure."""
    request, response = (json.loads(configuration)[part] for part in ("request", "response"))
    assert request["requestType"] == "POST"

    def fill(template: str) -> str:
        text = re.sub(r"\$\{input\.(\w+)\}", lambda match: inputs[match[1]], template)
        text = re.sub(r"\$!\{input\.(\w+)\}", lambda match: inputs.get(match[1], ""), text)
        text = re.sub(r'\$esc\.uriEncode\("(.*?)"\)', lambda match: quote(match[1], safe=""), text)
        return text.replace("${credentials.token}", TOKEN)

    headers = [f"{name}: {fill(value)}" for name, value in request["headers"].items()]
    status, body, _ = fetch(cluster, fill(request["requestUrlTemplate"]), fill(request["requestTemplate"]), headers, 3)

    def translate(match: re.Match[str]) -> str:
        names = response["translationMap"][match[1]].split(".")[1:]
        try:
            return json.dumps(functools.reduce(lambda value, name: value[name], names, json.loads(body)))
        except KeyError:
            return str(response["translationMapDefaults"][match[1]])

    return json.loads(re.sub(r"\$\{(\w+)\}", translate, response["successTemplate"])) if status == 200 else {}


def architect_flow(replacements: dict[str, str]) -> Flow:
    """Reads the Genesys recipe, and refuses what Architect cannot build.

    The steps of a task form a tree, so only one earlier step of the same task leads to each. The only other way to
    a step is a jump to the start of a reusable task. The first task is the flow's starting task, which is not reusable.
    """
    flow = Flow("Genesys Cloud", replacements)
    order = list(flow.steps)
    starts = {step.task: name for name, step in reversed(flow.steps.items())}
    reached = set(starts.values())
    for name, step in flow.steps.items():
        for label, target in step.exits.items():
            if (task := target.removeprefix("jump to ")) != target:
                assert task in starts and starts[task] != order[0], f"{task} is no reusable task"
                assert task != step.task, f"{name} jumps backwards within its task"
                step.exits[label] = starts[task]
            elif target in flow.steps:
                assert flow.steps[target].task == step.task, f"{name} leads into another task"
                assert order.index(target) > order.index(name), f"{name} jumps backwards within its task"
                assert target not in reached, f"two steps lead to {target}"
                reached.add(target)
    return flow


def genesys(cluster: Cluster, caller: Caller) -> Iterator[str]:
    """Knows only `Flow.` variables, because a `Task.` variable does not outlast a jump."""
    flow = architect_flow({"(), 10)": f"(), {caller.expires_in / 60})", "(), 50)": f"(), {caller.patience})"})
    names: dict[str, Any] = {"true": True, "false": False, "Length": len, "GetCurrentDateTimeUtc": time.time}
    names |= {"If": lambda test, yes, no: yes if test else no, "AddMinutes": lambda at, minutes: at + 60 * minutes}
    names["AddSeconds"] = lambda at, seconds: at + seconds

    def value(expression: str) -> Any:
        return eval(re.sub("!(?!=)", "not ", expression), names, {"Flow": variables})

    def store(variable: str, content: object) -> None:
        scope, _, name = variable.partition(".")
        assert scope == "Flow", f"{variable} does not outlast its task"
        setattr(variables, name, content)

    def run(step: Step) -> str:
        match step.kind:
            case "Update Data":
                for variable, expression in step.settings.items():
                    store(variable, value(expression))
            case "Call Secure Data":
                # Settings that begin with the name of a step are that step's, apart from those that follow.
                settings = flow.steps.get(step.spans[0], step).settings | step.settings
                inputs = {name: value(expression) for name, expression in settings.items()}
                inputs |= {"attempt": caller.attempt, "call": caller.call}
                outputs = data_action(cluster, flow.blocks["json"], inputs)
                vars(variables).update(outputs)
                return "Success" if outputs else "Failure"
            case "Switch":
                return next(case for case in step.exits if case == "otherwise" or value(case))
            case "Decision":
                return "Yes" if value(step.spans[0]) else "No"
            case "Collect Input":
                *spoken, variable = step.spans
                caller.hear("".join(map(value, spoken)))
                store(variable, caller.enter())
                return "Success" if value(variable).isdigit() else "Failure"
            case _:
                assert step.kind == "Play Audio", f"the secure flow has no action {step.kind}"
                caller.hold()
        return ""

    while True:
        variables = SimpleNamespace()
        yield flow.play(run)


def http_widget(cluster: Cluster, url: str, parameters: dict[str, str]) -> Any:
    """Has no headers, sends the URL's credentials only after a challenge, and reads only a success."""
    status, body, headers = fetch(cluster, url, urlencode(parameters), [FORM], 10)
    if status == 401 and any(each.startswith("Basic ") for each in headers.get_all("WWW-Authenticate", [])):
        credentials = base64.b64encode(urlsplit(url).netloc.rpartition("@")[0].encode()).decode()
        status, body, _ = fetch(cluster, url, urlencode(parameters), [FORM, f"Authorization: Basic {credentials}"], 10)
    return json.loads(body) if status == 200 else None


def studio(cluster: Cluster, caller: Caller) -> Iterator[str]:
    seconds = {"`patience` = `30`": caller.patience, "`patience` = `600`": caller.expires_in}
    flow = Flow("Twilio Studio", {"TOKEN": TOKEN} | {old: f"`patience` = `{new}`" for old, new in seconds.items()})

    def render(template: str) -> str:
        # The library caches the date of 'now'.
        template = template.replace("RESULT", flow.blocks["liquid"]).replace("'now'", str(int(time.time())))
        trigger = {"call": {"CallSid": caller.call}}
        return liquid.render(template, flow={"variables": variables}, widgets=widgets, trigger=trigger)

    def run(step: Step) -> str:
        widget = next(name for name, each in flow.steps.items() if each is step)
        settings = {name: render(template) for name, template in step.settings.items()}
        match step.kind:
            case "Set Variables":
                # Studio stores digits as a number, which loses leading zeros.
                variables.update({name: int(text) if text.isdigit() else text for name, text in settings.items()})
            case "Make HTTP Request":
                widgets[widget] = {"parsed": http_widget(cluster, render(flow.blocks["text"]), settings)}
                return "Success" if widgets[widget]["parsed"] else "Fail"
            case "Split Based On":
                text = render("{{" + step.spans[0] + "}}")
                return "Greater than 0" if "Greater than 0" in step.exits and int(text) > 0 else text
            case "Gather Input On Call":
                caller.hear(render(step.spans[0]))
                widgets[widget] = {"Digits": caller.enter()}
                return "User Pressed Keys" if widgets[widget]["Digits"] else "No Input"
            case "Say/Play":
                caller.hold()
        return ""

    while True:
        variables: dict[str, Any] = {"attempt": caller.attempt}
        widgets: dict[str, Any] = {}
        yield flow.play(run)


def subdialog(cluster: Cluster, caller: Caller, url: str) -> dict[str, str]:
    """A voice browser, which fetches the first document with GET. Returns nothing after `error.badfetch`."""
    body = None
    while (response := fetch(cluster, url, body, [] if body is None else [FORM], 10))[0] == 200:
        item = ElementTree.fromstring(response[1]).findall("{*}form/*")[0]
        if item.get("name") == "digits":
            caller.hear(" ".join(re.findall(r"\d, \d, \d", response[1])[:1]))
            entry = caller.enter()
            item, body = item.findall("{*}filled" if entry.isdigit() else "{*}noinput")[0], f"digits={entry}"
        elif item.tag.endswith("field"):
            caller.hold()
            item = item.findall("{*}noinput")[0]
        if (submit := item.find("{*}submit")) is None:
            return {each.attrib["name"]: each.attrib["expr"].strip("'") for each in item.findall("{*}var")}
        url, body = urljoin(url, submit.attrib["next"]), body if submit.get("namelist") else ""
    return {}


def cvp(cluster: Cluster, caller: Caller) -> Iterator[str]:
    """Only the URI reaches Verdict, and only the listed return value reaches the flow."""
    flow = Flow("Cisco CVP", {})

    def run(step: Step) -> str:
        match step.kind:
            case "Subdialog Invoke":
                uri = re.sub(r"\{Data\.Session\.(\w+)\}", lambda match: data[match[1]], flow.blocks["text"])
                if not (returned := subdialog(cluster, caller, uri)):
                    return "Hotevent error.badfetch"
                data[step.settings["Return Value"]] = returned[step.settings["Return Value"]]
                return "done"
            case "Decision":
                return str(data[step.spans[0]])
            case "Counter and Decision":
                data["failures"] += 1
                return "Fewer" if data["failures"] < int(step.spans[0]) else ""
            case "Audio":
                caller.hold()
                data["node"] = "eu" if data["node"] == "us" else "us"
        return ""

    while True:
        data: dict[str, Any] = {"attempt": caller.attempt, "token": caller.url_token, "callid": caller.call}
        data |= {"node": "us", "failures": 0}
        yield flow.play(run)
