"""Plays the same call through each recipe of docs/recipes.md, whose first node is down."""

import functools
import json
import os
import re
import runpy
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import quote

from cluster import NODES, Cluster, local_cluster, wait_until

MANUAL = Path("docs/recipes.md").read_text()
CODE = "004213"
# Takes the attempt, the call, and the digits with their step (None to answer the call). Returns the result and the
# next step, or None if no node has decided.
Recipe = Callable[[str, str, tuple[str, str] | None], tuple[str, str] | None]


def block(language: str) -> str:
    return re.findall(rf"```{language}\n(.*?)\n```", MANUAL, re.DOTALL)[0]


def origins(cluster: Cluster) -> list[str]:
    return [f"https://127.0.0.1:{cluster.port + node}" for node in (1, 2)]


def curl(cluster: Cluster, path: str, body: str, headers: dict[str, str], expected: str = "next") -> str | None:
    """Returns the first reply that has the expected member; curl declares a form, as Asterisk's libcurl does."""
    options = [word for name, value in headers.items() for word in ("-H", f"{name}: {value}")]
    for origin in origins(cluster):
        command = ["curl", "-s", "--noproxy", "*", "--cacert", str(cluster.ca), "-m", "3", *options, "-d", body]
        reply = subprocess.run([*command, origin + path], capture_output=True, text=True).stdout
        if reply and expected in json.loads(reply):
            return reply
        assert not reply or json.loads(reply)["status"] == 503, reply
    return None


def connect(cluster: Cluster, token: str) -> Recipe:
    os.environ.update(VERDICT_NODES=",".join(origins(cluster)), VERDICT_TOKEN=token, VERDICT_CA=str(cluster.ca))
    handler = runpy.run_path("cluster/examples/amazon_connect.py")["handler"]

    def send(attempt: str, call: str, entry: tuple[str, str] | None) -> tuple[str, str] | None:
        parameters = {"attempt": attempt} | ({"digits": entry[0] or "Timeout", "step": entry[1]} if entry else {})
        try:
            result = handler({"Details": {"ContactData": {"ContactId": call}, "Parameters": parameters}}, None)
        except RuntimeError as error:
            assert ": 4" not in str(error), error
            return None
        assert all(isinstance(value, str) for value in result.values()), result
        return result["result"], result.get("step", "")

    return send


def genesys(cluster: Cluster, token: str) -> Recipe:
    request, response = (json.loads(block("json"))[part] for part in ("request", "response"))

    def send(attempt: str, call: str, entry: tuple[str, str] | None) -> tuple[str, str] | None:
        inputs = {"attempt": attempt, "call": call} | ({"digits": entry[0], "step": entry[1]} if entry else {})

        def fill(template: str) -> str:
            macro = r'\$esc\.uriEncode\("\$!?\{input\.(\w+)\}"\)'
            text = template.replace("${credentials.token}", token)
            return re.sub(macro, lambda match: quote(inputs[match[1]], safe=""), text)

        path = fill(request["requestUrlTemplate"]).partition(".example.com")[2]
        body = fill(request["requestTemplate"] if entry else block("text"))
        headers = {name: fill(value) for name, value in request["headers"].items()}
        if not (reply := curl(cluster, path, body, headers | {"Transfer-Encoding": "chunked"})):
            return None

        def translate(match: re.Match[str]) -> str:
            try:
                names = response["translationMap"][match[1]].split(".")[1:]
                return json.dumps(functools.reduce(lambda value, name: value[name], names, json.loads(reply)))
            except KeyError:
                return response["translationMapDefaults"][match[1]]

        output = json.loads(re.sub(r"\$\{(\w+)\}", translate, response["successTemplate"]))
        if output["verified"] or output["action"] != "gather":
            return "verified" if output["verified"] else "refused", ""
        return "gather", str(output["step"])

    return send


def dialplan(cluster: Cluster, token: str, path: str, body: str, values: dict[str, str], expected: str) -> Any:
    def fill(template: str) -> str:
        return re.sub(r"\$\{(.*?)\}", lambda match: values[match[1]], template)

    return curl(cluster, fill(path), fill(body), {"Authorization": f"Bearer {token}"}, expected)


def asterisk(cluster: Cluster, token: str) -> Recipe:
    path = re.findall(r"Set\(path=(.*)\)", MANUAL)[0]
    bodies = {event: body for body, event in re.findall(r"Set\(body=(event=(\w+).*)\)", MANUAL)}
    verified = re.findall(r'REGEX\("(.*?)"', MANUAL)[0]

    def send(attempt: str, call: str, entry: tuple[str, str] | None) -> tuple[str, str] | None:
        digits, step = entry or ("", "")
        values = {"ARG1": attempt, "call": quote(call, safe=""), "digits": digits, "JSON_DECODE(reply,next.step)": step}
        if not (reply := dialplan(cluster, token, path, bodies["digits" if entry else "answered"], values, "next")):
            return None
        if (following := json.loads(reply)["next"])["action"] == "gather":
            return "gather", str(following["step"])
        for event in ("poll", "ended"):
            wait_until(event, functools.partial(dialplan, cluster, token, path, bodies[event], values, "next"))
        return "verified" if re.search(verified, reply) else "refused", ""

    return send


def play(cluster: Cluster, name: str, recipe: Recipe) -> None:
    call = f"{name}+1/2%3@[2001:db8::1]"
    path, body = re.findall(r"Set\(opened=\$\{CURL\(\$\{VERDICT_1\}(.*?),(.*)\)\}\)", MANUAL)[0]
    values = {"ARG1": name, "call": quote(call, safe=""), "CODE": CODE}
    token = cluster.file["tokens"]["ingest"]
    wait_until("the attempt is open", lambda: dialplan(cluster, token, path, body, values, "attempt"))

    def send(entry: tuple[str, str] | None, sender: str = call) -> tuple[str, str]:
        """Sends everything twice: a retry must change nothing."""
        first, second = (wait_until("a node decides", lambda: recipe(name, sender, entry)) for _ in range(2))
        assert first == second, (first, second)
        return first

    result, step = send(None)
    assert result == "gather" and send(("", step)) == (result, step)
    # Two wrong entries leave one of three tries.
    for digits in ("111111", "1*"):
        result, step = send((digits, step))
        assert result == "gather", (digits, result)
    assert send((CODE, step))[0] == "verified"
    assert send(None, "another-call")[0] == "refused"
    print(f"{name}: verified")


def main() -> None:
    with local_cluster() as cluster:
        token = os.urandom(24).hex()
        client = f"clients: {json.dumps({'ivr': {'tokens': [token], 'scopes': ['report']}})}, digest_key:"
        (cluster.directory / "secrets.json5").write_text(cluster.secrets.replace("digest_key:", client))
        cluster.start(*NODES)
        cluster.stop(1, signal.SIGKILL)
        for recipe in (connect, genesys, asterisk):
            play(cluster, recipe.__name__, recipe(cluster, token))


if __name__ == "__main__":
    main()
