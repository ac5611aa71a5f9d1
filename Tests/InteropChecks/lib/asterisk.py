"""Runs the recipe's dialplan in a real Asterisk on Local channels, and plays the caller through its manager port."""

import socket
import uuid
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

from caller import Caller
from dialplan import DIALPLAN, settings

from cluster import Cluster, wait_until

MODULES = """res_timing_timerfd res_speech res_agi res_curl func_curl func_json func_uri func_strings func_channel
app_stack app_read app_exec app_playback app_senddtmf format_sln pbx_config"""
ENTRY = """
[test]
exten => call,1,Set(CURLOPT(ssl_cainfo)=${CA})
 same => n,Gosub(verdict,s,1(${ATTEMPT},${CODE}${URIDECODE(${MORE})}))
 same => n,NoOp(${GOSUB_RETVAL} ${result})
 same => n,Wait(300)
"""


def start(cluster: Cluster, prefix: Path) -> None:
    home = cluster.directory / "asterisk"
    (home / "sounds/en/digits").mkdir(parents=True)
    for sound in ("vm-password", "one-moment-please", *(f"digits/{digit}" for digit in range(10))):
        (home / f"sounds/en/{sound}.sln").write_bytes(bytes(1600))
    # Debian's build does not start without it.
    (home / "documentation").symlink_to(prefix / "share/asterisk/documentation")
    directories = "".join(f"ast{name}dir={home}\n" for name in "etc varlib db key data spool run log".split())
    files = {
        "asterisk": f"[directories]\n{directories}astmoddir={prefix}/lib/asterisk/modules\n",
        "modules": "[modules]\n" + "".join(f"load={name}.so\n" for name in MODULES.split()),
        "manager": f"[general]\nenabled=yes\nbindaddr=127.0.0.1\nport={cluster.port}\n"
        "[test]\nsecret=test\nread=dialplan\nwrite=all\n",
        "extensions": DIALPLAN.read_text() + ENTRY,
        "stasis": "",
    }
    for name, text in files.items():
        (home / f"{name}.conf").write_text(text)
    cluster.run("asterisk", prefix / "sbin/asterisk", "-f", "-C", home / "asterisk.conf")
    wait_until("Asterisk has booted", lambda: "Asterisk Ready" in (cluster.directory / "asterisk.log").read_text())


def asterisk(cluster: Cluster, caller: Caller) -> Iterator[str]:
    with socket.create_connection(("127.0.0.1", cluster.port), 90) as link:

        def send(action: str, *fields: str) -> None:
            link.sendall("\r\n".join([f"Action: {action}", *fields, "", ""]).encode())

        def messages() -> Iterator[dict[str, str]]:
            message: dict[str, str] = {}
            for line in link.makefile():
                name, _, message[name] = line.rstrip("\n").partition(": ")
                if not name:
                    yield message
                    message = {}

        phone, ivr = f"phone-{uuid.uuid4()}", caller.call
        values = settings(cluster, caller) | {"CA": cluster.ca, "ATTEMPT": caller.attempt, "CODE": caller.opens_with}
        # Encoded, because the manager port would split the subject at its commas.
        values["MORE"] = "" if caller.subject is None else quote(f",{caller.subject}")
        send("Login", "Username: test", "Secret: test")
        call = ["Channel: Local/call@test/n", "Application: Wait", "Data: 300", "Codecs: slin", "Async: true"]
        variables = [f"Variable: {name}={value}" for name, value in values.items()]
        send("Originate", *call, f"ChannelId: {phone}", f"OtherChannelId: {ivr}", *variables)
        for message in messages():
            assert message.get("Response") != "Error", message
            if message.get("Event") != "Newexten" or message["Uniqueid"] != ivr:
                continue
            match message["Application"]:
                case "Read":
                    for key in caller.enter():
                        send("PlayDTMF", f"Channel: {phone}", f"Digit: {key}", "Duration: 150")
                case "SayDigits":
                    caller.heard.append(message["AppData"])
                case "ExecIf" if message["AppData"].startswith("1?SayDigits"):
                    caller.hear(message["AppData"].removeprefix("1?"))
                case "Wait" if message["Context"] == "verdict":
                    caller.holds += 1
                case "NoOp":
                    returned, result = message["AppData"].split()
                    assert returned == ("1" if result == "verified" else "0"), message
                    try:
                        yield result
                    except GeneratorExit:
                        send("Hangup", f"Channel: {phone}")
                        # Asterisk drops the action if the link closes first.
                        next(each for each in messages() if "Response" in each)
                        raise
                    send("Redirect", f"Channel: {ivr}", "Context: test", "Exten: call", "Priority: 1")
        raise AssertionError("Asterisk has exited")
