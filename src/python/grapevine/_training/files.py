"""Writes a file whole or not at all."""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

# Seconds between the attempts to replace a file on Windows, which refuses while a virus scanner or another reader has it open.
RETRY_SECONDS = (0.01, 0.03, 0.1, 0.3, 0.6, 1.0)


def write_whole(path: Path, data: bytes, mode: int = 0o666) -> None:
    draft = path.with_name(f".{path.name}.{os.urandom(4).hex()}")
    try:
        with open(draft, "wb", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            file.write(data)
        for seconds in RETRY_SECONDS if sys.platform == "win32" else ():
            try:
                return os.replace(draft, path)
            except PermissionError:
                time.sleep(seconds)
        os.replace(draft, path)
    finally:
        draft.unlink(missing_ok=True)
