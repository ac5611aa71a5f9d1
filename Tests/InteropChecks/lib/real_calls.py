"""Real calls through Asterisk to softphones, judged by their recordings and by the attempts' timelines."""

import base64
import contextlib
import json
import re
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import hearing
from kit.checker import RIGHT, WRONG, checker
from kit.server import Handler, Server
from pbx import APPROVED, GREETING, INSTRUCTIONS, PBX, PROMPT, contact, local_pbx
from softphone import Softphone

from cluster import NODES, substitute, wait_until

ASK = "Please enter your code."
VERIFIED = "Thank you. The verification is complete. Goodbye."
HOLD = "Please wait a moment."
APOLOGY = "Sorry, we cannot continue this call. Please try again later."
OK, AGENT = "https://bank.example/ivr/ok", "https://bank.example/ivr/agent"
FAILING_OVER, DECLINING, REDIRECTING = "+12025550151", "+12025550141", "+12025550152"
TEXT_FILES = (".conf", ".json5", ".log")
WORDY = 6 * "Welcome to the bank, and thank you for calling, " + "now enter your code."
DRAW = "To approve, enter {drawn_digits}."
TRANSFER = "To approve, enter the code on your screen. But if you did not ask for this, press 9 and then the pound key."
FLOWS = f"""flows: {{
    drawn: {{kind: "approve", drawn_digits: 3, tries: 1, prompt: "{DRAW}", rejected_prompt: "Not approved."}},
    brisk: {{kind: "code", full_prompt: true, fraud_key: "9", timeout: 4, decimal_mark: ".",
            prompt: "{PROMPT}", entry_prompt: "{TRANSFER}"}},
    memo: {{kind: "approve", prompt: "Note {{note}}. Pay {{amount}}.", decimal_mark: ".", on_machine: "continue"}},
    wordy: {{kind: "code", prompt: "{WORDY}"}},
    help: {{kind: "code", digits: 4, agent_key: "*", agent_url: "{AGENT}", timeout: 2,
           prompt: {{audio: "https://bank.example/code.mp3", text: "Your code, please."}}}},"""


def newcomer(pbx, welcome):
    """Does only what cluster/pbx prints."""
    phone = pbx.phone("", account=re.search(r"<sip:.*", welcome)[0])
    wait_until("the phone is registered", lambda: "Added contact" in pbx.log())
    command = welcome.partition("after the prompt:\n")[2]
    opened = subprocess.run(["bash", "-c", command], check=True, stdout=subprocess.PIPE, text=True).stdout
    attempt = re.search(r"pay-\d+", opened)[0]
    phone.answer()
    phone.hear(PROMPT.format(amount="250 euros", payee="Example Shop"))
    phone.hear(INSTRUCTIONS)
    assert pbx.state(attempt) == "open"
    phone.press("1")
    phone.hear(APPROVED)
    phone.await_end()
    assert (pbx.state(attempt), pbx.end_of(attempt)) == ("verified", "completed")
    for amount, payee in (("350", "Shop"), ("260", "Shop"), ("251", "Shop"), ("250", "Ship")):
        assert not phone.has_heard(PROMPT.format(amount=f"{amount} euros", payee=f"Example {payee}")), amount
    phone.number = re.search(r"--dial (\S+)", command)[1]
    return phone


def code_with_a_key_during_the_prompt(pbx, phone):
    pbx.open("code", "wordy", phone, challenge={"digits": "048291"}, targets={"verified": OK}, proof=True)
    phone.answer()
    phone.await_sound()
    phone.press("048291")
    phone.await_end()
    assert pbx.state("code") == "verified" and not phone.has_heard(WORDY)
    # The dialplan has got the target with its proof, and has sent the call on.
    call = pbx.events("code", "digits")[0]["call"]
    claims = json.loads(base64.urlsafe_b64decode(target_of(pbx, call).split(".")[-2] + "=="))
    assert (claims["attempt"], claims["state"], claims["call"]) == ("code", "verified", call), claims
    assert "auth-thankyou" in pbx.log()


