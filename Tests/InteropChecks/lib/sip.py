"""One baresip calls another and keys in codes; the answering side reports them to the JSON API."""

import http.client
import json
import shutil
import socket
import time
import wave
from pathlib import Path
from typing import Any
from urllib.parse import quote

from cluster import NODES, Cluster, local_cluster, wait_until

CODE, WRONG = "048291", "975310"


class Phone:
    """A baresip process, controlled with JSON in netstrings; the network is private, so ports are fixed."""

    def __init__(self, cluster: Cluster, name: str, port: int, audio: Path) -> None:
        self.address = f"sip:{name}@127.0.0.1:{port}"
        directory = cluster.directory / name
        directory.mkdir()
        program = Path(shutil.which("baresip") or "baresip")
        (directory / "accounts").write_text(f"<{self.address}>;regint=0;answermode=auto\n")
        settings = [
            f"module_path {program.parent.parent}/lib/baresip/modules",
            f"sip_listen 127.0.0.1:{port}",
            "net_interface 127.0.0.1",
            f"ctrl_tcp_listen 127.0.0.1:{port + 5}",
            f"rtp_ports {port + 100}-{port + 900}",
            # A jitter buffer would drop DTMF packets when the process is starved.
            "jitter_buffer_delay 0-0",
            f"audio_source aufile,{audio}",
            "audio_player aubridge,unused",
            "audio_alert aubridge,unused-alert",
            *(f"module {module}.so" for module in ("g711", "aufile", "aubridge")),
            *(f"module_app {module}.so" for module in ("account", "menu", "ctrl_tcp")),
        ]
        (directory / "config").write_text("\n".join(settings) + "\n")
        cluster.run(name, program, "-4", "-f", directory)
        self.socket = wait_until(f"{name} listens", lambda: socket.create_connection(("127.0.0.1", port + 5), 120))
        self.input = self.socket.makefile("rb")

    def command(self, name: str, parameters: str = "") -> None:
        text = json.dumps({"command": name, "params": parameters}).encode()
        self.socket.sendall(b"%d:%s," % (len(text), text))

    def event(self, kind: str) -> dict[str, Any]:
        """Skips messages until an event of this kind."""
        while True:
            length = b""
            while (byte := self.input.read(1)) != b":":
                assert byte, f"{self.address} has exited"
                length += byte
            message = json.loads(self.input.read(int(length) + 1)[:-1])
            if message.get("type") == kind:
                return message
            assert message.get("ok", True) and message.get("type") != "CALL_CLOSED", message


def post(cluster: Cluster, node: int, path: str, body: dict[str, Any]) -> dict[str, Any]:
    """Repeats the request until it is decided, as an IVR must."""
    deadline = time.monotonic() + 120
    while True:
        try:
            status, text = cluster.request(node, "POST", f"/v1/attempts/{path}?hold_ms=2000", body, "ingest")
        except (OSError, http.client.HTTPException) as error:
            status, text = 503, str(error).encode()
        if status in (200, 201):
            return json.loads(text)
        assert status == 503 and time.monotonic() < deadline, (status, text)
        time.sleep(0.1)


def enter(code: str, caller: Phone, ivr: Phone) -> str:
    """Presses one key after the other, and returns what the IVR received over RTP."""
    heard = ""
    for key in code:
        caller.command("sndcode", key)
        heard += ivr.event("CALL_DTMF_START")["param"]
        ivr.event("CALL_DTMF_END")
    return heard


def main() -> None:
    with local_cluster() as cluster:
        cluster.start(*NODES)
        post(cluster, 1, "sip_1", {"flow": "login", "challenge": {"digits": CODE}})
        # baresip hangs up at the end of the file.
        audio = cluster.directory / "silence.wav"
        with wave.open(str(audio), "wb") as file:
            file.setparams((1, 2, 8000, 0, "NONE", ""))
            file.writeframes(bytes(2 * 8000 * 600))
        ivr, caller = Phone(cluster, "ivr", 5060, audio), Phone(cluster, "caller", 7060, audio)

        caller.command("dial", ivr.address)
        call = ivr.event("CALL_ESTABLISHED")["id"]
        assert caller.event("CALL_ESTABLISHED")["id"] == call, "both ends know the call by its Call-ID"
        answer = post(cluster, 1, "sip_1/callbacks", {"call": call, "event": "answered"})
        for node, code, tries in ((2, WRONG, 3), (3, CODE, 2)):
            step = answer["next"]
            assert (step["action"], step["tries_left"]) == ("gather", tries), answer
            digits = enter(code, caller, ivr)
            assert digits == code, digits
            entry = {"call": call, "event": "digits", "sequence": str(step["step"]), "digits": digits}
            answer = post(cluster, node, "sip_1/callbacks", entry)
            assert post(cluster, 1, "sip_1/callbacks", entry) == answer
        assert answer["state"] == "verified" and answer["call_verified"], answer

        caller.command("hangup")
        ivr.event("CALL_CLOSED")
        assert post(cluster, 2, "sip_1/callbacks", {"call": call, "event": "ended"})["state"] == "verified"
        search = f"/v1/attempts?call={quote(call, safe='')}"
        found = wait_until(
            "the search answers", lambda: json.loads(cluster.request(3, "GET", search, role="read")[1]).get("attempts")
        )
        assert [attempt["outcome"]["verified_call"] for attempt in found] == [call], found
        print(f"call {call}: verified")


if __name__ == "__main__":
    main()
