"""What the voices of `verdict agi` are given, and what they make of numbers."""

import itertools
import json
import os
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import agi
from kit.server import Handler, Server

from cluster import NODES, Cluster, local_cluster

ESPEAK = ["espeak-ng", "--stdin", "--stdout", "-b", "1", "-v", "{language}"]
# The system's, which is 1.51 on Debian 12, and the one that `cluster/pbx fetch` may have got.
ESPEAKS = {
    re.search(r"\d+\.\d+", subprocess.check_output([program, "--version"], text=True))[0]: str(program)
    for program in ("espeak-ng", *Path.cwd().glob(".build-tools/pbx/bin/espeak-ng"))
}
NEWEST = ESPEAKS[max(ESPEAKS)]
PIPERS_ESPEAK = "1.52"
# The language, the amount, and the versions that cannot say it.
PAYMENTS = [
    ("he", "250 ILS", ["1.51"]),
    ("cs", "12000000 CZK", ["1.51"]),
    ("cs", "20000000 CZK", ["1.51"]),
    ("cs", "12345678 CZK", ["1.51"]),
    ("cs", "12000 CZK", []),
    ("cs", "2000000 CZK", []),
    ("uk", "2000000 UAH", ["1.51", "1.52"]),
    ("uk", "2000 UAH", []),
    ("mk", "2000000 MKD", ["1.51", "1.52"]),
    ("yue", "3000000000 HKD", ["1.51", "1.52"]),
    ("shn", "1000 EUR", ["1.51", "1.52"]),
    ("gn", "250 EUR", ["1.52"]),
    ("ht", "31 EUR", ["1.51", "1.52"]),
    ("th", "12.5 million", ["1.51", "1.52"]),
    ("en", "12345678.90 EUR", []),
    ("de", "1250.50 EUR", []),
    ("es", "2000000000 EUR", []),
]
SERIALS = itertools.count()
ROUND = {digits * 10**zeros for digits in (*range(1, 10), 12, 25, 125, 985) for zeros in range(10)}
NUMBERS = sorted(set(range(130)) | ROUND)
CHINESE = "您好，这里是示例银行。您正在向{payee}支付{amount}。"


def phonemes(texts: list[object], voice: str) -> list[str]:
    """Without stress and pauses; all empty if the program crashes."""
    command = [NEWEST, "-q", "-x", "-b", "1", "-v", voice, "--stdin"]
    text = "".join(f"{text}\n\n" for text in texts)
    done = subprocess.run(command, input=text, capture_output=True, text=True, errors="replace", check=False)
    return [""] * len(texts) if done.returncode else re.sub(r"_:|[ _',|!]", "", done.stdout).splitlines()


def espeak_voices() -> dict[str, str]:
    """By language, apart from English, for which check-config has no notes."""
    rows = [line.split() for line in subprocess.check_output([NEWEST, "--voices"], text=True).splitlines()[1:]]
    return {row[1].lower(): row[4] for row in rows if not re.match(r"en\b", row[1])}


def every_language(cluster: Cluster) -> None:
    if max(ESPEAKS) < PIPERS_ESPEAK:
        print(f"Skipped: Piper's limits are those of espeak-ng {PIPERS_ESPEAK}")
        return
    command = [cluster.binary, "check-config", cluster.directory / "node-1.json5"]
    notes = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    limits = {language: what for what, language in re.findall(r"flows\.all: .* cannot say (.*) in (\S+), so", notes)}
    for language, voice in espeak_voices().items():
        whole, point, comma, *said = phonemes([125, "12.5", "12,5", *NUMBERS], voice)
        wrong = [number for at, number in enumerate(NUMBERS) if said[at] in ["", *said[:at]]]
        limit = limits.get(language, "")
        if wrong:
            start = re.fullmatch(r"numbers(?: from (\d+) on)?", limit)
            assert start and int(start[1] or 0) <= wrong[0], f"{language} says {wrong[0]} wrongly: {limit!r}"
        elif language != "he":  # Piper has its own code for Hebrew.
            assert bool(limit) == (whole in (point, comma)), f"{language}: {limit!r}"
    print(f"{len(limits)} of {len(espeak_voices())} languages cannot say some numbers")


