"""Keeps copies of files that an environment is about to empty. A copy is never applied or deleted."""

from __future__ import annotations

import filecmp
import glob
import os
import shutil
import tempfile
import time


def copy_into(folder: str, path: str) -> str | None:
    """Returns the copy's path, or None if the folder has an equal copy already."""
    earlier = glob.glob(os.path.join(glob.escape(folder), "*", glob.escape(os.path.basename(path))))
    if any(filecmp.cmp(path, copy, shallow=False) for copy in earlier):
        return None
    os.makedirs(folder, exist_ok=True)
    return shutil.copy2(path, tempfile.mkdtemp(prefix=time.strftime("%Y%m%d-%H%M%S-"), dir=folder))
