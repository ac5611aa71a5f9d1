#!/usr/bin/env bash
# Runs every command that a finding prints, as printed, against the cluster that printed it.
source Tests/InteropChecks/common.bash
need python3
exec python3 Tests/InteropChecks/lib/remedies.py
