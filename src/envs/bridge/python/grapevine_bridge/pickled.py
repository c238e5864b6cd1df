"""Loads the environment of a file that `grapevine.train` wrote (python/grapevine/_training/pickling.py).

The environment's folder is that of the user's script. A copy of the file, as on a host, has its files beside it.
"""

from __future__ import annotations

import base64
import importlib
import io
import os
import pathlib
import pickle
import sys
from collections.abc import Callable, Sequence
from typing import Any

from .refusal import Refusal

# The folder of each file that was loaded.
folders: dict[str, str] = {}


def load(file: str, *, digest: str, python: str | None, folder: str, paths: Sequence[str], payload: str) -> Callable[..., Any]:
    """
    The function `make` of `file`. `python`: the version of the bytecode in it, if any. `paths`: what the script imports from, relative where that is in
    its `folder`. Raises Refusal.
    """
    here = "{}.{}".format(*sys.version_info[:2])
    if python not in (None, here):
        raise Refusal("dependency", message=f"it is Python {here}, and the environment was pickled by Python {python}; use the same")
    beside = os.path.dirname(file)
    is_original = os.path.basename(beside) == digest and os.path.isdir(folder)
    folders[file] = root = folder if is_original else beside
    wanted = [os.path.normpath(os.path.join(root, path)) for path in paths if is_original or not os.path.isabs(path)]
    sys.path[:0] = [path for path in wanted if path not in sys.path]
    data = base64.b64decode(payload)
    create = _Unpickler(data, folder, root).load()
    first = None

    def make(**arguments: Any) -> Any:
        nonlocal first
        env = create(**arguments)
        inner = getattr(env, "unwrapped", env)
        if inner is first:
            # An instance, or a function that returns the same one each time: each needs its own.
            return _Unpickler(data, folder, root).load()(**arguments)
        first = inner if first is None else first
        return env

    return make


class _Unpickler(pickle.Unpickler):
    """Paths into the script's `folder` lead into `root`, unless only the original has what they name."""

    def __init__(self, data: bytes, folder: str, root: str) -> None:
        super().__init__(io.BytesIO(data))
        self._folder, self._root = folder, root

    def persistent_load(self, pid: Any) -> Any:
        is_path, rest = pid
        moved, original = self._root + rest, self._folder + rest
        path = original if not os.path.exists(moved) and os.path.exists(os.path.dirname(original)) else moved
        return pathlib.Path(path) if is_path else path


class OfFile:
    """Makes the environment of an ordinary file, so that arguments can be pickled with it."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._task: Any = None

    def __call__(self, **arguments: Any) -> Any:
        if self._task is None:
            self._task = importlib.import_module(f"{__package__}.tasks").load({"file": self._path})
        return self._task.make(arguments, self._task.limit)