def target_of(pbx, call):
    return wait_until("the dialplan has a target", lambda: re.search(rf"target of {call} is (\S+?)\"", pbx.log()))[1]


def spoken_code(pbx, phone):
    code = pbx.open("speak", "otp", phone, challenge={"generate": True})["challenge"]["digits"]
    phone.answer()
    phone.await_sound()
    phone.press("5")
    phone.hear_request("This is a verification call.")
    assert not pbx.events("speak", "digits"), "a tone during the greeting releases no code"
    phone.press("1")
    phone.hear(f"Never share this code with anyone. Your code is {code[0]},")
    assert not phone.has_heard("Press 1 to hear your code."), "the key counts as soon as it is named"
    for digit in code[1:-1]:
        phone.hear(f"{digit},")
    phone.hear(f"{code[-1]}. Enter it in the app or website, not on the phone's keypad.")
    phone.hear("Press 1 to hear it again.")
    phone.hang_up()
    typed = {"event": "digits", "call": "web-1", "sequence": 1, "digits": code, "channel": "web"}
    pbx.request("POST", "speak/callbacks", typed)
    assert pbx.state("speak") == "verified"


def confirmation(pbx, phone):
    pbx.open("confirm", "app", phone)
    phone.answer()
    phone.hear("Please confirm the request on your device.")
    pbx.request("POST", "confirm/callbacks", {"event": "outcome", "outcome": "verified", "channel": "app"})
    phone.hear(VERIFIED)
    phone.await_end()
    pbx.open("gives-up", "app", phone)
    phone.answer()
    phone.hear("Please confirm the request on your device.")
    phone.hang_up()
    assert pbx.end_of("gives-up") == "completed"


def early_key_and_fraud_in_german(pbx, phone):
    pbx.pay("german", phone, language="de-DE")
    phone.answer()
    phone.await_sound()
    phone.press("1")
    prompt = "Guten Tag, bitte prüfen Sie eine Zahlung. Sie zahlen 250 euros an Example Shop."
    phone.hear_request(prompt, "de-DE")
    assert not pbx.events("german", "digits"), "a key before the end of the request approves nothing"
    phone.press("9")
    phone.hear("Danke. Die Zahlung ist gestoppt.", "de-DE")
    phone.await_end()
    assert pbx.state("german") == "rejected"


def answer_draw(pbx: PBX, phone: Softphone, attempt: str) -> str:
    """Returns the digits that the phone hears. A poll, which changes nothing, tells which ones to listen for."""
    phone.answer()
    phone.await_sound()
    poll = {"event": "poll", "call": pbx.events(attempt, "answered")[-1]["call"]}
    digits = pbx.request("POST", f"{attempt}/callbacks", poll)["next"]["drawn_digits"]
    phone.hear(DRAW.format(drawn_digits=", ".join(digits)))
    return digits


def mailbox_with_tones(pbx: PBX, phone: Softphone) -> None:
    """Its owner has listened to the first call, and prepared the greeting for the second."""
    for attempt in (f"mailbox-{number}" for number in range(4)):
        pbx.open(attempt, "drawn", phone)
        previous = answer_draw(pbx, phone, attempt)
        phone.hang_up()
        pbx.end_of(attempt)
        again = ["attempt", "dial", attempt, "--cluster", pbx.cluster.directory / "cluster.json"]
        subprocess.run([pbx.cluster.binary, *again], check=True, env=pbx.cluster.environment)
        # One pair of calls in 1,000 draws the same digits.
        if (digits := answer_draw(pbx, phone, attempt)) != previous:
            break
        phone.hang_up()
    assert digits != previous, "the calls of an attempt share their digits"
    for tone in "1D":
        phone.press(tone)
        phone.hear(DRAW.format(drawn_digits=", ".join(digits)))
    phone.press(previous)
    phone.hear("Not approved.")
    phone.await_end()
    entries = [entry["code"] for entry in pbx.events(attempt, "digits")]
    assert (entries, pbx.state(attempt)) == (["incomplete", "wrong"], "rejected"), entries


