#!/bin/sh
# Usage: stamp.sh SOURCE_TREE OUTPUT_DIRECTORY
# Writes the tree's commit into a Swift file.
set -eu
export GIT_OPTIONAL_LOCKS=0

# shellcheck disable=SC2016 # git archive substitutes the commit here; see .gitattributes.
commit='$Format:%H$'
# A tree without its own .git may lie inside an unrelated repository.
if [ -e "$1/.git" ] && head=$(git -C "$1" rev-parse --verify --quiet HEAD 2>/dev/null); then
    commit=$head
    [ -z "$(git -C "$1" status --porcelain --untracked-files=no)" ] || commit=$head-dirty
fi
case $commit in *Format*) commit=unknown ;; esac

# An unchanged file is not recompiled.
file=$2/StampedCommit.swift
text="func stampedCommit() -> String { \"$commit\" }"
[ -f "$file" ] && [ "$(cat "$file")" = "$text" ] || printf '%s\n' "$text" >"$file"

# Makes the next build run this script again; see StampCommit.swift.
touch "$2/trigger"
