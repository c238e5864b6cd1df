"""Keeps copies of files that an environment is about to empty. A copy is never applied or deleted."""

from __future__ import annotations

import contextlib
import filecmp
import glob
import json
import os
import shutil
import tempfile
import time
from collections.abc import Iterator

from .ledger import FOLDER, place


def copy_into(folder: str, path: str) -> str | None:
    """Returns the copy's path, or None if the folder has an equal copy already."""
    earlier = glob.glob(os.path.join(glob.escape(folder), "*", glob.escape(os.path.basename(path))))
    if any(filecmp.cmp(path, copy, shallow=False) for copy in earlier):
        return None
    os.makedirs(folder, exist_ok=True)
    return shutil.copy2(path, tempfile.mkdtemp(prefix=time.strftime("%Y%m%d-%H%M%S-"), dir=folder))


def unreported_leftovers() -> Iterator[str]:
    """One sentence for each copy that version 0.5.0 left behind, the first time that a worker of this machine asks."""
    for copy in sorted([*FOLDER.glob("saved/*"), *FOLDER.glob("replaced/*/*")]):
        try:
            place("reported", str(copy)).mkdir(parents=True)
        except OSError:
            continue
        original = "an environment's file"
        with contextlib.suppress(OSError, ValueError, KeyError):
            original = json.loads((FOLDER / "entries" / copy.name).read_text())["path"]
        yield f"Version 0.5.0 left a copy of {original} at {copy}. Grapevine will neither apply nor delete the copy; compare the two files."
