"""The daemon's sentences, which name flags of the command line, for a reader who writes Python."""

from __future__ import annotations

import re


class Refused(RuntimeError):
    """The daemon cannot take part: its own sentence, and where flags go that it names."""

    def __init__(self, sentence: str) -> None:
        super().__init__(for_programs(sentence))


def for_programs(sentence: str) -> str:
    """The command line's sentence, with what its flags are in a program."""
    memory = re.search(r"--max-memory (\d+[MG]iB)", sentence)
    if memory is not None:
        return f'{sentence} (In a program: Swarm(..., flags=["--max-memory", "{memory[1]}"]).)'
    flags = list(dict.fromkeys(re.findall(r"(?<![\w-])--[a-z][a-z-]*", sentence)))
    if not flags:
        return sentence
    own = {"--lan": "lan=True", "--data-dir": "data_dir=..."}
    words = [own[flag] for flag in flags if flag in own]
    others = [f'"{flag}"' for flag in flags if flag not in own]
    if others:
        words.append(f"flags=[{', '.join(others)}, ...]")
    return f"{sentence} (In a program: Swarm(..., {', '.join(words)}).)"