def person_with_drawn_digits(pbx: PBX, phone: Softphone) -> None:
    pbx.open("person", "drawn", phone)
    phone.press(answer_draw(pbx, phone, "person"))
    phone.hear(APPROVED)
    phone.await_end()
    assert pbx.state("person") == "verified"


def begin_transfer(pbx, phone, attempt, flow="transfer", amount="250 EUR", heard="250 euros"):
    """Returns as the instructions begin. The code ends in the fraud key."""
    pbx.open(attempt, flow, phone, challenge={"digits": "482139"}, variables={"amount": amount, "payee": "Shop"})
    phone.answer()
    phone.hear_request(PROMPT.format(amount=heard, payee="Shop"))


def payer_who_types_along(pbx, phone):
    begin_transfer(pbx, phone, "along", amount="1,250.00 €", heard="1250 euros")
    phone.type("482139")
    phone.hear(VERIFIED)
    phone.await_end()
    assert pbx.state("along") == "verified" and not phone.has_heard(TRANSFER)
    # The recording has no pauses, so this drops more than the first 1.5 s after the answer.
    rest, greeting = phone.recording()[3 * hearing.RATE // 2 :], len(hearing.spoken(GREETING))
    for amount in ("1250", "250"):
        request = hearing.spoken(PROMPT.format(amount=f"{amount} euros", payee="Shop"))[greeting:]
        assert (hearing.find(request, rest) is not None) == (amount == "1250"), amount


def flow_of_the_manual():
    return re.search(r"^pay: \{.*?^\},", Path("docs/build/flows.md").read_text(), re.M | re.S)[0]


def amount_from_a_bank_file(pbx, phone):
    pbx.open("bank-file", "pay", phone, subject="payer", variables={"amount": "8.850 EUR", "payee": "Shop"})
    phone.answer()
    prompt = re.search(r'prompt: "(.*)"', flow_of_the_manual())[1]
    phone.hear_request(prompt.format(amount="8 euros and 85 cents", payee="Shop"))
    phone.type(RIGHT + "#")
    phone.await_end()
    assert pbx.state("bank-file") == "verified"


def fraud_key_during_the_instructions(pbx, phone):
    begin_transfer(pbx, phone, "unasked")
    phone.type("9#")
    phone.await_end()
    assert pbx.request("GET", "unasked", role="read")["outcome"]["reason"] == "fraud" and not phone.has_heard(TRANSFER)


def only_the_last_digit_arrives(pbx, phone):
    begin_transfer(pbx, phone, "early", flow="brisk")
    phone.press("9")
    phone.hear(PROMPT.format(amount="250 euros", payee="Shop"))
    phone.await_sound()
    phone.type("482139")
    phone.await_end()
    assert [entry["code"] for entry in pbx.events("early", "digits")] == ["incomplete", "right"]


def doubled_key(pbx, phone):
    pbx.open("doubled", "login", phone, challenge={"digits": "482213"})
    phone.answer()
    phone.hear(ASK)
    phone.type("4482213")
    phone.hear("That code is not right. Please enter it again.")
    phone.type("482213")
    phone.await_end()
    assert [entry["code"] for entry in pbx.events("doubled", "digits")] == ["wrong", "right"]


def star_in_the_entry(pbx, phone):
    pbx.open("star", "login", phone, challenge={"digits": "482713"})
    phone.answer()
    phone.hear(ASK)
    phone.type("48*482713")
    phone.hear("That was not a complete code. Please enter it again.")
    phone.type("482713")
    phone.await_end()
    assert [entry["code"] for entry in pbx.events("star", "digits")] == ["incomplete", "right"]


def verdict(pbx: PBX, *words: str) -> subprocess.Popen[str]:
    command = [pbx.cluster.binary, *words, "--cluster", pbx.cluster.directory / "cluster.json"]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=pbx.cluster.environment)


def carrier_test(pbx: PBX, phone: Softphone) -> None:
    with verdict(pbx, "carrier", "test", phone.number, "--carrier", "pbx") as test:
        phone.answer()
        phone.hear("This is a test call from Verdict. Please press 1.")
        phone.press("1")
        phone.hear("Thank you. The test is complete. Goodbye.")
        output = test.communicate()[0]
    assert (test.returncode, output.count("\nok ")) == (0, 5), output
    with verdict(pbx, "carrier", "test", FAILING_OVER, "--carrier", "wrong") as test:
        output = test.communicate()[0]
    assert test.returncode == 1 and "carriers.wrong" in output, output