def open_attempt(cluster: Cluster, attempt: str, **body: object) -> str:
    status, text = cluster.request(1, "PUT", f"/v1/attempts/{attempt}", body, "ingest")
    assert status == 201, text
    return attempt


def state(cluster: Cluster, attempt: str) -> str:
    return json.loads(cluster.request(1, "GET", f"/v1/attempts/{attempt}", role="read")[1])["state"]


def approves(cluster: Cluster, speech: list[str], language: str | None, flow: str = "all", **variables: str) -> bool:
    chosen = {"language": language} if language else {}
    # Words such as this are no currency.
    if "million" in variables.get("amount", ""):
        flow = "text"
    attempt = open_attempt(cluster, f"pay-{next(SERIALS)}", flow=flow, variables=variables, **chosen)
    error = agi.play(cluster, attempt, speech, "1")["error"]
    assert not error or "cannot say" in error, error
    assert state(cluster, attempt) == ("open" if error else "verified")
    return not error


def faulty_numbers(cluster: Cluster) -> None:
    def check(version: str, language: str, amount: str, faulty: list[str]) -> None:
        is_approved = approves(cluster, [ESPEAKS[version], *ESPEAK[1:]], language, amount=amount)
        assert is_approved == (version not in faulty), (version, language, amount)

    # Each call begins with a pause.
    with ThreadPoolExecutor() as pool:
        for call in [pool.submit(check, version, *payment) for version in ESPEAKS for payment in PAYMENTS]:
            call.result()


def other_numbers(cluster: Cluster) -> None:
    assert approves(cluster, ESPEAK, "uk", "hotline", detail="Олена")
    assert approves(cluster, ESPEAK, "uk", "hotline", detail="250 UAH")
    assert not approves(cluster, ESPEAK, "uk", "hotline", detail="2000000 UAH")


def order_numbers(cluster: Cluster) -> None:
    """Only a declaration, the name `amount` or a currency makes a number an amount."""
    speech = [ESPEAKS[min(ESPEAKS)], *ESPEAK[1:]]
    assert approves(cluster, speech, "cs", "declared", total="250 CZK", order="20270104")
    assert approves(cluster, speech, "ru", "order", amount="250 RUB", order="1234567")
    assert approves(cluster, speech, "uk", "declared", total="2000", order="2000000")
    assert not approves(cluster, speech, "uk", "declared", total="2000000", order="2000")
    assert approves(cluster, speech, "pl", "text", amount="0.99 credits")


def extra_runs(cluster: Cluster) -> None:
    """A slow speech server's client with one scratch file; its sample is remembered, and the record may be lost."""
    texts, lock, client = (cluster.directory / name for name in ("server.txt", "server.lock", "client"))
    client.write_text(f"set -e; mkdir {lock}; sleep 0.5; tee -a {texts} | espeak-ng --stdin --stdout; rmdir {lock}\n")

    def samples() -> int:
        texts.write_text("")
        assert approves(cluster, ["sh", str(client)], "en", "order", amount="1249.99 EUR", order="3948571926")
        return sum(text.isdigit() for text in texts.read_text().splitlines())

    others = set(cluster.directory.glob("verdict-voice-*"))
    assert [samples(), samples()] == [1, 0]
    (record,) = set(cluster.directory.glob("verdict-voice-*")) - others
    assert record.stat().st_mode & 0o777 == 0o600
    for damage in record.unlink, lambda: record.chmod(0o666), lambda: os.utime(record, (0, time.time() - 3601)):
        damage()
        assert [samples(), samples()] == [1, 0]
    client.write_text("tr 0-9 ' ' | espeak-ng --stdin --stdout\n")
    assert not approves(cluster, ["sh", str(client)], "en", amount="250 EUR"), "a changed script is tested again"


