#!/usr/bin/env python3
"""Prints the examples' settings for a local cluster: eval "$(cluster/examples/local_env.py [DIR])"."""

import json
import re
import secrets
import shlex
import sys
from pathlib import Path

directory = Path(sys.argv[1] if sys.argv[1:] else ".verdict").resolve()
try:
    cluster = json.loads((directory / "cluster.json").read_text())
    configuration = (directory / f"node-{cluster['nodes'][0]['node']}.json5").read_text()
    name = re.findall(r'cluster: "(.*?)"', configuration)[0]
    backend = re.findall(r'allowed_targets: .*"(http://127\.0\.0\.1:[0-9]+)/"', configuration)[0]
    own = re.findall(r'backend: \{ tokens: \["(\w+)"', (directory / "secrets.json5").read_text())
except ValueError:
    sys.exit(f"{directory}/cluster.json must be plain JSON for the examples, without comments.")
except (OSError, IndexError):
    sys.exit(f"{directory} holds no cluster from `cluster/up --backend PORT`.")
# Stored, so that every terminal gets the same key, and it outlasts the tokens.
id_key = directory / f"backend-{name}.id-key"
id_key.touch(mode=0o600)
if not id_key.read_text():
    id_key.write_text(secrets.token_hex(32))
settings = {
    "VERDICT_NODES": " ".join(node["public"] for node in cluster["nodes"]),
    "VERDICT_CLUSTER": name,
    # Only for a trial: this token can declare any outcome, and the examples need just the scopes open and dial.
    "VERDICT_OPEN_TOKEN": cluster["tokens"]["ingest"],
    "VERDICT_READ_TOKEN": cluster["tokens"]["read"],
    "TWILIO_AUTH_TOKEN": cluster["providers"]["twilio"]["secret"],
    "ATTEMPT_ID_KEY": id_key.read_text(),
    "BACKEND_URL": backend,
    # A new cluster has a new feed, which an old cursor does not fit.
    "BACKEND_DATABASE": str(directory / f"backend-{name}.db"),
}
# The backend's own client, which is limited to its flows. A cluster from an older release has none.
if own:
    settings["VERDICT_TOKEN"] = own[0]
if "ca" in cluster:
    settings["SSL_CERT_FILE"] = str(directory / cluster["ca"])
for variable, value in settings.items():
    print(f"export {variable}={shlex.quote(value)}")