def extension(pbx: PBX, phone: Softphone) -> None:
    dial = ["--dial", phone.number, "--extension", "3,21#"]
    with verdict(pbx, "attempt", "open", "extension", "--flow", "login", "--digits", "482913", *dial) as opening:
        assert re.search(r"extension +\*{5}\n", opening.communicate()[0])
    phone.answer()
    phone.hear(ASK)
    prompt_start = phone.heard_until - len(hearing.spoken(ASK, "en-US"))
    phone.press("482913")
    phone.await_end()
    assert "".join(key for key, _ in phone.tones) == "321#", phone.tones
    assert phone.tones[-1][1] <= prompt_start + hearing.WINDOW, (phone.tones, prompt_start)
    assert pbx.state("extension") == "verified"


def hostile_text(pbx, phone):
    pbx.open("hostile", "memo", phone, variables={"amount": "２５０", "note": '"; $(id) <b>\n[[x, y'})
    phone.answer()
    phone.hear('Note "; $(id) <b> ((x, y. Pay 250.')
    phone.press("1")
    phone.await_end()
    assert pbx.state("hostile") == "verified"


def long_target(pbx, phone):
    """With its proof it is longer than an AGI command may be."""
    target = f"{OK}?{'x' * 2000}"
    prompt = pbx.pay("long", phone, targets={"verified": target}, proof=True)
    phone.answer()
    phone.hear_request(prompt)
    phone.press("1")
    phone.await_end()
    assert target_of(pbx, pbx.events("long", "digits")[0]["call"]).startswith(f"{target}&verdict_proof=")


def with_speech(settings: str, command: list[str]) -> str:
    return substitute(settings, {re.findall(r"speech: .*", settings)[0]: f"speech: {json.dumps(command)},"})


def slow_voice_and_a_node_without_the_secret(pbx, phone):
    """The keys come while the prompt is still being made."""
    file, secrets = pbx.home / "verdict.json5", pbx.cluster.directory / "secrets.json5"
    good, gate = file.read_text(), pbx.home / "speaking"
    slow_at_first = f"[ -e {gate} ] && exec espeak-ng --stdin --stdout -v en-US; sleep 1; : >{gate}; exec sleep 9"
    speech = ["sh", "-c", slow_at_first]
    file.write_text(with_speech(good, speech))
    rotate(pbx, re.sub(r'(asterisk: \{ secrets: \[")', r"\1other-", known := secrets.read_text()))
    pbx.open("slow", "login", phone, challenge={"digits": "730158"})
    phone.answer()
    wait_until("the speech command is running", gate.exists)
    phone.press("730158")
    phone.hear(VERIFIED)
    phone.await_end()
    assert pbx.end_of("slow") == "completed" and pbx.events("slow", "digits")[0]["node"] != 1
    rotate(pbx, known)
    file.write_text(good)


def rotate(pbx, secrets):
    """Restarts only node 1 with these secrets."""
    (pbx.cluster.directory / "secrets.json5").write_text(secrets)
    pbx.script("kill", "1")
    pbx.script("start", "1")


def speech_files(pbx: PBX) -> list[Path]:
    """Leaves out the empty record of a slow voice, which any voice earns on a busy machine."""
    return [path for path in pbx.speech_files.iterdir() if not path.name.startswith("verdict-voice-")]


def hang_up_in_mid_prompt(pbx, phone):
    pbx.pay("hangs-up", phone)
    phone.answer()
    phone.await_sound()
    (folder,) = speech_files(pbx)
    modes = [path.stat().st_mode & 0o777 for path in (folder, *folder.iterdir())]
    assert modes == [0o700, 0o600], modes
    phone.hang_up()
    assert (pbx.end_of("hangs-up"), pbx.state("hangs-up")) == ("completed", "open")


