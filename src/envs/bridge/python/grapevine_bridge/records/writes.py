"""Tells, from Python's audit events, which files are about to change. What native code and other programs write is not seen."""

from __future__ import annotations

import collections
import os
import re
from typing import Any

EVENTS = frozenset(("open", "os.truncate", "os.remove", "os.rename", "shutil.rmtree", "tempfile.mkstemp", "tempfile.mkdtemp"))

# Devices, caches and locks, which processes share on purpose.
SHARED = re.compile(r"^/(proc|sys|dev(?!/shm))/|[/\\](__pycache__|\.cache)[/\\]|\.(lock|lck|pid)$")

# The latest files and folders of `tempfile`, which no other worker knows. An environment may make one in every step.
_temporary: collections.deque[str] = collections.deque(maxlen=64)


def changed_by(event: str, arguments: tuple[Any, ...]) -> tuple[list[str], bool]:
    """The real paths of the files, and whether what they hold is safe, as in an append."""
    if event == "open":
        file, _, flags = arguments
        is_safe = bool(flags & (os.O_APPEND | os.O_EXCL)) and not flags & os.O_TRUNC
        return _files(file) if flags & (os.O_WRONLY | os.O_RDWR) else [], is_safe
    if event.startswith("tempfile."):
        _temporary.append(os.fsdecode(arguments[0]))
        return [], True
    # rmtree removes by a folder's descriptor, after its own event.
    if event == "os.remove" and arguments[1] not in (None, -1):
        return [], True
    files = list(arguments[: 2 if event == "os.rename" else 1])
    if event in ("shutil.rmtree", "os.rename"):
        files += [os.path.join(folder, name) for folder, _, names in os.walk(files[0]) for name in names]
    return [path for file in files for path in _files(file)], False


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
