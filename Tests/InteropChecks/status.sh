#!/usr/bin/env bash
# Fails if verdict status --json lacks a member that a release printed in the same situation.
source Tests/InteropChecks/common.bash
need python3
exec python3 Tests/InteropChecks/lib/status_members.py