def silence_and_agent(pbx, phone):
    pbx.open("agent", "help", phone, challenge={"digits": "4829"})
    phone.answer()
    phone.hear("Your code, please.")
    phone.hear("Your code, please.")
    phone.press("*#")
    phone.await_end()
    assert target_of(pbx, pbx.events("agent", "digits")[0]["call"]) == AGENT and pbx.state("agent") == "open"


def inbound_pin(pbx, phone):
    phone.dial(f"sip:+12025550100@127.0.0.1:{pbx.sip_port}")
    phone.hear(ASK)
    phone.press(WRONG + "#")
    phone.hear("That code is not right. Please enter it again.")
    phone.press(RIGHT)
    phone.hear(VERIFIED)
    phone.await_end()
    assert (pbx.state("inbound"), pbx.end_of("inbound")) == ("verified", "completed")


def unanswered_calls(pbx, phone):
    pbx.pay("busy", phone)
    phone.await_ring()
    phone.hang_up()
    assert pbx.end_of("busy") == "busy"
    pbx.pay("no-answer", phone)
    phone.await_ring()
    phone.await_end()
    assert pbx.end_of("no-answer") == "no_answer"
    answer_invite(pbx, "forbidden", DECLINING, 30990, b"403 Forbidden")
    answer_invite(pbx, "declined", DECLINING, 30990, b"180 Ringing", b"603 Decline")
    assert (pbx.end_of("forbidden"), pbx.end_of("declined")) == ("failed", "busy")


def answer_invite(pbx, attempt, number, port, *statuses):
    """Dials through a scripted trunk, and returns the request that it has got."""
    with socket.socket(type=socket.SOCK_DGRAM) as line:
        line.bind(("127.0.0.1", port))
        line.settimeout(60)
        pbx.pay(attempt, SimpleNamespace(number=number))
        invite, sender = line.recvfrom(65536)
        headers = b"".join(re.findall(rb"^(?:Via|From|To|Call-ID|CSeq):.*\n", invite, re.MULTILINE))
        for status in statuses:
            line.sendto(b"SIP/2.0 " + status + b"\r\n" + headers + b"Content-Length: 0\r\n\r\n", sender)
        pbx.end_of(attempt)
        return invite


def trunk_without_plus_that_redirects(pbx):
    moved = b"302 Moved Temporarily\r\nContact: <sip:+19005550100@127.0.0.1:30970>"
    invite = answer_invite(pbx, "redirected", REDIRECTING, 30970, moved)
    assert invite.startswith(f"INVITE sip:{REDIRECTING[1:]}@".encode()), invite
    wait_until("the call is over", lambda: "0 active channels" in pbx.command("core show channels"))
    assert "Executing [+19005550100@" not in pbx.log() and not pbx.events("redirected", "answered")


def repeated_open_and_failover(pbx, phone):
    wait_until("the trunk is known to be down", lambda: re.search(r"dead-trunk.* is now Unreachable", pbx.log()))
    with ThreadPoolExecutor() as pool:
        (prompt,) = set(pool.map(lambda node: pbx.pay("once", phone, node=node), 2 * NODES))
    phone.answer()
    phone.hear_request(prompt)
    phone.press("1")
    phone.await_end()
    for node in NODES:
        pbx.pay("once", phone, node=node)
    assert pbx.end_of("once") == "completed"
    dials = [(dial["carrier"], dial["status"]) for dial in pbx.request("GET", "once", role="read")["dials"]]
    assert dials == [("wrong", "refused"), ("dead", "refused"), ("pbx", "placed")], dials
    assert phone.rings == 1


def node_killed_in_mid_call(pbx, phone):
    prompt = pbx.pay("killed", phone)
    phone.answer()
    phone.await_sound()
    assert pbx.events("killed", "answered")[0]["node"] == 1
    pbx.script("kill", "1")
    phone.hear_request(prompt)
    phone.press("1")
    phone.hear(APPROVED)
    phone.await_end()
    assert pbx.state("killed") == "verified" and pbx.events("killed", "digits")[0]["node"] != 1
    pbx.script("start", "1")


