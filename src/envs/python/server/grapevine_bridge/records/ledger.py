"""Notes which files the training workers of this machine write, and which files checks and evaluations made. All commands share the notes."""

from __future__ import annotations

import contextlib
import ctypes
import hashlib
import json
import os
import socket
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

HOME = os.path.expanduser("~")
FOLDER = Path(HOME if os.access(HOME, os.W_OK) else os.getcwd(), ".grapevine", ".files", socket.gethostname())
# How long a note waits for the lock. A worker that is suspended while it holds the lock must not stop all others of this machine.
NOTE_WAIT_S = 2.0
POLL_S = 0.002


@dataclass
class Claim:
    """A file that training writes."""

    path: str
    #: The folder for copies of the file.
    copies: str
    #: The workers that write the file, by `identity`.
    writers: list[str]

    def store(self) -> None:
        (FOLDER / "draft").write_text(json.dumps(vars(self)))
        os.replace(FOLDER / "draft", place("claims", self.path))


def place(kind: str, path: str) -> Path:
    return FOLDER / kind / hashlib.sha256(os.fsencode(os.path.normcase(path))).hexdigest()[:32]


@contextlib.contextmanager
def locked(seconds: float = NOTE_WAIT_S) -> Iterator[None]:
    """Raises an OSError if another process keeps the lock for `seconds`, or on Windows for ten."""
    for kind in ("claims", "own"):
        (FOLDER / kind).mkdir(0o700, parents=True, exist_ok=True)
    with open(FOLDER / "lock", "ab") as lock:
        if sys.platform == "win32":
            import msvcrt

            msvcrt.locking(lock.fileno(), msvcrt.LK_LOCK, 1)
        else:
            import fcntl

            deadline = time.monotonic() + seconds
            while True:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    break
                except BlockingIOError:
                    if time.monotonic() >= deadline:
                        raise
                    time.sleep(POLL_S)
        yield


def current(stored: Path) -> Claim | None:
    """The claim in `stored`, while one of its writers runs."""
    try:
        claim = Claim(**json.loads(stored.read_text()))
    except (OSError, ValueError):
        return None
    return claim if any(map(runs, claim.writers)) else None


def forget_ended() -> None:
    for stored in list(FOLDER.glob("claims/*")):
        with contextlib.suppress(OSError), locked(0):
            if current(stored) is None:
                stored.unlink()


def identity(pid: int) -> str:
    """Empty if the process has ended. On Linux it includes the start time, because process ids are reused."""
    try:
        if sys.platform == "linux":
            state, *fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
            return "" if state == b"Z" else f"{pid}-{int(fields[18])}"
        if sys.platform == "win32":
            kernel, synchronize, timed_out = ctypes.WinDLL("kernel32"), 0x100000, 0x102
            handle = kernel.OpenProcess(synchronize, False, pid)
            is_running = kernel.WaitForSingleObject(handle, 0) == timed_out
            kernel.CloseHandle(handle)
            return str(pid) if is_running else ""
        os.kill(pid, 0)
        return str(pid)
    except OSError:
        return ""


def runs(worker: str) -> bool:
    return worker != "" and identity(int(worker.partition("-")[0])) == worker
