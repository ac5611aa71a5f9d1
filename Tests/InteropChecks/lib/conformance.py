"""Runs Schemathesis against a node. SEED and EXAMPLES in the environment give another or a longer run."""

import json
import os
import subprocess
import sys
from pathlib import Path

from described_api import DESCRIPTION, TOKEN, described_cluster
from kit.carrier import PLACED

ATTEMPTS = {
    "code": {"flow": "login", "subject": "ann", "challenge": {"digits": "0"}},
    "confirm": {"flow": "app", "targets": {"verified": "https://bank.example/ok"}},
    "speak": {"flow": "otp"},
    "approve": {"flow": "payment", "variables": {"amount": 12, "payee": "Bob"}},
    "pin": {"flow": "pin", "subject": "bob"},
    "dialled": {"dial": {"to": PLACED}},
}
CHECKS = (
    "no_unexplained_server_error",
    "status_code_conformance",
    "content_type_conformance",
    "response_headers_conformance",
    "response_schema_conformance",
)


def main() -> None:
    # These routes make a node contact a given address, or take it out of service. Their paths are left out entirely,
    # because Schemathesis also tries other methods on the paths that it knows.
    paths = {path: item for path, item in DESCRIPTION["paths"].items() if not path.startswith("/v1/cluster/")}
    with described_cluster() as cluster:
        for attempt, body in ATTEMPTS.items():
            assert cluster.request(1, "PUT", f"/v1/attempts/{attempt}", body, "ingest")[0] == 201
        (cluster.directory / "openapi.json").write_text(json.dumps(DESCRIPTION | {"paths": paths, "webhooks": {}}))
        options = {
            "url": f"https://127.0.0.1:{cluster.port + 1}",
            "tls-verify": cluster.ca,
            "header": f"Authorization: Bearer {TOKEN}",
            "max-redirects": 0,
            "request-timeout": 30,
            "exclude-operation-id": "openAttemptByPost",  # As slow as PUT, and the same code.
            "checks": ",".join(CHECKS),
            "phases": "coverage,fuzzing",
            "seed": os.environ.get("SEED", 1),
            "max-examples": os.environ.get("EXAMPLES", 10),
            "generation-database": "none",
            "suppress-health-check": "all",
            "warnings": "off",
        }
        command = [sys.executable, "-S", "-m", "schemathesis.cli", "run", "openapi.json", "--no-shrink"]
        command += [f"--{name}={value}" for name, value in options.items()]
        hooks = Path(__file__).resolve().with_name("conformance_hooks.py")
        environment = cluster.environment | {"SCHEMATHESIS_HOOKS": str(hooks), "ATTEMPTS": " ".join(ATTEMPTS)}
        subprocess.run(command, check=True, cwd=cluster.directory, env=environment)
        assert all(process.poll() is None for process in cluster.processes.values()), "a node has stopped"


if __name__ == "__main__":
    main()