def frozen_node(pbx, phone):
    prompt = pbx.pay("frozen", phone)
    phone.await_ring()
    pbx.script("pause", "1")
    phone.accept()
    phone.hear(HOLD)
    phone.hear_request(prompt)
    pbx.script("resume", "1")
    phone.press("1")
    phone.hear(APPROVED)
    phone.await_end()


def hold_without_a_majority(pbx, phone):
    prompt = pbx.pay("held", phone)
    phone.answer()
    phone.await_sound()
    for node in "23":
        pbx.script("kill", node)
    phone.hear_request(prompt)
    phone.press("1")
    phone.hear(HOLD)
    for node in "23":
        pbx.script("start", node)
    phone.hear(APPROVED)
    phone.await_end()
    assert pbx.state("held") == "verified"


def broken_setups(pbx, phone):
    """Each gives one line in the log and a sound, and no key approves the payment."""
    file = pbx.home / "verdict.json5"
    good = file.read_text()
    faults = {
        "start no-such-program: No such file": with_speech(good, ["no-such-program"]),
        "did not write a mono WAV file": with_speech(good, ["cat"]),
        "speech: is missing": re.sub(r"  speech: .*\n", "", good),
        "secret must be in": re.sub(r'secret: "\w+"', 'secret: "not-the-right-secret"', good),
        "no node can serve it": re.sub(r"nodes: \[.*?\]", 'nodes: ["http://127.0.0.1:1"]', good),
        "secert: is not a field": good.replace("secret:", "secert:"),
    }
    for number, (message, text) in enumerate(faults.items()):
        file.write_text(text)
        pbx.pay(f"broken-{number}", phone)
        phone.answer()
        phone.await_sound()
        phone.press("1")
        phone.await_end()
        wait_until("the hang-up handler has run", lambda: "0 active channels" in pbx.command("core show channels"))
        assert len(pbx.errors()) == number + 1 and message in pbx.errors()[-1], pbx.errors()
        assert phone.has_heard(APOLOGY) or "speech" in text and abs(phone.recording()).max() > 1000
        assert pbx.state(f"broken-{number}") == "open"
    file.write_text(good)


def unplayable_prompt(pbx, phone):
    pbx.command("module unload format_sln")
    pbx.pay("unplayable", phone)
    phone.answer()
    phone.await_sound()
    phone.press("1")
    phone.await_end()
    assert "could not play a prompt" in pbx.errors()[-1]
    assert (pbx.end_of("unplayable"), pbx.state("unplayable")) == ("completed", "open")


@contextlib.contextmanager
def backend(pbx):
    """Opens the attempt of an inbound call, as the example dialplan expects; yields its URL."""

    class Backend(Handler):
        def do_POST(self):
            form = self.form()
            pbx.open("inbound", "standing", call=form["call"], subject=form["from"])
            self.respond(200, b"inbound\n")

    with Server(Backend) as server:
        yield f"{server.origin}/"


def extend(pbx, backend_url):
    """Adds two carriers that fail over HTTPS, and has the example dialplan ask this backend and log its targets."""
    secrets = pbx.cluster.directory / "secrets.json5"
    login = re.search(r"pbx: (\{.*?\})", secrets.read_text())[1]
    more = f'wrong: {{username: "verdict", password: "wrong"}}, dead: {login}, plain: {login}, pbx:'
    secrets.write_text(substitute(secrets.read_text(), {"pbx:": more}))
    shared = f'provider: "asterisk", from: "+12025550100", prefixes: ["{FAILING_OVER}"]'
    shared += f', api: "https://127.0.0.1:{pbx.cluster.port + 89}", ca: "ca.pem"'
    https = {
        "0.0.0.0:8089": f"127.0.0.1:{pbx.cluster.port + 89}\nbindport = {pbx.cluster.port + 88}",
        "/etc/asterisk/keys/ari": str(pbx.cluster.directory / "node-1"),
    }
    (pbx.home / "http.conf").write_text(substitute(Path("cluster/examples/asterisk/http.conf").read_text(), https))
    pbx.command("module reload http")
    carriers = f"""{{name: "wrong", {shared}, endpoint: "PJSIP/{{number}}"}},
        {{name: "plain", {shared.replace(FAILING_OVER, REDIRECTING)}, endpoint: "PJSIP/{{digits}}@plain-trunk"}},
        {{name: "dead", {shared}, endpoint: "PJSIP/{{number}}@dead-trunk"}}, {{ name: "pbx","""
    limits = 'extension_prefixes: ["+120255501"], ring_seconds: 8, max_calls:'
    pbx.cluster.configure({'["+1202555014"]': '["+120255501"]', '{ name: "pbx",': carriers, "max_calls:": limits})
    pbx.script("down")
    pbx.script("up")
    dialplan = pbx.home / "extensions.conf"
    changes = {
        "https://bank.example/ivr/open": backend_url,
        "[verdict-target]\nexten => s,1,": "[verdict-target]\nexten => s,1,"
        "NoOp(target of ${UNIQUEID} is ${VERDICT_TARGET})\n same => n,",
    }
    dialplan.write_text(substitute(dialplan.read_text(), changes))
    pbx.command("dialplan reload")


