"""Tells a record (a log or a video, written for the user) from a file that a simulator needs, by its name and by the code that writes it.

A file in doubt is no record, because a simulator that misses its input would give wrong returns without an error.
"""

from __future__ import annotations

import dis
import itertools
import os
import re
import sys
from collections.abc import Iterator
from types import FrameType
from typing import NamedTuple

from ..files import INSTALLED

VIDEOS = (".mp4", ".gif", ".webm", ".avi", ".mkv", ".mov", ".ogv")
FORMATS = ("", ".log", ".txt", ".out", ".csv", ".tsv", ".json", ".jsonl", ".ndjson", ".gz", ".npy", ".npz", ".pkl", ".png", ".jpg", ".tmp")
LOCKS = (".lock", ".lck", ".pid")
LOG_WORDS = frozenset(("log", "logs", "monitor", "videos"))
# A simulator may write such a file too, so these words do not make it a record for code that only removes it.
RESULT_WORDS = frozenset(("episodes", "returns", "rewards", "results", "metrics", "stats", "progress", "trades"))

# Packages that start processes or load libraries for their own purposes, such as to list fonts.
HELPERS = ("multiprocessing", "platform", "uuid", "logging", "pygame", "matplotlib", "moviepy", "imageio", "imageio_ffmpeg", "OpenGL", "torch")

# The owner of whatever no wrapper does.
ENVIRONMENT = "environment"

# The owners (wrapper classes or ENVIRONMENT) that may hand a file to a simulator. A file is a record only while none of them has one.
Owners = frozenset[object]


class Caller(NamedTuple):
    """`owner`: the class of the wrapper whose method is running, or ENVIRONMENT. `frames`: from the innermost to that method."""

    owner: object
    frames: list[FrameType]

    def is_in(self, *packages: str) -> bool:
        """Whether one of these packages makes the call, with no code of the user's in between."""
        return any(_package(frame) in packages for frame in itertools.takewhile(lambda one: _package(one) in packages or _is_library(one), self.frames))

    def is_housekeeping(self) -> bool:
        """True while Python looks for a module, imports an installed one, or removes a whole folder."""
        codes = [frame.f_code for frame in self.frames if _package(frame) != "__main__"]
        return any(one.co_name in ("find_spec", "rmtree") or (one.co_name == "<module>" and INSTALLED.search(one.co_filename)) for one in codes)

    def keeps_result(self) -> bool:
        """Whether the running call has the form `self.file = open(...)`."""
        frame = next((one for one in self.frames if _package(one) not in ("grapevine_bridge", "pathlib")), None)
        following = () if frame is None else (one.opname for one in dis.get_instructions(frame.f_code) if one.offset > frame.f_lasti)
        return next((name for name in following if not name.startswith(("LOAD_", "EXTENDED_"))), None) == "STORE_ATTR"


def caller() -> Caller:
    frames = []
    for frame in _stack():
        frames.append(frame)
        kind = type(frame.f_locals.get("self")) if frame.f_code.co_varnames[:1] == ("self",) else object
        if hasattr(kind, "step") and hasattr(kind, "reset"):
            return Caller(kind if any(base.__name__.endswith("Wrapper") for base in kind.__mro__) else ENVIRONMENT, frames)
    return Caller(ENVIRONMENT, frames)


def owners_of_record(path: str, mode: str, by: Caller) -> Owners | None:
    """None if `path` is no record. `mode`: that of `open`, or empty for a file that is removed or moved away."""
    folder, name = os.path.split(path.lower())
    suffix, words = os.path.splitext(name)[1], set(re.findall("[a-z]+", name))
    if suffix in LOCKS or "lock" in words or by.is_housekeeping():
        return None
    if suffix in VIDEOS or "tfevents" in words or by.is_in("logging"):
        return frozenset()
    stays_open = mode != "" and ("+" not in mode or "b" not in mode) and by.keeps_result()
    if stays_open and words & LOG_WORDS:
        return frozenset()
    is_named = words & LOG_WORDS or os.path.basename(folder) in LOG_WORDS or (mode and words & RESULT_WORDS)
    if (is_named and suffix in FORMATS) or "a" in mode or stays_open:
        return frozenset([by.owner])
    # A wrapper may also write the settings of the simulator that it wraps.
    return frozenset([by.owner, ENVIRONMENT]) if by.owner != ENVIRONMENT and suffix in FORMATS else None


def _stack() -> Iterator[FrameType]:
    """Without the frames of this package. They would hold themselves, and so keep open the files that nothing else refers to."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None:
        if not str(frame.f_globals.get("__name__")).startswith(f"{__package__}."):
            yield frame
        frame = frame.f_back


def _is_library(frame: FrameType) -> bool:
    file = frame.f_code.co_filename
    return file.startswith((os.path.dirname(os.__file__), "<frozen ")) or INSTALLED.search(file) is not None


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]
