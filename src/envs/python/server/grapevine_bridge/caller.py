"""What `grapevine.train` learns from these processes beside the daemon's sentences: the environment's spaces, attributes and tracebacks.

They are files in the folder that GRAPEVINE_NOTES names. Without it, or where it cannot be written, nothing is noted.
"""

from __future__ import annotations

import contextlib
import json
import os
import traceback
import types
from collections.abc import Iterable, Sequence
from typing import Any

VARIABLE = "GRAPEVINE_NOTES"
SPACES = "spaces.pickle"
ATTRIBUTES = "attributes.json"
FAILURE = "failure-"
# Of life/rehearsal.py.
ASKED, ANSWERED = "rehearsal-asked", "rehearsal-answered"

# Different failures of one process that are kept. Each further one replaces the one before it, since the last ends a run.
FAILURES_MAX = 20

_noted: set[str] = set()


def note_spaces(names: Sequence[Any], spaces: Sequence[tuple[Any, Any]]) -> None:
    """In the form in which PettingZoo tells them."""
    if VARIABLE not in os.environ:
        return
    # A space that cannot be pickled leaves the caller with plain arrays.
    with contextlib.suppress(Exception):
        import cloudpickle  # type: ignore[import-untyped]

        seen, done = (dict(zip(names, side)) for side in zip(*spaces))
        _write(SPACES, cloudpickle.dumps(types.SimpleNamespace(possible_agents=names, observation_space=seen.get, action_space=done.get)))


def note_attributes(names: Iterable[str] | None) -> None:
    """Those that `set_attr` may set; None if they cannot be listed."""
    if VARIABLE in os.environ:
        with contextlib.suppress(OSError):
            _write(ATTRIBUTES, json.dumps(None if names is None else sorted(set(names))).encode())


def note_failure(error: BaseException, reason: str) -> None:
    """`reason`: as the daemon's sentence will have it. Frames are noted without their text, which for a notebook only the caller has."""
    if VARIABLE not in os.environ or reason in _noted:
        return
    chain = []
    link: traceback.TracebackException | None = traceback.TracebackException.from_exception(error, lookup_lines=False)
    while link is not None:
        frames = [frame for frame in link.stack if not frame.filename.startswith(os.path.dirname(__file__) + os.sep)]
        places = [(frame.filename, frame.lineno, frame.name) for frame in frames if not frame.filename.startswith("<frozen ")]
        chain.append({"frames": places, "text": "".join(link.format_exception_only())})
        link = link.__cause__ or (None if link.__suppress_context__ else link.__context__)
    number = len(_noted)
    if number < FAILURES_MAX:
        _noted.add(reason)
    with contextlib.suppress(OSError):
        _write(f"{FAILURE}{os.getpid()}-{number}", json.dumps({"reason": reason, "chain": chain[::-1]}).encode())


def _write(name: str, data: bytes) -> None:
    """Whole or not at all."""
    folder = os.environ[VARIABLE]
    draft = os.path.join(folder, f"draft-{os.getpid()}")
    with open(draft, "wb", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
        file.write(data)
    os.replace(draft, os.path.join(folder, name))
