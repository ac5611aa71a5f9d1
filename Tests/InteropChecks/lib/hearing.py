"""Tells whether a recording has certain words, by comparing it with what espeak-ng makes of them."""

import functools
import subprocess

import numpy as np

RATE = 8000
# A whole prompt with one wrong digit still correlates well, so its worst tenth of a second decides.
WINDOW = RATE // 10
ENOUGH = 0.9


@functools.cache
def spoken(text, language="en-US"):
    """The samples of a text on a telephone line, resampled in another way than Verdict's."""
    wav = subprocess.run(["espeak-ng", "--stdout", "-v", language, "--", text], check=True, capture_output=True).stdout
    rate = int.from_bytes(wav[24:28], "little")
    samples = np.frombuffer(wav[44:], "<i2").astype(float)
    audible = np.flatnonzero(np.abs(samples) > 128)
    samples = samples[max(0, audible[0] - rate // 50) : audible[-1]]
    seconds = len(samples) // rate + 1
    spectrum = np.fft.rfft(samples, seconds * rate)[: seconds * 3600]
    return np.fft.irfft(spectrum, seconds * RATE)[: len(samples) * RATE // rate] * RATE / rate


def find(expected, recording):
    """Returns where the expected sound ends in the recording, or None if it is not there in full."""
    if len(recording) < len(expected):
        return None
    size = 1 << (len(recording) + len(expected)).bit_length()
    correlation = np.fft.irfft(np.fft.rfft(recording, size) * np.conj(np.fft.rfft(expected, size)))
    correlation = correlation[: len(recording) - len(expected) + 1]
    # A repeated prompt has several peaks, and the first one counts.
    near = int(np.argmax(correlation >= 0.95 * correlation.max()))
    start = near + int(np.argmax(correlation[near : near + 8]))
    for at in range(0, len(expected), WINDOW // 2):
        want = expected[at : at + WINDOW]
        have = recording[start + at : start + at + len(want)]
        has_sound = len(want) > WINDOW // 2 and np.sqrt(np.mean(want**2)) > 300
        if has_sound and want @ have <= ENOUGH * np.linalg.norm(want) * np.linalg.norm(have):
            return None
    return start + len(expected)
