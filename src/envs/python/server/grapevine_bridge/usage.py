"""Measures the CPU time and memory of this process and of those that its environment has started. Most figures need Linux's /proc."""

from __future__ import annotations

import os
import re
import sys
from glob import glob


def queued_s(process: str = "thread-self") -> float:
    """The seconds that `process`, by default the calling thread, has waited for a core. Returns 0 without /proc."""
    return _field(f"/proc/{process}/schedstat", 1) / 1e9


def children_s() -> tuple[float, float]:
    """The CPU seconds of all descendant processes, and the seconds that the running ones have waited for a core."""
    threads = [path for pid in _descendants() for path in glob(f"/proc/{pid}/task/*/schedstat")]
    ended = os.times().children_user + os.times().children_system
    for pid in _descendants():
        # After the command's name, the fields 13 and 14 hold the ticks of that process's own ended children.
        ended += sum(map(int, _read(f"/proc/{pid}/stat").rpartition(b")")[2].split()[13:15])) / os.sysconf("SC_CLK_TCK")
    return ended + sum(_field(path, 0) for path in threads) / 1e9, sum(_field(path, 1) for path in threads) / 1e9


def resident_bytes() -> int | None:
    """
    The resident memory of this process and its descendants, or None if it is unknown. A descendant's page that N processes share counts as
    1/N of a page (Linux's PSS). On macOS, this is the peak of this process alone.
    """
    if sys.platform == "darwin":
        import resource

        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    # On Linux, a process inherits its parent's ru_maxrss, so /proc is read instead.
    pages = _field("/proc/self/statm", 1)
    kib = sum(int(size) for pid in _descendants() for size in re.findall(rb"\nPss: +(\d+)", _read(f"/proc/{pid}/smaps_rollup")))
    return pages * os.sysconf("SC_PAGE_SIZE") + 1024 * kib if pages else None


def _descendants() -> list[int]:
    pids = [os.getpid()]
    # The loop also visits the children that it appends, and so walks the whole tree.
    for pid in pids:
        pids += [child for path in glob(f"/proc/{pid}/task/*/children") for child in map(int, _read(path).split())]
    return pids[1:]


def _field(path: str, index: int) -> int:
    fields = _read(path).split()
    return int(fields[index]) if index < len(fields) else 0


def _read(path: str) -> bytes:
    """The file's bytes. They are empty if there is no /proc, or if the process has ended."""
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:
        return b""
