"""The daemon's errors and warnings for a reader who writes Python: keywords in the place of flags, and exceptions of the usual classes."""

from __future__ import annotations

import re

BAD_USAGE = 2

# Codes with that exit code where the environment is at fault, not the call.
OF_ENVIRONMENT = ("environment_module", "environment_failed")

# A command to paste keeps its flags.
COMMAND = r"(`[^`]*`|(?:python -m )?grapevine [a-z]+ (?:--|\S+ --).*$)"


class TrainingError(RuntimeError):
    """Training, evaluation or an export failed. `code` is the daemon's; the message has the traceback of an environment that raised."""

    def __init__(self, message: str, code: str = "failed") -> None:
        super().__init__(message)
        self.code = code


def error_of(code: str, sentence: str, exit_code: int, trace: str | None) -> Exception:
    text = in_keywords(sentence)
    if trace is not None:
        return TrainingError(f"{text}\n\n{trace}", code)
    if code == "keyword":
        return TypeError(text)
    return ValueError(text) if exit_code == BAD_USAGE and code not in OF_ENVIRONMENT else TrainingError(text, code)


def in_keywords(sentence: str) -> str:
    parts = re.split(COMMAND, sentence, flags=re.MULTILINE)
    parts[::2] = map(_without_flags, parts[::2])
    return "".join(parts)


def _without_flags(text: str) -> str:
    # The file of a pickle stands for the class.
    text = re.sub(r"\S*[/\\]environments[/\\][0-9a-f]{16}[/\\]([\w-]+?)(?:-env)?\.py", r"\1", text)
    text = re.sub(r"(?:gym:|\./)?([\w-]+)-env(?:-v0|\.py)", r"\1", text)
    text = text.replace(" (--set)", "")
    text = re.sub(r'--set "env\.(\w+)=([^"]+)"', r'env_kwargs={"\1": "\2"}', text)
    text = re.sub(r"--set env\.(\w+)=(\w+)", r'env_kwargs={"\1": \2}', text)
    text = re.sub(r"--set env\.(\w+)", r'env_kwargs["\1"]', text)
    text = re.sub(r"--set (?=\w+=)", "", text)
    text = re.sub(r"(?<![\w-])--([a-z][a-z-]*)(?: ([A-Z]+|\d+)\b)?", _keyword, text)
    return re.sub(r"(?<=did you mean )[a-z]+[A-Z]\w*", lambda name: re.sub("[A-Z]", r"_\g<0>", name[0]).lower(), text)


def _keyword(flag: re.Match[str]) -> str:
    return f"{flag[1].replace('-', '_')}={flag[2] or ''}"
