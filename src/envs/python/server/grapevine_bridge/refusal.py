"""Reasons, as data that the other side turns into sentences."""

import os
import re
import traceback

from .caller import note_failure


class Refusal(Exception):
    """Why a task cannot be had here, or cannot go on."""

    def __init__(self, code, **data):
        super().__init__(code)
        self.json = {"code": code, **data}


class Trouble(Exception):
    """What an environment did that costs it the episode, in words that follow its name: "returned a reward that is nan"."""


def is_code(filename):
    """A file of somebody's, rather than Python's own way of importing it."""
    return not filename.startswith("<frozen ")


def reason_of(error: BaseException) -> str:
    """An exception in one line, with the line of the environment that raised it."""
    if isinstance(error, Trouble):
        return str(error)
    text = str(error).strip().split("\n")[0]
    name = f"{type(error).__name__}: {text}" if text else type(error).__name__
    own = os.path.dirname(__file__) + os.sep
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if is_code(frame.filename) and not frame.filename.startswith(own)]
    # A SyntaxError says itself where it is.
    where = f" ({os.path.basename(frames[-1].filename)}, line {frames[-1].lineno})" if frames and not isinstance(error, SyntaxError) else ""
    old = isinstance(error, TypeError) and re.search(r"reset\(\) got an unexpected keyword argument '(seed|options)'", text)
    hint = ", as one written for the old package gym does: Gymnasium calls reset(self, *, seed=None, options=None)" if old else ""
    note_failure(error, f"raised {name}{where}")
    return f"raised {name}{where}{hint}"
