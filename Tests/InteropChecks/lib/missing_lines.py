"""Pastes the lines that `verdict check-config` asks for into a node's configuration, as an operator would.

Usage: missing_lines.py BINARY FILE…
"""

import re
import subprocess
import sys
from pathlib import Path

FINDING = re.compile(r"(?m):(\d+): (\S+): is missing: .*?(?: Add: (.*))?$")
# There is no line for drawn digits. The tests' callers press one key, so its flow states what it has always done.
CHOICES = {"drawn_digits": 'on_machine: "continue",'}


def check_config(binary: str, path: Path) -> subprocess.CompletedProcess[str]:
    command = [binary, "check-config", str(path)]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def paste(binary: str, path: Path) -> list[str]:
    """Returns the added settings. One run must name them all, so a second one must accept the file."""
    lines, added = path.read_text().split("\n"), []
    for number, field, printed in FINDING.findall(check_config(binary, path).stdout):
        # The finding names the line on which the enclosing object begins.
        *parents, name = field.split(".")
        setting = printed or CHOICES[name]
        opening = rf"\b{re.escape(parents[-1])}\W?: *\{{" if parents else r"\{"
        line = lines[int(number) - 1]
        brace = re.search(opening, line)
        assert brace, f"{path}:{number} does not begin the object of {field}"
        lines[int(number) - 1] = f"{line[: brace.end()]} {setting}{line[brace.end() :]}"
        added.append(".".join([*parents, setting]))
    path.write_text("\n".join(lines))
    second = check_config(binary, path)
    assert second.returncode == 0, second.stdout
    return added


if __name__ == "__main__":
    for file in sys.argv[2:]:
        print(f"{Path(file).name}:", *paste(sys.argv[1], Path(file)) or ["nothing is missing"])
