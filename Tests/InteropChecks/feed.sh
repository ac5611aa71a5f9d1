#!/usr/bin/env bash
# Fails if verdict feed --json or verdict alerts --json drops a member that docs/openapi.yaml describes.
source Tests/InteropChecks/common.bash
need python3 python3-yaml
exec /usr/bin/python3 Tests/InteropChecks/lib/feed_members.py docs/openapi.yaml
