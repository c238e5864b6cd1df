"""The daemon's errors and warnings for a reader who writes Python: keywords in the place of flags, and exceptions of the usual classes."""

from __future__ import annotations

import re
from typing import NamedTuple

BAD_USAGE = 2

# Codes with that exit code where the environment is at fault, not the call.
OF_ENVIRONMENT = ("environment_module", "environment_failed")

# A command to paste keeps its flags.
COMMAND = r"(`[^`]*`|(?:python -m )?grapevine [a-z]+ (?:--|\S+ --).*$)"

# Flags without a value, and words that messages give as the value of one.
SWITCHES = ("lan", "trust", "deterministic", "allow_python", "checkpoint_replay", "browsers")
WORDS = "solved|auto|all|none|nesterov|wasm|tfjs|ppo|a2c|sac|apex"


class TrainingError(RuntimeError):
    """Training, evaluation or an export failed. `code` is the daemon's; the message has the traceback of an environment that raised."""

    def __init__(self, message: str, code: str = "failed") -> None:
        super().__init__(message)
        self.code = code


class Raised(NamedTuple):
    """An exception of the environment, in another process."""

    #: As in "raised KeyError: 3 (env.py, line 7)".
    reason: str
    traceback: str

    def error(self, sentence: str, code: str = "environment_failed") -> TrainingError:
        return TrainingError(f"{sentence}\n\n{self.traceback}", code)


def error_of(code: str, sentence: str, exit_code: int, raised: Raised | None) -> Exception:
    text = in_keywords(sentence)
    if raised is not None:
        return raised.error(text, code)
    if code == "keyword":
        return TypeError(text)
    return ValueError(text) if exit_code == BAD_USAGE and code not in OF_ENVIRONMENT else TrainingError(text, code)


def in_keywords(sentence: str) -> str:
    parts = re.split(COMMAND, sentence, flags=re.MULTILINE)
    parts[::2] = map(_without_flags, parts[::2])
    return "".join(parts)


def _without_flags(text: str) -> str:
    # The file of a pickle stands for the class. A home folder on Windows often has a space.
    text = re.sub(r"(?:\b[A-Za-z]:\\[^:]*|\S*)[/\\]environments[/\\][0-9a-f]{16}[/\\]([\w-]+?)(?:-env)?\.py", r"\1", text)
    text = re.sub(r"(?:gym:|\./)?([\w-]+)-env(?:-v0|\.py)", r"\1", text)
    text = text.replace(" (--set)", "")
    text = re.sub(r'--set "env\.(\w+)=([^"]+)"', r'env_kwargs={"\1": "\2"}', text)
    text = re.sub(r"--set env\.(\w+)=(\w+)", r'env_kwargs={"\1": \2}', text)
    text = re.sub(r"--set env\.(\w+)", r'env_kwargs["\1"]', text)
    text = re.sub(r"--set (?=\w+=)", "", text)
    text = re.sub(rf"(?<![\w-])--([a-z][a-z-]*)(?: ([A-Z]+|\d+|{WORDS})\b)?", _keyword, text)
    return re.sub(r"(?<=did you mean )[a-z]+[A-Z]\w*", lambda name: re.sub("[A-Z]", r"_\g<0>", name[0]).lower(), text)


def _keyword(flag: re.Match[str]) -> str:
    name, value = flag[1].replace("-", "_"), flag[2] or ""
    if name in SWITCHES:
        return f"{name}=True {value}".rstrip()
    return f'{name}="{value}"' if value.islower() else f"{name}={value}"
