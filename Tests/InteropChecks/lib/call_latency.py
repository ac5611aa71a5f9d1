"""Measures the delays that a caller notices, on several real calls at once."""

import statistics
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import hearing
from pbx import APPROVED, INSTRUCTIONS, PROMPT, local_pbx


def await_samples(phone, count):
    """Polls only the size, because comparing the audio now would take the cores that are measured."""
    deadline = time.monotonic() + 60
    while phone.recorded_samples() < count:
        if time.monotonic() > deadline:
            raise TimeoutError("a prompt is missing")
        time.sleep(0.01)
    return time.monotonic()


def play(phone, prompt, turn, together):
    """Returns the milliseconds from the answer to the first word, and from the key to the next."""
    phone.await_ring()
    together.wait(60)
    time.sleep(turn)
    phone.accept()
    first = await_samples(phone, 1) - phone.answered_at
    await_samples(phone, len(hearing.spoken(prompt)) + len(hearing.spoken(INSTRUCTIONS)))
    # A person's reaction time.
    time.sleep(0.3)
    before, pressed = phone.recorded_samples(), time.monotonic()
    phone.press("1")
    second = await_samples(phone, before + 1) - pressed
    phone.await_end()
    return 1000 * first, 1000 * second


def measure(pbx, phones, name, apart):
    """Each call has an amount of its own, so a mix-up of calls would be heard."""
    amounts = [f"{100 + number} euros" for number in range(len(phones))]
    prompts = [PROMPT.format(amount=amount, payee="Example Shop") for amount in amounts]
    attempts = [f"{name}-{number}" for number in range(len(phones))]
    for prompt in (*prompts, INSTRUCTIONS):
        hearing.spoken(prompt)
    for attempt, phone, amount in zip(attempts, phones, amounts, strict=True):
        pbx.pay(attempt, phone, amount)
    together = threading.Barrier(len(phones))
    with ThreadPoolExecutor(len(phones)) as pool:
        calls = [pool.submit(play, phones[n], prompt, n * apart, together) for n, prompt in enumerate(prompts)]
    return [
        call.result()
        for call, phone, attempt, prompt in zip(calls, phones, attempts, prompts, strict=True)
        if not call.exception()
        and phone.has_heard(prompt)
        and phone.has_heard(APPROVED)
        and (pbx.state(attempt), pbx.end_of(attempt)) == ("verified", "completed")
    ]


def main(apart_ms, *counts):
    with local_pbx() as pbx:
        phones = [pbx.phone(f"+1500555{1000 + number}") for number in range(max(counts))]
        for script in (["up"], ["pbx", "up"], ["down"]):
            pbx.script(*script)
        pbx.cluster.configure({'["+1202555014"]': '["+1500555"]'})
        pbx.script("up")
        print("calls  right  first word (median, worst)  next prompt (median, worst)")
        is_right = True
        for row, count in enumerate(counts):
            rounds = max(1, 5 // count)
            delays = []
            for number in range(rounds):
                delays += measure(pbx, phones[:count], f"bench-{row}-{number}", apart_ms / 1000)
            is_right &= len(delays) == rounds * count
            cells = [f"{statistics.median(ms):.0f} ms, {max(ms):.0f} ms" for ms in zip(*delays, strict=True)]
            print(f"{count:5}  {len(delays) / rounds:5.0f}  " + "".join(f"{cell:28}" for cell in cells), flush=True)
        return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
