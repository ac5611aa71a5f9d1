#!/usr/bin/env bash
# Runs the commands of "Encrypt a backup" in docs/operate/recover.md, and restores a cluster from the result.
source Tests/InteropChecks/common.bash
need python3 age
exec /usr/bin/python3 Tests/InteropChecks/lib/encrypted_backup.py
