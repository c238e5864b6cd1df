"""Decides what happens before a worker changes a file. No write is diverted: the file is noted or copied first, or the worker ends."""

from __future__ import annotations

import contextlib
import functools
import glob
import json
import os
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ..life.instances import Leave
from . import ledger, writes
from .ledger import Entry, place
from .recorders import Recorders

# Carries a guard's settings to the children that `multiprocessing` starts without forking.
INHERITED = "GRAPEVINE_FILE_GUARD"
# The most files that a training worker notes. Each is an entry, which every starting worker reads.
TRAINING_FILES_MAX = 1_000


class Guard(threading.local):
    """`use`: an `InstanceUse` of ports/files.ts, with the worker's identity. `refuse` reports why the worker ends."""

    restorer: subprocess.Popen[bytes] | None = None

    def __init__(self, use: Mapping[str, Any], refuse: Callable[[str], None] = print) -> None:
        self._use, self._refuse = use, refuse
        self._trains: bool = use["role"] == "train"
        self._claimed: set[str] = set()
        self._shared: set[tuple[str, bool]] = set()
        self._is_inside = False

    def install(self) -> None:
        Recorders(functools.cache(self._may_record)).install(self._trains)
        sys.addaudithook(lambda event, arguments: self._on_event(event, arguments) if event in writes.EVENTS else None)

    def finish(self) -> None:
        self._is_inside = True
        ledger.settle(self._use["worker"])
        if Guard.restorer is not None:
            Guard.restorer.kill()
            Guard.restorer.wait()

    def _on_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        paths, is_safe = ([], True) if self._is_inside else writes.changed_by(event, arguments)
        for path in paths:
            if self._trains:
                self._claim(path)
                continue
            try:
                with self._entry(path) as entry:
                    (self._borrow if entry.training is None else self._share)(entry, is_safe)
            except OSError as error:
                if not is_safe and os.access(path, os.W_OK):
                    self._refuse(f"would change {path}, which cannot be copied first ({error}); GRAPEVINE_PROTECT_LOGS=0 allows that")
                    raise Leave from None

    @contextlib.contextmanager
    def _entry(self, path: str) -> Iterator[Entry]:
        self._is_inside = True
        try:
            with ledger.locked():
                yield ledger.current(place("entries", path)) or Entry(path)
        finally:
            self._is_inside = False

    def _claim(self, path: str) -> None:
        if path in self._claimed or len(self._claimed) >= TRAINING_FILES_MAX:
            return
        self._claimed.add(path)
        with contextlib.suppress(OSError), self._entry(path) as entry:
            entry.put_back()
            place("own", path).unlink(missing_ok=True)
            others = entry.writers if entry.training else []
            Entry(path, [*others, self._use["worker"]], self._use.get("copies") or str(ledger.FOLDER / "copies")).store()

    def _borrow(self, entry: Entry, is_safe: bool) -> None:
        """For a file that no running training writes."""
        if "keeps" in self._use and place("own", entry.path).exists():
            return
        if not entry.writers and os.path.exists(entry.path):
            entry.before = os.path.getsize(entry.path), os.stat(entry.path).st_mtime_ns
            self._tell_taken(entry.path)
        # Training would continue a new log. Any other new file may be a cache or a simulator's input, and stays.
        is_temporary = is_safe and "keeps" not in self._use
        if self._use["worker"] not in entry.writers or (is_temporary and not entry.is_temporary):
            entry.writers.append(self._use["worker"])
            entry.is_temporary |= is_temporary
            entry.store()
        if not is_safe:
            entry.save_contents()
        if Guard.restorer is None and (entry.before or entry.is_temporary):
            # Without its owner's mark and session, the process is not ended together with a killed worker.
            variables = {name: value for name, value in os.environ.items() if not name.startswith("GRAPEVINE_")}
            command, null = [sys.executable, "-IS", ledger.__file__, str(ledger.FOLDER), self._use["worker"]], subprocess.DEVNULL
            Guard.restorer = subprocess.Popen(command, env=variables, stdin=null, stdout=null, stderr=null, start_new_session=True)

    def _share(self, entry: Entry, is_safe: bool) -> None:
        """For a file that a running training writes."""
        copies = self._use.get("copies", entry.training)
        clash = f"writes {entry.path}, as training does; to keep the files apart, put {{role}} in an argument that names the path"
        if "note" in self._use and not os.path.exists(self._use["note"]):
            Path(self._use["note"]).write_bytes(os.fsencode(entry.path))
        if self._use.get("yields"):
            self._refuse(clash)
            raise Leave
        if not self._shared and "note" not in self._use and self._use["role"] == "eval":
            print(f"This evaluation {clash}. A file that it would empty is first copied to {copies}.", file=sys.stderr)
        if not is_safe and (entry.path, is_safe) not in self._shared and os.path.isfile(entry.path):
            ledger.copy_into(copies, entry.path)
        self._shared.add((entry.path, is_safe))

    def _may_record(self, path: str) -> bool:
        path = os.path.realpath(path)
        starts = {"new files": path, "new folders": os.path.join(os.path.dirname(path), "")}
        if self._trains:
            for one in starts.values():
                self._claim(one)
        elif self._use["role"] == "eval" and (start := starts.get(self._use.get("keeps", ""))):
            with contextlib.suppress(OSError), self._entry(start) as entry:
                if entry.training is None and (place("own", start).exists() or not glob.glob(f"{glob.escape(start)}*")):
                    place("own", start).touch()
                    return True
            self._tell_taken(start)
        return self._trains

    def _tell_taken(self, path: str) -> None:
        if self._use["role"] == "eval" and self._use.get("keeps") == "new files":
            print(f"{path} may be from training, so this evaluation leaves it as it was; to record it, give a new path.", file=sys.stderr)


guards: list[Guard] = []


def guard_files(request: Mapping[str, Any], refuse: Callable[[str], None] = print) -> None:
    """Call this before the task is loaded. A bare id has no code of the user's."""
    os.environ.pop(INHERITED, None)
    if {"file", "module"} & set(request["task"]) and os.environ.get("GRAPEVINE_PROTECT_LOGS") != "0":
        ledger.settle()
        os.environ[INHERITED] = json.dumps({"role": "check", **request.get("use", {}), "worker": ledger.identity(os.getpid())})
        inherit_guard(refuse)


def inherit_guard(refuse: Callable[[str], None] = print) -> None:
    if INHERITED in os.environ and not guards:
        guards.append(Guard(json.loads(os.environ[INHERITED]), refuse))
        guards[0].install()
