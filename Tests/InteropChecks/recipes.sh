#!/usr/bin/env bash
# Runs the Amazon Connect function, and sends the manual's Genesys Cloud and Asterisk requests, with one node down.
source Tests/InteropChecks/common.bash
need python3 curl
exec python3 Tests/InteropChecks/lib/recipes.py
