"""Decides what happens before a worker changes a file. No write is diverted or undone: the file is noted or copied first, or the worker ends."""

from __future__ import annotations

import contextlib
import functools
import glob
import json
import math
import os
import sys
import threading
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ..life.instances import Leave
from . import ledger, writes
from .copies import copy_into
from .ledger import Claim, place
from .recorders import Recorders

# Carries a guard's settings to the children that `multiprocessing` starts without forking.
INHERITED = "GRAPEVINE_FILE_GUARD"
# The most files that a training worker notes. Each is a claim, which every starting worker reads.
TRAINING_FILES_MAX = 1_000


class Guard(threading.local):
    """`use`: an `InstanceUse` of ports/files.ts, with the worker's identity. `refuse` reports why the worker ends."""

    def __init__(self, use: Mapping[str, Any], refuse: Callable[[str], None] = print) -> None:
        self._use, self._refuse = use, refuse
        self._trains: bool = use["role"] == "train"
        self._copies: str = use.get("copies") or os.environ.get("GRAPEVINE_FILE_COPIES") or str(ledger.FOLDER / "copies")
        self._claimed: set[str] = set()
        #: The files that this worker has created or emptied. Emptying one of them again needs no copy.
        self._begun: set[str] = set()
        self._has_shared = False
        #: True while the guard itself opens files.
        self.is_inside = False

    def install(self) -> None:
        # This removes files while it holds the ledger's lock. An installed guard would wait for that lock in order to copy them.
        ledger.forget_ended()
        Recorders(functools.cache(self._may_record)).install(self._trains)
        sys.addaudithook(lambda event, arguments: self._on_event(event, arguments) if event in writes.EVENTS else None)

    def finish(self) -> None:
        """Notes the state in which a check leaves its files, so that the next check does not copy the output of this one."""
        for path in self._begun if self._use["role"] == "check" else ():
            with contextlib.suppress(OSError), self._unwatched(), ledger.locked():
                if _claim_on(path) is None:
                    place("own", path).write_text(_state_of(path))

    def _on_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        if self.is_inside:
            return
        paths, change = writes.changed_by(event, arguments)
        for path in paths:
            with self._unwatched():
                if self._trains:
                    self._claim(path)
                elif change != "update":
                    self._before_change(path, change)

    @contextlib.contextmanager
    def _unwatched(self) -> Iterator[None]:
        self.is_inside = True
        try:
            yield
        finally:
            self.is_inside = False

    def _claim(self, path: str) -> None:
        if path in self._claimed or len(self._claimed) >= TRAINING_FILES_MAX:
            return
        self._claimed.add(path)
        with contextlib.suppress(OSError), ledger.locked():
            place("own", path).unlink(missing_ok=True)
            earlier = _claim_on(path)
            Claim(path, self._copies, [*(earlier.writers if earlier else ()), self._use["worker"]]).store()

    def _before_change(self, path: str, change: writes.Change) -> None:
        claim, exists = _claim_on(path), os.path.exists(path)
        # Training's claims end with its workers, before the run's policies are compared.
        may_be_from_training = exists and self._use.get("keeps") != "new files" and not place("own", path).exists()
        yields = change == "empty" if self._use.get("yields") == "emptying" else bool(self._use.get("yields"))
        if claim or (may_be_from_training and yields and path not in self._begun):
            self._share(path, yields)
        if not exists:
            self._begun.add(path)
            with contextlib.suppress(OSError), ledger.locked():
                place("own", path).touch()
        elif change == "empty" and path not in self._begun:
            self._copy(path, claim.copies if claim else self._copies)
            self._begun.add(path)

    def _share(self, path: str, yields: bool) -> None:
        clash = f"writes {path}, as training does; to keep the files apart, put {{role}} in an argument that names the path"
        if "note" in self._use and not os.path.exists(self._use["note"]):
            with contextlib.suppress(OSError):
                Path(self._use["note"]).write_bytes(os.fsencode(path))
        if yields:
            self._refuse(clash)
            raise Leave
        if not self._has_shared and "note" not in self._use and self._use["role"] == "eval":
            _tell(f"This evaluation {clash}.")
        self._has_shared = True

    def _copy(self, path: str, folder: str) -> None:
        with contextlib.suppress(OSError):
            if os.path.getsize(path) == 0 or place("own", path).read_text() == _state_of(path):
                return
        try:
            # Without the lock, another worker could empty the file in the middle of the copy.
            with ledger.locked(math.inf):
                copy = copy_into(folder, path)
        except OSError as error:
            if not os.access(path, os.W_OK):
                return
            self._refuse(f"would empty {path}, which cannot be copied first ({error}); GRAPEVINE_PROTECT_LOGS=0 allows that")
            raise Leave from None
        # For evaluations beside training, the peer's warning names the folder once.
        if copy and not (self._has_shared and "note" in self._use):
            during = "an evaluation" if self._use["role"] == "eval" else "a check"
            _tell(f"The environment overwrites or removes {path} during {during}, so the file was first copied to {copy}.")

    def _may_record(self, path: str) -> bool:
        path = os.path.realpath(path)
        starts = {"new files": path, "new folders": os.path.join(os.path.dirname(path), "")}
        if self._trains:
            with self._unwatched():
                for one in starts.values():
                    self._claim(one)
        elif self._use["role"] == "eval" and (start := starts.get(self._use.get("keeps", ""))):
            with contextlib.suppress(OSError), self._unwatched(), ledger.locked():
                if _claim_on(start) is None and (place("own", start).exists() or not glob.glob(f"{glob.escape(start)}*")):
                    place("own", start).touch()
                    return True
            if self._use["keeps"] == "new files":
                _tell(f"{start} may be from training, so this evaluation leaves it as it was; to record it, give a new path.")
        return self._trains


def _claim_on(path: str) -> Claim | None:
    return ledger.current(place("claims", path))


def _state_of(path: str) -> str:
    found = os.stat(path)
    return f"{found.st_size} {found.st_mtime_ns}"


def _tell(sentence: str) -> None:
    """The prefix lets serve-description.ts pick these lines from the output of a check, whose other lines are not shown."""
    print(f"grapevine: {sentence}", file=sys.stderr, flush=True)


guards: list[Guard] = []


def guard_files(request: Mapping[str, Any], refuse: Callable[[str], None] = print) -> None:
    """Call this before the task is loaded. A bare id has no code of the user's."""
    os.environ.pop(INHERITED, None)
    if {"file", "module"} & set(request["task"]) and os.environ.get("GRAPEVINE_PROTECT_LOGS") != "0":
        os.environ[INHERITED] = json.dumps({"role": "check", **request.get("use", {}), "worker": ledger.identity(os.getpid())})
        inherit_guard(refuse)


def inherit_guard(refuse: Callable[[str], None] = print) -> None:
    if INHERITED in os.environ and not guards:
        guards.append(Guard(json.loads(os.environ[INHERITED]), refuse))
        guards[0].install()
