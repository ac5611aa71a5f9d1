#!/usr/bin/env bash
# Renews certificates that last seconds under traffic, and delivers to a receiver that asks for one after the handshake.
source Tests/InteropChecks/common.bash
need python3 python3-cryptography
exec python3 Tests/InteropChecks/lib/renewal.py
