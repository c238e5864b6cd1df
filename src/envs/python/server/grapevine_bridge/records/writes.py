"""Tells, from Python's audit events, which files are about to change. What native code and other programs write is not seen."""

from __future__ import annotations

import collections
import os
import re
from typing import Any, Literal

Change = Literal["update", "append", "empty"]

EVENTS = frozenset(("open", "os.truncate", "os.remove", "os.rename", "shutil.rmtree", "tempfile.mkstemp", "tempfile.mkdtemp"))

# Devices, caches and locks, which processes share on purpose.
SHARED = re.compile(r"^/(proc|sys|dev(?!/shm))/|[/\\](__pycache__|\.cache)[/\\]|\.(lock|lck|pid)$")

# The latest files and folders of `tempfile`, which no other worker knows. An environment may make one in every step.
_temporary: collections.deque[str] = collections.deque(maxlen=64)


def changed_by(event: str, arguments: tuple[Any, ...]) -> tuple[list[str], Change]:
    """The real paths of the files, and the kind of change. Removing or replacing a file counts as emptying it."""
    if event == "open":
        file, _, flags = arguments
        change: Change = "empty" if flags & os.O_TRUNC else "append" if flags & (os.O_APPEND | os.O_EXCL) else "update"
        return _files(file) if flags & (os.O_WRONLY | os.O_RDWR) else [], change
    if event.startswith("tempfile."):
        _temporary.append(os.fsdecode(arguments[0]))
        return [], "update"
    # rmtree removes by a folder's descriptor, after its own event.
    if event == "os.remove" and arguments[1] not in (None, -1):
        return [], "update"
    files = list(arguments[: 2 if event == "os.rename" else 1])
    if event in ("shutil.rmtree", "os.rename"):
        files += [os.path.join(folder, name) for folder, _, names in os.walk(files[0]) for name in names]
    return [path for file in files for path in _files(file)], "empty"


def _files(file: Any) -> list[str]:
    """Empty for a descriptor, and for what Python is about to refuse."""
    try:
        named = os.path.abspath(os.fsdecode(file))
        if SHARED.search(named) or named.startswith(tuple(_temporary)):
            return []
        path = os.path.realpath(named)
    except (TypeError, ValueError, OSError):
        return []
    return [path] if os.path.isfile(path) or not os.path.exists(path) else []
