"""Gives each record (kinds.py) a private copy in a scratch folder, and puts the copy in its real place if a simulator turns out to need it.

Paths are absolute. hooks.py calls these methods one at a time, with the file functions behaving as usual.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
import sys
import weakref
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import IO, Any

from .kinds import HELPERS, Owners, caller, owners_of_record

# Which records stay in their real place: the values of `KeptRecords` in envs/python/tasks/records.ts.
ALL, NEW_FILES, NEW_FOLDERS, NONE = "all", "new files", "new folders", "none"

# The copy of a longer log begins empty, so that no evaluation waits for gigabytes to be copied.
COPIED_BYTES_MAX = 64 * 2**20


@dataclass
class Copy:
    owners: Owners
    #: The bytes that came from the real file, while the copy has only been appended to.
    inherited: int | None = None
    files: weakref.WeakSet[IO[Any]] = field(default_factory=weakref.WeakSet)


class Scratch:
    """`folder` has the copies, and `claims` lists the real files that the workers of one evaluation created. Both are made when needed."""

    def __init__(self, kept: str, folder: str, claims: str) -> None:
        self._kept, self._folder, self._claims = kept, folder, claims
        self._copies: dict[str, Copy] = {}
        self._real: set[str] = set()
        self._with_simulator: set[object] = set()
        self._has_warned = False

    def find(self, path: str) -> str:
        """Where `path` is read. A process of `multiprocessing` may have made the copy."""
        if not os.access(self._folder, os.F_OK):
            return path
        place = self._place(path)
        return place if path in self._copies or os.access(place, os.F_OK) else path

    def change(self, path: str, mode: str, source: str = "") -> str:
        """Where `path` is written. `mode`: as for `owners_of_record`. `source`: the file that is being renamed to `path`."""
        if path not in self._copies:
            if path in self._real or not self._is_ordinary(path):
                return path
            owners = self._copies[source].owners if source in self._copies else owners_of_record(path, mode, caller())
            if owners is None or owners & self._with_simulator or self._claim(path):
                if mode:
                    self._real.add(path)
                return self.find(path)
            self._copies[path] = Copy(owners, self._begin(path, mode))
        if "a" not in mode:
            self._copies[path].inherited = None
        return self._place(path)

    def note_open(self, path: str, file: IO[Any]) -> None:
        if path in self._copies:
            self._copies[path].files.add(file)

    def note_temporary(self, path: str) -> None:
        """A file or folder that `tempfile` made for this process belongs to no other."""
        self._real.add(path)

    def note_simulator(self, command: str) -> None:
        """The caller starts a process, uses a socket or loads a native library, any of which may read its files."""
        by = caller()
        if not (by.is_housekeeping() or by.is_in(*HELPERS)):
            self._with_simulator.add(by.owner)
            self._publish(lambda path, copy: by.owner in copy.owners or path in command)

    def note_listing(self, folder: str) -> None:
        """Code that lists a folder must find what it wrote there."""
        if self._copies and not (by := caller()).is_housekeeping():
            self._publish(lambda path, copy: by.owner in copy.owners and os.path.dirname(path) == folder and not os.path.exists(path))

    def _is_ordinary(self, path: str) -> bool:
        """False for devices, pipes, temporary files, and paths for which the caller is to get the system's error."""
        folder = os.path.dirname(path)
        if path.startswith((self._folder, "/proc/", "/sys/", "/dev/std", "/dev/fd/")) or folder in self._real:
            return False
        return os.path.isfile(path) if os.path.exists(path) else os.path.isdir(folder)

    def _claim(self, path: str) -> bool:
        """Whether this evaluation may write the real file."""

        def is_taken(file: str) -> bool:
            return os.path.isfile(file) and not os.path.exists(os.path.join(self._claims, _key(file)))

        if self._kept == NONE:
            return False
        folder = os.path.dirname(path)
        rivals = [path] if self._kept == NEW_FILES else [os.path.join(folder, name) for name in os.listdir(folder)]
        if not any(map(is_taken, rivals)):
            os.makedirs(self._claims, 0o700, exist_ok=True)
            os.makedirs(os.path.join(self._claims, _key(path)), exist_ok=True)
            return True
        if self._kept == NEW_FILES and not self._has_warned:
            self._has_warned = True
            print(f"{path} exists and may be from training, so this evaluation leaves it as it is; to record it, give a new path.", file=sys.stderr)
        return False

    def _begin(self, path: str, mode: str) -> int:
        """Returns the bytes with which the copy begins."""
        # files.py must not take a record for an input of the environment.
        sys.audit("open", path, "w", os.O_WRONLY)
        place = self._place(path)
        os.makedirs(self._folder, 0o700, exist_ok=True)
        os.makedirs(os.path.dirname(place), exist_ok=True)
        if "w" in mode or "x" in mode or not os.path.exists(path):
            return 0
        with contextlib.suppress(FileExistsError), open(place, "xb") as copy, open(path, "rb") as real:
            if os.path.getsize(path) <= COPIED_BYTES_MAX:
                shutil.copyfileobj(real, copy)
        return os.path.getsize(place)

    def _publish(self, is_needed: Callable[[str, Copy], bool]) -> None:
        """Does to the real files what was done to their copies. Files that are open continue in the real ones."""
        for path in [path for path, copy in self._copies.items() if is_needed(path, copy)]:
            copy, place = self._copies.pop(path), self._place(path)
            self._real.add(path)
            # The folder may be gone, which must not fail the caller's unrelated call.
            with contextlib.suppress(OSError):
                if not os.path.exists(place):
                    os.remove(path)
                    continue
                with open(place, "rb") as written, open(path, "w+b" if copy.inherited is None else "a+b") as real:
                    written.seek(copy.inherited or 0)
                    shutil.copyfileobj(written, real)
                    for file in copy.files:
                        if not file.closed:
                            os.dup2(real.fileno(), file.fileno(), inheritable=False)
                os.remove(place)

    def _place(self, path: str) -> str:
        return os.path.join(self._folder, _key(path), os.path.basename(path))


def _key(path: str) -> str:
    return hashlib.sha256(os.fsencode(os.path.normcase(path))).hexdigest()[:32]
