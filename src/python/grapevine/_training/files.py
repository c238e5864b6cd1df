"""Writes a file whole or not at all."""

from __future__ import annotations

import contextlib
import errno
import os
import re
import stat
import sys
import time
from pathlib import Path

# Seconds between the attempts to replace a file on Windows, which refuses while a virus scanner or another reader has it open.
RETRY_SECONDS = (0.01, 0.03, 0.1, 0.3, 0.6, 1.0)

# The errors of file systems that cannot sync a file.
NO_SYNC = (errno.EINVAL, errno.ENOTSUP, errno.ENOSYS)


def write_whole(path: Path, data: bytes, mode: int | None = None) -> None:
    """Replaces the file that `path` leads to, which keeps its mode unless `mode` is given. A pipe or a device is written to.

    Raises OSError, and then leaves an earlier file as it was.
    """
    earlier = path.stat() if path.exists() else None
    if earlier is not None and (not stat.S_ISREG(earlier.st_mode) or re.fullmatch(r"/dev/(stdout|stderr|fd/\d+)", str(path))):
        with path.open("ab") as stream:
            stream.write(data)
        return
    # A rename would replace even a write-protected file.
    if earlier is not None and not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))
    target = Path(os.path.realpath(path))
    draft = target.with_name(f".grapevine-{os.urandom(6).hex()}.new")
    kept = earlier if mode is None else None
    first_mode = stat.S_IMODE(kept.st_mode) if kept else mode or 0o666
    try:
        with open(draft, "xb", opener=lambda name, flags: os.open(name, flags, first_mode)) as file:
            file.write(data)
            file.flush()
            _sync(file.fileno())
        if kept is not None:
            _inherit(draft, kept)
        _replace(draft, target)
    except OSError as error:
        error.filename = str(path)
        raise
    finally:
        with contextlib.suppress(OSError):
            draft.unlink()


def _sync(descriptor: int) -> None:
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno not in NO_SYNC:
            raise


def _inherit(draft: Path, earlier: os.stat_result) -> None:
    """Only root may give a file away, and some file systems have neither owners nor modes."""
    if sys.platform != "win32":
        with contextlib.suppress(OSError):
            os.chown(draft, earlier.st_uid, earlier.st_gid)
    with contextlib.suppress(OSError):
        draft.chmod(stat.S_IMODE(earlier.st_mode))


def _replace(draft: Path, target: Path) -> None:
    for seconds in RETRY_SECONDS if sys.platform == "win32" else ():
        try:
            return os.replace(draft, target)
        except PermissionError:
            time.sleep(seconds)
    os.replace(draft, target)
