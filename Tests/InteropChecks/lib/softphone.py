"""A person with a baresip softphone, which records what they hear."""

import json
import queue
import shutil
import socket
import subprocess
import threading
import time
import wave
from pathlib import Path

import hearing
import numpy as np

from cluster import wait_until


class Softphone:
    """The network is private, so the ports are fixed. `account` is a line of baresip's accounts file."""

    def __init__(self, directory, account, port):
        self.directory = directory
        directory.mkdir()
        # baresip hangs up at the end of this file.
        with wave.open(str(directory / "silence.wav"), "wb") as file:
            file.setparams((1, 2, hearing.RATE, 0, "NONE", ""))
            file.writeframes(bytes(2 * hearing.RATE * 120))
        program = Path(shutil.which("baresip"))
        settings = [
            f"module_path {program.parent.parent}/lib/baresip/modules",
            f"sip_listen 127.0.0.1:{port}",
            "net_interface 127.0.0.1",
            f"ctrl_tcp_listen 127.0.0.1:{port + 5}",
            "rtp_ports 40000-60000",
            # A jitter buffer would drop packets when the process is starved.
            "jitter_buffer_delay 0-0",
            f"audio_source aufile,{directory}/silence.wav",
            "audio_player aubridge,unused",
            "audio_alert aubridge,unused-alert",
            f"snd_path {directory}",
            *(f"module {module}.so" for module in ("g711", "aufile", "aubridge", "sndfile")),
            *(f"module_app {module}.so" for module in ("account", "menu", "ctrl_tcp")),
        ]
        (directory / "config").write_text("\n".join(settings) + "\n")
        (directory / "accounts").write_text(account + "\n")
        with (directory / "log").open("wb") as log:
            self.process = subprocess.Popen([program, "-4", "-f", directory], stdout=log, stderr=log)
        self.socket = wait_until("baresip listens", lambda: socket.create_connection(("127.0.0.1", port + 5)))
        self.events = queue.Queue()
        self.rings = 0
        # Each key that the other side has sent, with the length of the recording at that moment.
        self.tones: list[tuple[str, int]] = []
        self.heard_until = 0
        threading.Thread(target=self._read_events, daemon=True).start()

    def _read_events(self):
        stream = self.socket.makefile("rb")
        length = b""
        while byte := stream.read(1):
            if byte != b":":
                length += byte
                continue
            message = json.loads(stream.read(int(length) + 1)[:-1])
            event = message.get("type")
            if event == "CALL_DTMF_START":
                self.tones.append((message["param"], self.recorded_samples()))
            length = b""
            self.rings += event == "CALL_INCOMING"
            self.events.put(event)

    def _command(self, name, parameters=""):
        text = json.dumps({"command": name, "params": parameters}).encode()
        self.socket.sendall(b"%d:%s," % (len(text), text))

    def _await(self, kind):
        while (event := self.events.get(timeout=60)) != kind:
            assert event != "CALL_CLOSED", f"the call has ended before {kind}"

    def _connect(self, *command):
        for old in self.directory.glob("dump-*.wav"):
            old.unlink()
        self.heard_until = 0
        self.answered_at = time.monotonic()
        self._command(*command)
        self._await("CALL_ESTABLISHED")

    def await_ring(self):
        self._await("CALL_INCOMING")

    def accept(self):
        self._connect("accept")

    def answer(self):
        self.await_ring()
        self.accept()

    def dial(self, address):
        self._connect("dial", address)

    def press(self, keys):
        self._command("sndcode", keys)

    def type(self, keys):
        """Presses keys at a person's pace."""
        for key in keys[:-1]:
            self.press(key)
            time.sleep(0.6)
        self.press(keys[-1])

    def hang_up(self):
        """While the phone rings, the other side is told that it is busy."""
        self._command("hangup")
        self.await_end()

    def await_end(self):
        self._await("CALL_CLOSED")

    def recorded_samples(self):
        """Asterisk sends nothing between prompts, so the recording grows only while one is played."""
        return sum(max(0, file.stat().st_size - 44) // 2 for file in self.directory.glob("dump-*-dec.wav"))

    def recording(self):
        data = b"".join(file.read_bytes()[44:] for file in self.directory.glob("dump-*-dec.wav"))
        return np.frombuffer(data[: len(data) // 2 * 2], "<i2").astype(float)

    def await_sound(self):
        wait_until("a prompt begins", lambda: self.recorded_samples() > self.heard_until + hearing.WINDOW * 3)

    def has_heard(self, text, language="en-US"):
        return hearing.find(hearing.spoken(text, language), self.recording()) is not None

    def hear(self, text, language="en-US"):
        """Waits until these words have been played in full, after the ones before."""
        expected = hearing.spoken(text, language)

        def end():
            is_due = self.recorded_samples() >= self.heard_until + len(expected)
            return is_due and hearing.find(expected, self.recording()[self.heard_until :])

        self.heard_until += wait_until(f"the phone hears {text!r}", end)

    def hear_request(self, text, language="en-US"):
        """Also waits for the instructions to begin, since keys count only from their first word."""
        self.hear(text, language)
        self.await_sound()

    def close(self):
        self.process.kill()
        self.process.wait()
