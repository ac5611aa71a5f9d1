#!/usr/bin/env bash
# Uses the console in Debian's Chromium. With SCREENSHOTS=DIR, it saves each view in both widths and both themes.
source Tests/InteropChecks/common.bash
need python3 python3-selenium chromium chromium-driver fonts-dejavu-core
exec /usr/bin/python3 Tests/InteropChecks/lib/console.py
