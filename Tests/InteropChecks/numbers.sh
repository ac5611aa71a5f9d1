#!/usr/bin/env bash
# Compares which phone numbers a cluster accepts, and counts as one, with the phonenumbers package.
source Tests/InteropChecks/common.bash
need python3

with_pinned phone_numbers Tests/InteropChecks/lib/phone_numbers.py
