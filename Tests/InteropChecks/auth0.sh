#!/usr/bin/env bash
# Runs the Auth0 Action under Node against a cluster and verdict phone, while nodes hang and die.
source Tests/InteropChecks/common.bash
need python3
command -v node >/dev/null || need nodejs

exec python3 Tests/InteropChecks/lib/auth0.py
