"""Two measures of the work that a node has done so far."""

import math
from pathlib import Path


class BlockMeter:
    """Counts valgrind's time slices, each of which is a fixed number of blocks of code.

    Callgrind would count instructions, but makes the sweep several times as slow.
    """

    BLOCKS_PER_SLICE = 100_000
    SLICE_END = b"releasing lock (VG_(scheduler):timeslice)"
    unit = "million blocks"
    # About 30 ms. An unbounded header of marks costs thirty times as many.
    limit = 6.0

    def __init__(self, directory: Path) -> None:
        self.log = directory / "valgrind.log"
        self.offset = self.slices = 0
        self.wrapper = ["valgrind", "--tool=none", "--trace-sched=yes", f"--log-file={self.log}"]

    def read(self, pid: int) -> float:
        with self.log.open("rb") as file:
            file.seek(self.offset)
            self.slices += file.read().count(self.SLICE_END)
            self.offset = file.tell()
        assert self.slices > 0, "this valgrind does not log its time slices"
        return self.slices * self.BLOCKS_PER_SLICE / 1e6


class TimeMeter:
    """A time is a benchmark, so it fails nothing."""

    unit = "ms of processor time"
    limit = math.inf
    wrapper: list[str] = []

    def read(self, pid: int) -> float:
        return sum(int(file.read_text().split()[0]) for file in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e6
