"""Checks which parts .ci/run runs, records and reports, with stand-ins for all of them."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

SCRIPTS = [".ci/run", ".ci/lint", "Tests/run", "Tests/interop", "Tests/jobs.bash", "cluster/swift.bash"]
# The checks that only the soak runs.
TOOLS = {"compare", "screenshots", "stages"}
STAND_INS = {
    # Fails only once, so that a later command of the same part could hide the failure.
    "bin/part": """
        echo "$1" >>ran
        [ -z "$VERDICT_CI_RECORD" ]
        if [ "$1" = "$HANG" ]; then sleep 600 & echo $! >pid; mv pid hanging; wait; fi
        if [[ " $FAIL " == *" $1 "* && $(grep -cx "$1" ran) = 1 ]]; then echo "$1 is broken"; exit 1; fi""",
    "bin/swift": "part format",
    "bin/python3": '[ "$2" = pip ] || part mypy',
    **{f"bin/{name}": f"part {name}" for name in ("shellcheck", "eslint", "tsc")},
    ".build-tools/ruff/bin/ruff": "part ruff",
    "cluster/install": "",
    "cluster/build": "part build",
    "Tests/mutants": 'part "mutants$1"',
    ".build/release/verdict": 'part "$(basename "$3" .txt)"; echo "1 runs, none failed"',
    ".build/release/verdictPackageTests.xctest": r"""
        if [ "$3" = --list-tests ]; then
            printf '%s\n' {Raft,Explorer}Tests.a ClusterTests.ClusterTests/Regions/a
            exit
        fi
        name=$(grep -oE 'Raft|Explorer|Regions' <<<"$*")
        part "$name"
        [ "$name" = "$QUIT" ] || printf '✔ Test %s passed after 1 s\n' a 'run with 1 test'""",
    "Tests/InteropChecks/common.bash": "need() { :; }; need_pypi() { :; }; need_example_packages() { :; }",
    "Tests/InteropChecks/links.sh": "part links; echo 'Skipped: no namespaces'",
    "Tests/InteropChecks/tls.sh": "part tls",
    **{f"Tests/InteropChecks/{name}.sh": f"part {name}" for name in TOOLS},
    "Tests/seeds.txt": "1\n2",
}
LINT = {"format", "shellcheck", "ruff", "mypy", "eslint", "tsc"}
TESTS = {"build", "mutants--check", "seeds-1", "seeds-2", "Explorer", "Raft", "Regions"}
INTEROP = {"build", "links", "tls"}
ALL = LINT | TESTS | INTEROP


def eventually(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


def has_ended(pid):
    try:
        return ") Z " in Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True


class Stages(unittest.TestCase):
    def setUp(self):
        self.tree = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.tree)
        files = {name: Path(name).read_text() for name in SCRIPTS}
        files |= {name: f"#!/usr/bin/env bash\nset -e\n{text}\n" for name, text in STAND_INS.items()}
        for name, text in files.items():
            path = self.tree / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)

    def start(self, command, **faults):
        (self.tree / "ran").write_text("")
        environment = {"PATH": f"{self.tree}/bin:{os.environ['PATH']}", **faults}
        with open(self.tree / "output", "w") as output:
            process = subprocess.Popen(
                command.split(), cwd=self.tree, env=environment, stdout=output, stderr=output, start_new_session=True
            )
        self.addCleanup(process.terminate)
        return process

    def expect(self, command, status, parts, **faults):
        actual = self.start(command, **faults).wait(120)
        output = (self.tree / "output").read_text()
        print(f"$ {command}\n{output}")
        self.assertEqual(actual, status)
        self.assertEqual(set((self.tree / "ran").read_text().split()), parts)
        return output

    def ci(self, options, parts, failures=(), **faults):
        output = self.expect(f".ci/run {options}", 1 if failures else 0, parts, **faults)
        summary = output.split("== Summary")[1]
        self.assertCountEqual(re.findall(r"FAILED: (.*)", summary), failures)
        self.assertEqual("no whole run" in summary, bool(options))
        self.assertEqual("All checks have passed" in summary, not options and not failures)
        return output

    def expect_no_leftover(self):
        pid = int((self.tree / "hanging").read_text())
        eventually(lambda: has_ended(pid))
        (self.tree / "hanging").unlink()

    def test_failures_of_all_stages_and_their_repair(self):
        failures = ["lint/eslint", "tests/mutants", "tests/RaftTests", "interop/tls"]
        output = self.ci("", ALL, failures, FAIL="eslint mutants--check Raft tls")
        for text in ("eslint is broken", "Raft is broken", "tls is broken", "Skipped: interop/links"):
            self.assertIn(text, output)
        self.assertEqual(re.findall(r"\d s  (\w+) +(?:ok|FAIL)", output), ["lint", "build", "interop", "tests"])
        self.assertEqual(len(re.findall(r"\d s  \w+/", output)), 5)

        # Direct runs neither read nor change the record.
        self.assertTrue(self.expect("Tests/run", 0, TESTS).endswith("\n3 passed, 0 failed\n"))
        self.expect("Tests/run --filter Raft", 0, {"build", "Raft"})
        self.expect("Tests/interop links tls", 1, {"links", "tls"}, FAIL="links")
        self.expect("Tests/interop", 0, {"links", "tls"} | TOOLS)

        self.ci("--failed", {"eslint", "build", "mutants--check", "Raft", "tls"}, ["tests/RaftTests"], FAIL="Raft")
        self.ci("--failed", {"build", "Raft"})
        self.ci("--failed", set())

    def test_interruption(self):
        self.ci("", ALL)
        interruptions = [
            ("", os.killpg, signal.SIGINT),
            ("--failed", os.killpg, signal.SIGTERM),
            ("--failed", os.kill, signal.SIGTERM),
        ]
        for options, kill, number in interruptions:
            process = self.start(f".ci/run {options}", HANG="Regions")
            eventually((self.tree / "hanging").exists)
            kill(process.pid, number)
            self.assertNotEqual(process.wait(120), 0)
            self.expect_no_leftover()
        self.ci("--failed", {"build", "Regions"})

    def test_only_keeps_the_other_records(self):
        # Without a record, nothing has passed.
        self.ci("--failed", ALL, ["lint/ruff"], FAIL="ruff")
        self.ci("--only tests", TESTS)
        self.ci("--only interop", INTEROP)
        self.ci("--failed", {"ruff"})
        self.ci("--only lint", LINT)
        for options in ("--only", "--only build", "--only lint --only tests"):
            self.expect(f".ci/run {options}", 2, set())

    def test_failed_build(self):
        self.assertIn("build is broken", self.ci("", LINT | {"build"}, ["lint/tsc", "build"], FAIL="tsc build"))
        self.ci("--failed", {"tsc"} | TESTS | INTEROP)
        self.expect("Tests/run", 1, {"build"}, FAIL="build")

    def test_parts_that_could_not_start(self):
        self.ci("--only tests", TESTS)
        for name in ("Tests/seeds.txt", ".build-ci/record/tests/passed", ".build-ci/record/tests/seeds-1.result"):
            (self.tree / name).unlink()
        self.ci("--only tests --failed", {"build"}, ["tests"])

    def test_tests_that_hang_or_quit(self):
        self.assertIn("time limit", self.expect("Tests/run --filter Raft --limit 3", 1, {"build", "Raft"}, HANG="Raft"))
        self.expect_no_leftover()
        output = self.expect("Tests/run --filter Raft", 1, {"build", "Raft"}, QUIT="Raft")
        self.assertTrue(output.endswith("\n0 passed, 1 failed\n"))


# A background job may ignore SIGINT, and the scripts would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)
unittest.main(buffer=True, verbosity=2)
