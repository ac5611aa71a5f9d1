"""Runs the command blocks of docs/operate/kubernetes.md as its reader would."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from cluster import substitute

# The longest section takes about two minutes.
BLOCK_SECONDS = 400


class Operator:
    """Has the unpacked package, and a working directory. It cannot resolve the pods' names."""

    def __init__(self, work: Path) -> None:
        self.home = work / "operator"
        self.manual = work / "package/usr/share/doc/verdict"
        self.log = work / "operator.log"
        self.blocks = blocks_of((self.manual / "docs/operate/kubernetes.md").read_text())
        self.unused = set(self.blocks)
        programs = work / "package/usr/bin"
        shutil.copy(Path(__file__).with_name("skopeo"), programs)
        # The user is root already.
        (programs / "sudo").symlink_to(shutil.which("env"))
        self.environment = os.environ | {"PATH": f"{programs}:{os.environ['PATH']}", "WORK": str(work)}
        shutil.copy("/etc/hosts", work / "hosts")
        subprocess.run(["mount", "--bind", work / "hosts", "/etc/hosts"], check=True)

    def block(self, heading: str, number: int = 1, changes: dict[str, str] | None = None) -> str:
        """`changes` are the values that the page tells its reader to set."""
        self.unused.discard((heading, number))
        text = self.blocks[heading, number].replace("/usr/share/doc/verdict", str(self.manual))
        return substitute(text, changes or {})

    def start(self, *commands: str) -> subprocess.Popen[bytes]:
        script = "\n".join(commands)
        with self.log.open("a") as log:
            print(f"\n$ {script}", file=log, flush=True)
            return subprocess.Popen(
                ["bash", "-e", "-o", "pipefail", "-c", script],
                cwd=self.home,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def run(self, *commands: str, status: int = 0) -> str:
        """Runs the commands in one shell, and returns all that they have printed."""
        process = self.start(*commands)
        offset = self.log.stat().st_size
        assert process.wait(BLOCK_SECONDS) == status, f"exit status {process.returncode}"
        return self.log.read_bytes()[offset:].decode()

    def follow(self, heading: str, changes: dict[str, str] | None = None) -> str:
        """Runs a whole section; `changes` apply to its first block."""
        numbers = [number for name, number in self.blocks if name == heading]
        assert numbers, f"{heading} has no commands"
        return self.run(*(self.block(heading, number, changes if number == 1 else None) for number in numbers))


def blocks_of(page: str) -> dict[tuple[str, int], str]:
    """The shell blocks by their heading and their number under it."""
    blocks = {}
    for heading, section in re.findall(r"(?ms)^##+ (.*?)\n(.*?)(?=^##+ |\Z)", page):
        for number, code in enumerate(re.findall(r"(?s)```sh\n(.*?)\n```", section), 1):
            blocks[heading, number] = code
    return blocks