def swapped_voice(cluster: Cluster) -> None:
    """The command and its files stay the same, as when a speech server gets another voice."""
    server = cluster.directory / "server-voice"
    speech = ["sh", "-c", f"sh {server}"]
    server.write_text("espeak-ng --stdin --stdout\n")
    assert approves(cluster, speech, "en", amount="250 EUR")
    server.write_text("tr 0-9 ' ' | espeak-ng --stdin --stdout\n")
    assert not approves(cluster, speech, "en", amount="250 EUR")


def hidden_espeak(cluster: Cluster) -> None:
    """A script hides espeak-ng with its faults, and another one stands for a voice without them."""
    faulty, sound = cluster.directory / "say", cluster.directory / "say-well"
    faulty.write_text('espeak-ng --stdin --stdout -b 1 -v "$1"\n')
    sound.write_text("espeak-ng --stdin --stdout -v en\n")
    system = next(iter(ESPEAKS))
    for language, amount, versions in PAYMENTS:
        if language in ("cs", "he", "th", "uk"):
            is_approved = approves(cluster, ["sh", str(faulty), "{language}"], language, amount=amount)
            assert is_approved == (system not in versions), (language, amount)
            assert approves(cluster, ["sh", str(sound)], language, amount=amount), (language, amount)
    slow, remote = cluster.directory / "say-slowly", cluster.directory / "say-remotely"
    slow.write_text(f"sleep 0.5; {faulty.read_text()}")
    assert not approves(cluster, ["sh", str(slow), "{language}"], "uk", amount="2000000 UAH")
    # As if espeak-ng ran on another host.
    remote.write_text(f"{shutil.which('espeak-ng')} --stdin --stdout -b 1 -v uk\n")
    speech = [shutil.which("sh"), str(remote)]
    usual = cluster.environment
    cluster.environment = usual | {"PATH": "/nonexistent"}
    assert not approves(cluster, speech, "uk", amount="2000000 UAH")
    assert approves(cluster, speech, "uk", amount="2000 UAH")
    # An honest voice is not asked for dozens of sounds.
    texts = cluster.directory / "honest.txt"
    remote.write_text(f"{shutil.which('tee')} -a {texts} | {shutil.which('espeak-ng')} --stdin --stdout\n")
    assert approves(cluster, speech, "ru", amount="1234567.89 RUB")
    assert sum(text.isdigit() for text in texts.read_text().splitlines()) <= 10, texts.read_text()
    cluster.environment = usual


def hidden_language(cluster: Cluster) -> None:
    """The flow has no language, so only the script knows that it speaks Czech."""
    czech, sound = cluster.directory / "say-czech", cluster.directory / "say-english"
    czech.write_text("espeak-ng --stdin --stdout -b 1 -v cs\n")
    sound.write_text("espeak-ng --stdin --stdout -b 1 -v en\n")
    says_thousands = next(iter(ESPEAKS)) == "1.51"
    cases = (czech, 20_000_000, not says_thousands), (czech, 250, True), (sound, 20_000_000, True)
    for script, amount, is_said in cases:
        is_approved = approves(cluster, ["sh", str(script)], None, "plain", amount=f"{amount} CZK")
        assert is_approved == is_said, (script.name, amount)


def espeak_runs(cluster: Cluster) -> None:
    runs, program = cluster.directory / "runs.txt", cluster.directory / "counting" / "espeak-ng"
    program.parent.mkdir()
    program.write_text(f'#!/bin/sh\necho "$*" >>{runs}\nexec espeak-ng "$@"\n')
    program.chmod(0o755)
    speech = [str(program), *ESPEAK[1:]]
    attempt = open_attempt(cluster, "runs", flow="all", variables={"amount": "1249.99 EUR"})
    call = agi.play(cluster, attempt, speech, "1")
    first, *others = runs.read_text().splitlines()
    assert first.endswith("-q -x") and len(others) == len(call["prompts"]), (first, others)


def gaps(cluster: Cluster) -> None:
    attempt = open_attempt(cluster, "gaps", flow="payment", variables={"amount": "250 EUR", "payee": "472"})
    (_, no_keys), (gap, keys), *_ = agi.play(cluster, attempt, ESPEAK, "1")["prompts"]
    assert gap >= 0.39 and "1" in keys and not no_keys, (gap, keys)