def run(case, *arguments):
    begun = time.monotonic()
    result = case(*arguments)
    print(f"ok  {case.__name__.replace('_', ' ')}, {time.monotonic() - begun:.0f} s", flush=True)
    return result


def main():
    together = [code_with_a_key_during_the_prompt, spoken_code, confirmation, early_key_and_fraud_in_german]
    together += [long_target, hostile_text, silence_and_agent, inbound_pin, unanswered_calls]
    together += [mailbox_with_tones, person_with_drawn_digits, carrier_test, extension]
    together += [payer_who_types_along, fraud_key_during_the_instructions, only_the_last_digit_arrives, doubled_key]
    together += [star_in_the_entry, amount_from_a_bank_file, repeated_open_and_failover]
    with local_pbx() as pbx, checker(pbx.cluster), backend(pbx) as backend_url:
        pbx.cluster.configure({"flows: {": FLOWS + flow_of_the_manual().replace('"trial"', '"bank"')})
        numbers = [f"+120255501{60 + n}" for n in range(len(together) - 1)] + [FAILING_OVER]
        phones = [pbx.phone(number) for number in numbers]
        inbound = numbers[together.index(inbound_pin)]
        pbx.append("pjsip-local.conf", f"[{inbound}](+type=endpoint)\ncontext=from-trunk\n")
        pbx.append("pjsip-local.conf", contact(DECLINING, 30990))
        pbx.append("pjsip-local.conf", contact("plain-trunk", 30970))
        pbx.append("pjsip-local.conf", "[plain-trunk](+type=endpoint)\ncontext=from-trunk\n")
        pbx.append("pjsip-local.conf", contact("dead-trunk", 30980, "qualify_frequency=5\nqualify_timeout=1"))
        pbx.script("up")
        phone = run(newcomer, pbx, pbx.script("pbx", "up"))
        extend(pbx, backend_url)
        with ThreadPoolExecutor(len(together)) as pool:
            list(pool.map(lambda case, own: run(case, pbx, own), together, phones))
        run(trunk_without_plus_that_redirects, pbx)
        # From here on the log has every AGI command.
        pbx.command("agi set debug on")
        for case in (hang_up_in_mid_prompt, node_killed_in_mid_call, frozen_node, hold_without_a_majority):
            run(case, pbx, phone)
        run(slow_voice_and_a_node_without_the_secret, pbx, phone)
        assert not pbx.errors(), pbx.errors()
        for case in (broken_setups, unplayable_prompt):
            run(case, pbx, phone)

        assert not speech_files(pbx), "every speech file is deleted"
        files = {file.name: file.read_text() for file in pbx.home.iterdir() if file.suffix in TEXT_FILES}
        assert "STREAM FILE" in files["messages.log"]
        for secret in (RIGHT, WRONG, "Example Shop", *pbx.cluster.file["tokens"].values()):
            assert not [name for name, text in files.items() if re.search(rf"\b{secret}\b", text)], secret


if __name__ == "__main__":
    main()
