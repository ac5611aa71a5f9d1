#!/usr/bin/env bash
# Checks that Tests/screenshots still works, and that it makes exactly the PNG files in docs/images.
source Tests/InteropChecks/common.bash
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT

pictures() { (cd "$1" && echo *.png); }

Tests/screenshots "$directory"
same "$(pictures "$directory")" "$(pictures docs/images)"