def spellings(cluster: Cluster) -> None:
    for speech in (
        [*ESPEAK[:-2], "-vuk"],
        ["env", *ESPEAK[:-1], "zle/uk+f3"],
        ["sh", "-c", " ".join(ESPEAK)],
        ["espeak-ng", "--stdout", "-v", "{language}"],
        ["sh", "-c", 'espeak-ng --stdin --stdout -v "$1" | cat', "sh", "{language}"],
    ):
        assert not approves(cluster, speech, "uk", amount="2000000 UAH"), speech
        assert approves(cluster, speech, "uk", amount="2000 UAH"), speech
        if "{language}" in speech[-1]:
            assert approves(cluster, speech, "lb", amount="100 EUR"), speech
        if "1.51" in ESPEAKS and "{language}" in speech[-1]:
            assert not approves(cluster, speech, "cs", amount="20000000 CZK"), speech


def natural_voices(cluster: Cluster) -> None:
    """The stand-in for Piper speaks English, so only Piper's known limits can refuse an amount."""
    piper = cluster.directory / "piper"
    piper.write_text("espeak-ng --stdin --stdout\n")
    for language, amount, is_said in ("he", "250", False), ("uk", "2000000", False), ("uk", "2000", True):
        assert approves(cluster, ["sh", str(piper)], language, amount=amount) == is_said, (language, amount)
    slow_without_digits = ["sh", "-c", "sleep 0.5; tr 0-9 ' ' | espeak-ng --stdin --stdout"]
    for _ in range(2):
        assert not approves(cluster, slow_without_digits, "en", amount="250 EUR")


def noting(cluster: Cluster, attempt: str, delay: float) -> tuple[list[str], Path]:
    """A voice that starts slowly, and notes its texts."""
    texts = cluster.directory / f"{attempt}.txt"
    return ["sh", "-c", f"sleep {delay}; tee -a {texts} | espeak-ng --stdin --stdout -b 1 -v {{language}}"], texts


def long_payees(cluster: Cluster) -> None:
    for number, payee in enumerate(["北京示例科技有限公司", "公司" * 35, "777777 " * 10, "w " * 35, "ŋ" * 70]):
        variables = {"payee": payee.strip(), "amount": "98500 CNY"}
        attempt = open_attempt(cluster, f"payee-{number}", flow="chinese", variables=variables)
        speech, texts = noting(cluster, attempt, 0)
        agi.play(cluster, attempt, speech, "1")
        request = next(text for text in texts.read_text().splitlines() if text and not text.isdigit())
        # Without the tones, since the last one depends on what follows.
        alone, whole = (re.sub(r"\d", "", "".join(phonemes([text], "cmn"))) for text in (98500, request))
        assert alone in whole, request
        assert number > 0 or f"{payee}支付98500" in request, request


def slow_voice(cluster: Cluster) -> None:
    attempt = open_attempt(cluster, "slow", flow="otp", challenge={"digits": "482713"})
    speech, texts = noting(cluster, attempt, 1.6)
    assert not agi.play(cluster, attempt, speech, "1")["error"]
    _, _, reading, _ = texts.read_text().splitlines()
    assert "4! 8! 2! 7! 1! 3." in reading, reading


def late_espeak(cluster: Cluster) -> None:
    attempt = open_attempt(cluster, "late", flow="otp", challenge={"digits": "482713"})
    speech, texts = noting(cluster, attempt, 0.6)
    program = cluster.directory / "espeak-ng"
    program.write_text(f"#!/bin/sh\n{speech[-1].replace('{language}', 'en')}\n")
    program.chmod(0o755)
    assert not agi.play(cluster, attempt, [str(program)], "1")["error"]
    assert "8," in texts.read_text().splitlines(), "each digit is a text of its own"


class FaultyNode(Handler):
    verb = ""

    def do_POST(self) -> None:
        self.body()
        self.respond(200, f"<Response>{self.verb}</Response>".encode())


