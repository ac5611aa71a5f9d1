"""The caller's side of a recipe in docs/connect, and the recipes' code blocks."""

import re
import subprocess
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path

from cluster import Cluster

TOKEN = "token-of-the-recipes-ivr"
# For the dialplan that opens its attempt.
OPENER_TOKEN = "token-of-the-recipes-pbx"
DIALPLAN = Path("cluster/examples/asterisk/json-api.conf")


def block(language: str) -> str:
    """The recipes' only code block in this language."""
    recipes = Path("docs/connect/your-own-ivr.md").read_text()
    (code,) = re.findall(rf"```{language}\n(.*?)\n```", recipes, re.DOTALL)
    return code


def origins(cluster: Cluster) -> list[str]:
    return [f"https://127.0.0.1:{cluster.port + node}" for node in (1, 2)]


def curl(cluster: Cluster, url: str, body: str, headers: Iterable[str], timeout: str = "3") -> str:
    """Returns the body of any response; curl declares a form, as Asterisk's libcurl does."""
    options = [word for header in headers for word in ("-H", header)]
    command = ["curl", "-s", "--noproxy", "*", "--cacert", str(cluster.ca), "-m", timeout, *options, "-d", body, url]
    return subprocess.run(command, capture_output=True, text=True).stdout


@dataclass
class Caller:
    attempt: str
    # One for each prompt; "" is silence, and "heard" repeats the last digits. A prompt beyond the last is an error.
    entries: list[str]
    patience: int = 30
    before_entry: Callable[[], object] = lambda: None
    # The code with which the dialplan opens the attempt.
    opens_with: str = ""
    holds: int = 0
    heard: list[str] = field(default_factory=list)

    def enter(self) -> str:
        assert self.entries, f"{self.attempt} is prompted too often"
        self.before_entry()
        entry = self.entries.pop(0)
        return self.heard[-1] if entry == "heard" else entry
