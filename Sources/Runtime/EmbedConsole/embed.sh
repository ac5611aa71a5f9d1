#!/bin/sh
# Usage: embed.sh WEB_DIRECTORY OUTPUT_DIRECTORY
# Writes the directory's HTML, CSS, JavaScript and SVG files into a Swift file, as string literals.
set -eu
export LC_ALL=C

escape() { sed 's/[\\"]/\\&/g; s/\r/\\r/g; s/\t/\\t/g'; }

file=$2/EmbeddedFiles.swift
{
    echo 'func embeddedFiles() -> [(name: String, type: String, text: String)] { ['
    for path in "$1"/*; do
        case $path in
        *.html) type=text/html ;;
        *.css) type=text/css ;;
        *.js) type=text/javascript ;;
        *.svg) type=image/svg+xml ;;
        *) continue ;;
        esac
        printf '("%s", "%s", """\n' "$(printf %s "${path##*/}" | escape)" "$type"
        escape <"$path"
        printf '\n"""),\n'
    done
    echo '] }'
} >"$2/next"

# An unchanged file is not recompiled.
cmp -s "$2/next" "$file" || cp "$2/next" "$file"

# Makes the next build run this script again; see EmbedConsole.swift.
touch "$2/trigger"
