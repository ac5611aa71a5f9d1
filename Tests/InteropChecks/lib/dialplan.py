"""Interprets the part of Asterisk's dialplan language that the recipe uses, for machines without Asterisk."""

import json
import re
import time
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

from caller import FORM, OPENER_TOKEN, TOKEN, Caller, fetch, origins

from cluster import Cluster

DIALPLAN = Path("cluster/examples/asterisk/json-api.conf")


def settings(cluster: Cluster, caller: Caller) -> dict[str, str]:
    """Channel variables that replace the recipe's globals."""
    first, second = origins(cluster)
    token = OPENER_TOKEN if caller.opens_with else TOKEN
    seconds = {"VERDICT_PATIENCE": str(caller.patience), "VERDICT_EXPIRES_IN": str(caller.expires_in)}
    return {"VERDICT_1": first, "VERDICT_2": second, "VERDICT_TOKEN": token} | seconds


def evaluate(expression: str) -> str:
    for old, new in ((" = ", " == "), (" & ", " and "), (" | ", " or ")):
        expression = expression.replace(old, new)
    return str(int(eval(re.sub("!(?!=)", "not ", expression), {"__builtins__": {}})))


class Channel:
    def __init__(self, cluster: Cluster, caller: Caller) -> None:
        self.cluster, self.caller = cluster, caller
        self.variables = settings(cluster, caller) | {"UNIQUEID": caller.call}
        # Asterisk adds to these two at each assignment.
        self.lists: dict[str, list[str]] = {"CURLOPT(httpheader)": [], "CHANNEL(hangup_handler_push)": []}
        self.extensions: dict[str, list[tuple[str, str, str]]] = {}
        pattern = r"^(?:exten => (\w+),1| same => n(?:\((\w+)\))?),(\w+)\((.*)\)$"
        for name, label, application, data in re.findall(pattern, DIALPLAN.read_text(), re.MULTILINE):
            if name:
                lines = self.extensions[name] = []
            lines.append((label, application, data))

    def expand(self, text: str, arguments: dict[str, str]) -> str:
        """Replaces `${…}` and `$[…]`, innermost first. What a replacement yields is not expanded again."""
        expanded = ""
        while match := re.search(r"\$[{[]", text):
            opener, closer = "{}" if match[0] == "${" else "[]"
            end = match.end()
            while text.count(opener, match.start(), end) > text.count(closer, match.start(), end):
                end += 1
            inner = self.expand(text[match.end() : end - 1], arguments)
            value = evaluate(inner) if opener == "[" else self.read(inner, arguments)
            expanded, text = expanded + text[: match.start()] + value, text[end:]
        return expanded + text

    def read(self, name: str, arguments: dict[str, str]) -> str:
        function, _, data = name.removesuffix(")").partition("(")
        first, _, rest = data.partition(",")
        for colon in re.finditer(":", data):
            before = data[: colon.start()]
            assert before.count(")") <= before.count("("), f"Asterisk takes the colon in {name} for an offset"
        match function:
            case "EPOCH":
                return str(int(time.time()))
            case "LEN":
                return str(len(data))
            case "URIENCODE":
                return quote(data, safe="!*'()")
            case "STRREPLACE":
                return self.variables[first].replace(*rest.split(","))
            case "REGEX":
                pattern, _, subject = data[1:].partition('" ')
                return "1" if re.search(pattern, subject) else "0"
            case "CURL":
                headers, timeout = [FORM, *self.lists["CURLOPT(httpheader)"]], self.variables["CURLOPT(httptimeout)"]
                assert len(set(headers)) == len(headers), "a header is sent twice"
                return fetch(self.cluster, first, rest, headers, int(timeout))[1]
            case "JSON_DECODE":
                value = json.loads(self.variables[first] or "{}")
                for key in rest.split("."):
                    value = (value or {}).get(key, "")
                return str(value)
        assert not data, name
        name, *part = name.split(":")
        value = (self.variables | arguments).get(name, "")
        return value[int(part[0]) :][: int(part[1])] if part else value

    def gosub(self, target: str) -> str:
        extension, _, given = target.removesuffix(")").partition(",1")
        arguments = {f"ARG{number}": value for number, value in enumerate(given[1:].split(","), 1)}
        arguments["ARGC"] = str(len(arguments))
        lines, position = self.extensions[extension], 0
        while True:
            _, application, data = lines[position]
            data, position = self.expand(data, arguments), position + 1
            if application.endswith("If"):
                condition, _, data = data.partition("?")
                if condition == "0":
                    continue
                application = application.removesuffix("If")
                if application == "Exec":
                    application, _, data = data.removesuffix(")").partition("(")
            if application == "Return":
                return data
            if application == "Goto":
                position = [line[0] for line in lines].index(data)
            else:
                self.execute(application, data)

    def execute(self, application: str, data: str) -> None:
        match application:
            case "Set" | "MSet":
                for assignment in data.split(",") if application == "MSet" else [data]:
                    name, _, self.variables[name] = assignment.partition("=")
                    self.lists.get(name, []).append(self.variables[name])
            case "Gosub":
                self.gosub(data)
            case "Read":
                name, _, length, *_ = data.split(",")
                self.variables[name] = self.caller.enter()[: int(length)]
            case "SayDigits":
                self.caller.heard.append(data)
            case "Wait":
                self.caller.hold()
            case _:
                assert application in ("Answer", "Playback"), application


def dialplan(cluster: Cluster, caller: Caller) -> Iterator[str]:
    channel = Channel(cluster, caller)
    subject = "" if caller.subject is None else f",{caller.subject}"
    try:
        while True:
            returned = channel.gosub(f"s,1({caller.attempt},{caller.opens_with}{subject})")
            result = channel.variables["result"]
            assert returned == ("1" if result == "verified" else "0"), (returned, result)
            yield result
    finally:
        for handler in channel.lists["CHANNEL(hangup_handler_push)"]:
            channel.gosub(handler.removeprefix("verdict,"))
