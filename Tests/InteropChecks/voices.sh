#!/usr/bin/env bash
# Tries every language of espeak-ng, and plays Asterisk's side of verdict agi with fast, slow and faulty voices.
# With PIPER=1, it also times a reading with the manual's Piper, which must be installed as the manual says.
source Tests/InteropChecks/common.bash
need python3 espeak-ng
cluster/pbx fetch

exec python3 Tests/InteropChecks/lib/voices.py
