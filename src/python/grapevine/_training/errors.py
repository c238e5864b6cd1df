"""The daemon's errors for a caller in Python: exceptions of the usual classes. Its advice comes in keywords: util/advice.ts."""

from __future__ import annotations

import re
from typing import NamedTuple

from .._terminal import visible

BAD_USAGE = 2

# Codes with that exit code where the environment is at fault, not the call.
OF_ENVIRONMENT = ("environment_module", "environment_failed", "broken_episodes")

# The file of a pickle, and the id that is made of its name. A home folder on Windows often has a space. A keyword and a quote before the path stay.
PICKLE = r"""(?:\b[A-Za-z]:\\[^:]*|(?!\w*=|["'])\S*)[/\\]environments[/\\][0-9a-f]{16}[/\\]([\w-]+?)(?:-env)?\.py|(?:gym:|\./)?([\w-]+)-env(?:-v0|\.py)"""

# A command for the shell needs the file itself.
IN_COMMAND = r"""--env (?:'[^']*'|"[^"]*"|\S+)"""


class TrainingError(RuntimeError):
    """Training, evaluation or an export failed. `code` is the daemon's; the message has the traceback of an environment that raised."""

    def __init__(self, message: str, code: str = "failed") -> None:
        super().__init__(visible(message))
        self.code = code


class Raised(NamedTuple):
    """An exception of the environment, in another process."""

    #: As in "raised KeyError: 3 (env.py, line 7)".
    reason: str
    traceback: str

    def error(self, sentence: str, code: str = "environment_failed") -> TrainingError:
        return TrainingError(f"{sentence}\n\n{self.traceback}", code)


def error_of(code: str, sentence: str, exit_code: int, raised: Raised | None) -> Exception:
    text = visible(with_class_names(sentence))
    if raised is not None:
        return raised.error(text, code)
    if code == "keyword":
        return TypeError(text)
    return ValueError(text) if exit_code == BAD_USAGE and code not in OF_ENVIRONMENT else TrainingError(text, code)


def with_class_names(sentence: str) -> str:
    """The daemon knows a class or function only as the file that it was pickled to."""
    return re.sub(f"{IN_COMMAND}|{PICKLE}", lambda found: found[1] or found[2] or found[0], sentence)
