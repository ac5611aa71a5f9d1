#!/usr/bin/env bash
# Makes real calls through Asterisk to baresip, and compares what the phones record with the expected words.
source Tests/InteropChecks/common.bash
with_pbx Tests/InteropChecks/lib/real_calls.py
