"""Answers direct steps through the file and the pipe that envs/python/answer-file.ts describes."""

from __future__ import annotations

import contextlib
import json
import mmap
import os
import struct
from typing import Any

RECEIPT = struct.Struct("<iiii")
# A worker that is not forked inherits the file and the pipe as these descriptors.
INHERITED = (3, 4)


class AnswerFile:
    def __init__(self, request: dict[str, Any]) -> None:
        """Raises OSError if this process cannot reach the file or the pipe."""
        self._file, self._pipe = map(_opened, request["addresses"], INHERITED, (os.O_RDWR, os.O_WRONLY))
        self._memory = memoryview(mmap.mmap(self._file, request["bytes"]))
        self._answered = self._memory.cast("i")
        self._lane: tuple[int, int, int] = request["lane"]

    def write(self, sequence: int, rows: memoryview, notices: list[Any]) -> None:
        lane, rows_at, notices_at = self._lane
        length = len(rows)
        self._memory[rows_at : rows_at + length] = rows
        notice_bytes = os.pwrite(self._file, json.dumps(notices).encode(), notices_at) if notices else 0
        os.write(self._pipe, RECEIPT.pack(lane, sequence, length, notice_bytes))
        # Only now, because a reader that sees this number reads the pipe, and must not have to wait there.
        self._answered[lane] = sequence


def open_answer_file(request: dict[str, Any] | None) -> AnswerFile | None:
    """None if there is no such file, or this process is in a container that hides it. All answers then go to standard output."""
    try:
        return None if request is None else AnswerFile(request)
    except OSError:
        return None


def _opened(address: dict[str, str], inherited: int, flags: int) -> int:
    with contextlib.suppress(OSError):
        if _identity(inherited) == address["identity"]:
            os.set_inheritable(inherited, False)
            return inherited
    if _identity(address["path"]) != address["identity"]:
        raise FileNotFoundError(address["path"])
    return os.open(address["path"], flags)


def _identity(file: int | str) -> str:
    status = os.stat(file)
    return f"{status.st_dev}:{status.st_ino}"
