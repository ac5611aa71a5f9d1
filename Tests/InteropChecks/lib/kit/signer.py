"""Signs requests as Twilio does. The checks `platforms` and `sweep` use Twilio's own SDK as an independent signer."""

import base64
import hmac
from collections.abc import Mapping

FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def twilio_headers(secret: str, url: str, form: Mapping[str, str] | None = None) -> dict[str, str]:
    """Returns the headers of a POST with this form, or of a GET without one."""
    signed = url + "".join(name + value for name, value in sorted((form or {}).items()))
    signature = base64.b64encode(hmac.digest(secret.encode(), signed.encode(), "sha1")).decode()
    return ({} if form is None else FORM) | {"X-Twilio-Signature": signature}
