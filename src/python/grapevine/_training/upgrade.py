"""
Finds a pickled environment again in a data folder of release 0.2.0, whose digest (Fingerprint alone) left out most of its data.

A pickle's file therefore has three lines of digests: the one that stands for the file, today's digest of its contents, and that of 0.2.0.
envs/identity/files/upgrade-digests.ts reads them to compare the environment with runs and policies of that release.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from pathlib import Path

from .fingerprint import Fingerprint

CONTENTS = "# contents: "
RELEASED = "# released: "

#: Stands in place of the digest of 0.2.0 where that must match no run.
NO_DIGEST = "0" * 64


def digest_lines(create: Callable[..., object], root: str) -> Callable[[str], str]:
    """Returns the function that makes a file's second and third line from today's digest."""
    released = hashlib.sha256(Fingerprint(create, root).digest.encode()).hexdigest()
    return lambda digest: f"{CONTENTS}{digest}\n{RELEASED}{released}"


def as_stored(folder: Path, stem: str, digest: str, text: str) -> tuple[str, str]:
    """The digest and text of a pickle's file, with the digest that 0.2.0 gave it if that release stored it in `folder`."""
    others = [path for path in folder.glob(f"environments/*/{stem}.py") if path.parent.name != digest]
    released = text.split("\n", 3)[2].removeprefix(RELEASED)
    had_other_data = False
    for path in others:
        with path.open(encoding="utf-8") as file:
            stated, contents, earlier = file.readline(), file.readline(), file.readline()
        # Once the run has been continued, the file's second line says which data it had.
        if digest in contents if contents.startswith(CONTENTS) else released in stated:
            return path.parent.name, stated + text.partition("\n")[2].replace(repr(digest), repr(path.parent.name), 1)
        had_other_data = had_other_data or released in earlier
    return digest, text.replace(RELEASED + released, RELEASED + NO_DIGEST, 1) if had_other_data else text
