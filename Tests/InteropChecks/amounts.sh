#!/usr/bin/env bash
# Opens payments with amounts as Babel and programs print them, and checks what is spoken, in part by espeak-ng's phonemes.
source Tests/InteropChecks/common.bash
need python3 nodejs iso-codes
cluster/pbx fetch

PATH=$PATH:$PWD/.build-tools/pbx/bin with_pinned amounts Tests/InteropChecks/lib/amounts.py
