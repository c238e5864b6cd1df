"""Loads the environment of a file that `grapevine.train` wrote (python/grapevine/_training/pickling.py).

The environment's folder is that of the user's script. A copy of the file, as on a host, has its files beside it.
"""

from __future__ import annotations

import base64
import copy
import functools
import importlib
import io
import os
import pathlib
import pickle
import sys
from collections.abc import Callable, Sequence
from typing import Any

from .life import chance, script
from .life.instances import instances
from .refusal import Refusal

# The folder of each file that was loaded.
folders: dict[str, str] = {}


def load(file: str, *, digest: str, python: str | None, folder: str, paths: Sequence[str], payload: str, before: str = "") -> Callable[..., Any]:
    """
    The function `make` of `file`. `python`: the version of the bytecode in it, if any. `paths`: what the script imports from, relative where that is in
    its `folder`. `before`: the pickle's generators, and what is set in modules and registered before it is loaded. Raises Refusal.
    """
    here = "{}.{}".format(*sys.version_info[:2])
    if python not in (None, here):
        raise Refusal("dependency", message=f"it is Python {here}, and the environment was pickled by Python {python}; use the same")
    beside = os.path.dirname(file)
    is_original = os.path.basename(beside) == digest and os.path.isdir(folder)
    folders[file] = root = folder if is_original else beside
    wanted = [os.path.normpath(os.path.join(root, path)) for path in paths if is_original or not os.path.isabs(path)]
    sys.path[:0] = [path for path in wanted if path not in sys.path]
    generators, shared, surroundings = pickle.loads(base64.b64decode(before)) if before else ({}, set(), None)

    def loaded(data: bytes, generators: dict[int, Any]) -> Any:
        unpickler = _Unpickler(data, folder, root, generators)
        value = unpickler.load()
        script.publish(file, unpickler.memo.copy().values())
        return value

    if surroundings is not None:
        values, specs = loaded(surroundings, generators)
        for holder, name, value in values:
            setattr(holder, name, value)
        importlib.import_module("gymnasium").registry.update({spec.id: spec for spec in specs})
    data = base64.b64decode(payload)
    create = loaded(data, generators)
    # This module is imported before the bridge has checked that NumPy is installed, and `held` needs NumPy.
    from .held.paths import playing

    # A rule's generators come beside those of its environment, under numbers of their own.
    beside_env = {**chance.copied.get(None, {}), **{-1 - number: one for number, one in generators.items()}}
    chance.copied[None] = beside_env if playing else generators
    chance.seed_copied()
    first, first_at = None, 0

    def make(*count: int, **arguments: Any) -> Any:
        """`count`: the number of environments, for a vector environment."""
        nonlocal first, first_at
        env = create(*count, **arguments)
        inner = env if count else getattr(env, "unwrapped", env)
        if first is None:
            first, first_at = inner, instances.at
        elif inner is first:
            # An instance, or a function that returns the same one each time: each needs its own, with its own generators.
            of_first = {number: one for number, one in generators.items() if number not in shared}
            chance.copied[None] = {number: generators[number] for number in shared}
            chance.copied.setdefault(first_at, of_first)
            chance.copied[instances.at] = own = copy.deepcopy(of_first)
            return loaded(data, {**generators, **own})(*count, **arguments)
        return env

    return make


def cached(function: Callable[..., Any], parameters: dict[str, Any]) -> Any:
    """A script's function under `functools.cache` or `lru_cache`, with an empty cache. Pickles name this function."""
    return functools.lru_cache(**parameters)(function)


class _Unpickler(pickle.Unpickler):
    """Paths into the script's `folder` lead into `root`, unless only the original has what they name."""

    def __init__(self, data: bytes, folder: str, root: str, generators: dict[int, Any]) -> None:
        super().__init__(io.BytesIO(data))
        self._folder, self._root, self._generators = folder, root, generators

    def persistent_load(self, pid: Any) -> Any:
        if isinstance(pid, int):
            return self._generators[pid]
        if isinstance(pid, list):
            from .held.paths import followed

            return followed(pid)
        if isinstance(pid, str):
            importlib.import_module(pid)
            return chance.global_generators()[pid]
        is_path, rest = pid
        moved, original = self._root + rest, self._folder + rest
        path = original if not os.path.exists(moved) and os.path.exists(os.path.dirname(original)) else moved
        return pathlib.Path(path) if is_path else path


class OfFile:
    """Makes the environment of an ordinary file, so that arguments can be pickled with it."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._task: Any = None

    @property
    def path(self) -> str:
        return self._path

    def __call__(self, *count: int, **arguments: Any) -> Any:
        if self._task is None:
            self._task = importlib.import_module(f"{__package__}.tasks").load({"file": self._path})
        if self._task.is_vector != bool(count):
            remedy = "set vector = True in the file" if count else "with these env_kwargs, give vector=True as well"
            raise Refusal("vector", reason="the file and the call disagree on whether it is one", remedy=remedy)
        return self._task.create(*count, **arguments) if count else self._task.make(arguments, self._task.limit)
