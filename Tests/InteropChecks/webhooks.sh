#!/usr/bin/env bash
# Delivers webhooks over HTTPS to a receiver that verifies them with the package standardwebhooks.
source Tests/InteropChecks/common.bash
need python3

package=.build-tools/standardwebhooks
if [ ! -d "$package/standardwebhooks" ]; then
    python3 -m pip --version >/dev/null 2>&1 || need python3-pip
    python3 -m pip install --quiet --disable-pip-version-check --target "$package" standardwebhooks
fi
PYTHONPATH=$package exec python3 Tests/InteropChecks/lib/webhooks.py
