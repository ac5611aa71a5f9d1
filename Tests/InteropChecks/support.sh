#!/usr/bin/env bash
# Helps customers in Chromium, through the example HAProxy and with support's token. SCREENSHOTS=DIR saves each view.
source Tests/InteropChecks/common.bash
need python3 openssl python3-selenium chromium chromium-driver fonts-dejavu-core
need_server haproxy
exec /usr/bin/python3 Tests/InteropChecks/lib/support.py
