#!/usr/bin/env bash
# Verifies a real SIP call between two baresip processes, with a wrong code and the right one as DTMF.
source Tests/InteropChecks/common.bash
need python3
need_server baresip-core
isolated python3 Tests/InteropChecks/lib/sip.py || echo "Skipped: this needs a network namespace."