def impossible_numbers(cluster: Cluster) -> None:
    verbs = {"digits": '<Gather numDigits="-1" action="/next"/>', "pause": f'<Pause length="{10**16}"/>'}
    with Server(FaultyNode) as server:
        for name, verb in verbs.items():
            FaultyNode.verb = verb
            speech, texts = noting(cluster, name, 0)
            error = agi.play(cluster, name, speech, "1", origin=server.origin)["error"]
            assert "cannot run the response" in error and name in error, error
            assert "Sorry" in texts.read_text(), "the caller hears the error prompt"


class SlowLink(Handler):
    """Answers the first two requests with `status`, and then ends the call."""

    status, requests = 0, 0

    def do_POST(self) -> None:
        self.body()
        SlowLink.requests += 1
        self.respond(self.status if self.requests <= 2 else 200, b"<Response><Hangup/></Response>")


def repeated_requests(cluster: Cluster) -> None:
    """A request that has timed out is repeated, and one that is refused is not."""
    with Server(SlowLink) as server:
        for status, requests in (408, 3), (422, 1):
            SlowLink.status, SlowLink.requests = status, 0
            name = f"status-{status}"
            error = agi.play(cluster, name, noting(cluster, name, 0)[0], "", origin=server.origin)["error"]
            assert bool(error) == (status == 422), error
            # The end of the call may be reported too.
            assert SlowLink.requests in (requests, requests + 1), SlowLink.requests


def time_piper(cluster: Cluster) -> None:
    listed = re.search(r"^speech: (\[.*?),\s*\],", Path("docs/connect/asterisk.md").read_text(), re.M | re.S)
    seconds = {}
    for name, speech in ("espeak-ng", ESPEAK), ("piper", json.loads(listed[1] + "]")):
        call = agi.play(cluster, open_attempt(cluster, name, flow="otp"), speech, "111", real_time=True)
        assert not call["error"], call
        seconds[name] = sorted(call["seconds"][1:])[1]
        print(f"{name}: {seconds[name]:.1f} s from the key to the end of a reading")
    print(f"ratio {seconds['piper'] / seconds['espeak-ng']:.2f}")


def main() -> None:
    with local_cluster() as cluster:
        prompt = {"prompt": "Example Bank, the sum: {amount}."}
        order = {"prompt": "{amount}, order {order}."}
        total = {"prompt": "{total}, order {order}."}
        approval = {"kind": "approve", "on_machine": "continue"}
        payment = approval | {"decimal_mark": "."}
        flows = {
            "order": payment | order | {"languages": {"ru": order}},
            "declared": payment
            | total
            | {
                "variables": {"total": "money", "order": "text"},
                "languages": {"cs": total, "uk": total},
            },
            "plain": payment | prompt,
            "all": payment | prompt | {"languages": dict.fromkeys(espeak_voices(), prompt)},
            "text": approval | prompt | {"variables": {"amount": "text"}, "languages": {"pl": prompt, "th": prompt}},
            "hotline": approval | {"language": "uk", "prompt": "Банк, (044) 3901234: {detail}."},
            "chinese": payment | {"language": "zh-CN", "prompt": CHINESE},
        }
        cluster.configure({"flows: {": f"flows: {json.dumps(flows)[:-1]},"})
        every_language(cluster)
        cluster.start(*NODES)
        with ThreadPoolExecutor() as pool:
            checks = faulty_numbers, other_numbers, order_numbers, spellings, natural_voices
            for check in [pool.submit(check, cluster) for check in checks]:
                check.result()
        extra_runs(cluster)
        swapped_voice(cluster)
        hidden_espeak(cluster)
        hidden_language(cluster)
        espeak_runs(cluster)
        gaps(cluster)
        long_payees(cluster)
        slow_voice(cluster)
        late_espeak(cluster)
        impossible_numbers(cluster)
        repeated_requests(cluster)
        if os.environ.get("PIPER"):
            time_piper(cluster)


if __name__ == "__main__":
    main()
