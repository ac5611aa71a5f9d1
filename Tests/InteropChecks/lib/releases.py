"""The newest release in `Tests/releases.txt`, with which a change is compared."""

import subprocess
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]


def previous_release() -> str:
    version, _commit = (TESTS / "releases.txt").read_text().splitlines()[-1].split()
    return version


def previous_binary() -> Path:
    """Builds that release from the git history, unless an earlier run has."""
    build = subprocess.run([TESTS / "upgrade", "--previous"], stdout=subprocess.PIPE, text=True)
    if build.returncode != 0:
        raise SystemExit(f"Release {previous_release()} could not be built.")
    return Path(build.stdout.strip())
