"""Which workers of this machine write which files, and what those files held before. All commands share it, and it outlives a killed worker.

As a script, it waits for the end of the worker that it is given, and then puts that worker's files back. So it imports only the standard library.
"""

from __future__ import annotations

import contextlib
import ctypes
import hashlib
import json
import os
import shutil
import socket
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

HOME = os.path.expanduser("~")
FOLDER = Path(HOME if os.access(HOME, os.W_OK) else os.getcwd(), ".grapevine", ".files", socket.gethostname())

# Seconds between two looks at whether a worker has ended: less than another command needs to start.
POLL_S = 0.05


@dataclass
class Entry:
    path: str
    #: The workers that write the file, by `identity`.
    writers: list[str] = field(default_factory=list)
    #: Set if the writers train: the folder for copies of the file.
    training: str | None = None
    #: The size and time to put back; None if there was no file. Its contents are saved only before a change other than an append.
    before: tuple[int, int] | None = None
    #: Whether a new file is removed afterwards.
    is_temporary: bool = False

    def store(self) -> None:
        (FOLDER / "draft").write_text(json.dumps(vars(self)))
        os.replace(FOLDER / "draft", place("entries", self.path))

    def save_contents(self) -> None:
        if self.before and os.path.exists(self.path) and not place("saved", self.path).exists():
            shutil.copy(self.path, FOLDER / "draft")
            os.replace(FOLDER / "draft", place("saved", self.path))

    def put_back(self) -> None:
        """Also forgets the entry. A new file that stays is noted as not being training's."""
        path, saved = Path(self.path), place("saved", self.path)
        if self.before and saved.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(saved, path)
        if self.training is None and path.is_file():
            if self.before:
                os.truncate(path, min(self.before[0], path.stat().st_size))
                with contextlib.suppress(PermissionError):
                    os.utime(path, ns=(self.before[1], self.before[1]))
            elif self.is_temporary:
                path.unlink()
            else:
                place("own", self.path).touch()
        saved.unlink(missing_ok=True)
        place("entries", self.path).unlink(missing_ok=True)


def place(kind: str, path: str) -> Path:
    return FOLDER / kind / hashlib.sha256(os.fsencode(os.path.normcase(path))).hexdigest()[:32]


@contextlib.contextmanager
def locked() -> Iterator[None]:
    for kind in ("entries", "saved", "own"):
        (FOLDER / kind).mkdir(0o700, parents=True, exist_ok=True)
    with open(FOLDER / "lock", "ab") as lock:
        if sys.platform == "win32":
            import msvcrt

            msvcrt.locking(lock.fileno(), msvcrt.LK_LOCK, 1)
        else:
            import fcntl

            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def current(stored: Path, ended: str = "") -> Entry | None:
    """The entry in `stored` while one of its writers runs; otherwise its file is put back. `ended`: a worker that has just ended. Needs the lock."""
    try:
        entry = Entry(**json.loads(stored.read_text()))
    except (FileNotFoundError, ValueError):
        return None
    if any(writer != ended and runs(writer) for writer in entry.writers):
        return entry
    # Nobody saw these writers end, so the user may have changed the file since.
    if ended not in entry.writers and (entry.before or entry.is_temporary) and os.path.isfile(entry.path):
        copy_into(str(FOLDER / "replaced"), entry.path)
    entry.put_back()
    return None


def settle(ended: str = "") -> None:
    """Puts back the files whose writers have all ended. One that cannot be written keeps its entry, for the next time."""
    for stored in list(FOLDER.glob("entries/*")):
        with contextlib.suppress(OSError), locked():
            current(stored, ended)


def copy_into(folder: str, path: str) -> None:
    os.makedirs(folder, exist_ok=True)
    shutil.copy2(path, tempfile.mkdtemp(prefix=time.strftime("%Y%m%d-%H%M%S-"), dir=folder))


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


if __name__ == "__main__":
    FOLDER = Path(sys.argv[1])
    while runs(sys.argv[2]):
        time.sleep(POLL_S)
    settle(sys.argv[2])
