"""What `now.set_attr` has set: a JSON file of names and values in the data folder, which every training worker follows. It holds data, never code."""

from __future__ import annotations

import functools
import inspect
import json
import os
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import numpy

from .caller import note_attributes

# An instance takes new values before its next reset, or after one to two times so many steps of an episode that does not end.
PATIENCE_STEPS = 1_000

# A name with this ending stands for a call of that method. Its value is the positional and the keyword arguments.
METHOD = "()"

COLLECTIONS: dict[str, Any] = {"list": list, "tuple": tuple, "set": set, "frozenset": frozenset, "dict": dict}


def encoded(value: Any) -> Any:
    """For JSON, with its type. Raises TypeError with the name of a type that is no plain data."""
    if isinstance(value, (numpy.ndarray, numpy.generic)) and value.dtype.kind in "biufU":
        return ["array", value.tolist(), value.dtype.str, value.shape]
    if value is None or type(value) in (bool, int, float, str):
        return value
    if type(value) not in COLLECTIONS.values():
        raise TypeError(type(value).__name__)
    return [type(value).__name__, [encoded(one) for one in (value.items() if isinstance(value, dict) else value)]]


def decoded(value: Any) -> Any:
    if not isinstance(value, list):
        return value
    kind, items, *rest = value
    return numpy.array(items, rest[0]).reshape(rest[1])[()] if kind == "array" else COLLECTIONS[kind](map(decoded, items))


def stored(path: Path) -> dict[str, Any]:
    """Encoded values by name. Raises ValueError."""
    try:
        return dict(json.loads(path.read_bytes()))
    except FileNotFoundError:
        return {}
    except (TypeError, ValueError):
        raise ValueError(f"The values of set_attr in {path} are damaged; delete that file to continue without them.") from None


class Attributes:
    """`path`: None where the instances do not train."""

    def __init__(self, path: str | None) -> None:
        self._path = path
        self._stamp: object = None
        # By name: the number of the call that set it, the value, and for a method perhaps the values of its earlier calls.
        self._values: dict[str, Any] = {}
        # By the number of a world: its instance, and the values that it has got.
        self._given: dict[int, tuple[Any, dict[str, Any]]] = {}
        self._noted: dict[str, Any] = {}
        # What each world had at the last look, if that was not the newest.
        self._behind: dict[int, dict[str, Any]] = {}

    def give(self, at: int, env: Any, setter: Callable[[str, Callable[[], Any]], None] | None = None) -> None:
        """What this instance has not got yet. `setter`: that of a vector environment. Raises what a setter raises."""
        self._read()
        holder, given = self._given.get(at, (None, {}))
        if holder is env and given is self._values:
            return
        for name, (calls, last, *kept) in self._values.items():
            missed = calls - (given[name][0] if holder is env and name in given else 0)
            for value in [*(kept[0] if kept else ()), last][-max(1, missed) :] if missed else ():
                if setter is None:
                    set_attribute(env, name, decoded(value))
                else:
                    setter(name, functools.partial(decoded, value))
        self._given[at] = (env, self._values)

    def have_changed(self) -> bool:
        """Whether the values that `give` read last differ from those at the last call of this method."""
        before, self._noted = self._noted, {name: value for name, (_, value, *_) in self._values.items()}
        return before != self._noted

    def overdue(self, steps: int, worlds: Sequence[Any]) -> Sequence[int]:
        """Called before each step of all worlds: those that have waited long enough for a reset."""
        if steps % PATIENCE_STEPS != 1 or self._path is None:
            return ()
        if steps == 1:
            note_attributes(settable_names(worlds[0].env))
        self._read()
        before = self._behind
        self._behind = {at: given for at, (_, given) in self._given.items() if given is not self._values}
        return [at for at, given in self._behind.items() if before.get(at) is given]

    def _read(self) -> None:
        if self._path is None or not os.access(self._path, os.F_OK):
            return
        try:
            status = os.stat(self._path)
            stamp = (status.st_ino, status.st_mtime_ns, status.st_size)
            if stamp != self._stamp:
                self._values, self._stamp = stored(Path(self._path)), stamp
        except OSError:
            # Windows and NFS refuse while the file is being replaced. The next reset reads it.
            return


def set_attribute(env: Any, name: str, value: Any) -> None:
    layers = list(_layers(env))
    # One that `reset` creates is not there yet.
    set_or_call(next((layer for layer in layers if name.removesuffix(METHOD) in dir(layer)), layers[-1]), name, value)


def set_or_call(holder: Any, name: str, value: Any) -> None:
    if name.endswith(METHOD):
        getattr(holder, name.removesuffix(METHOD))(*value[0], **value[1])
    else:
        setattr(holder, name, value)


def settable_names(env: Any) -> Iterator[str]:
    for layer in _layers(env):
        for name in dir(layer):
            if _is_settable(layer, name):
                yield name
            if not name.startswith("__") and inspect.isroutine(inspect.getattr_static(layer, name, None)):
                yield name + METHOD


def _layers(env: Any) -> Iterator[Any]:
    """From the outermost wrapper inwards, as Gymnasium's `set_wrapper_attr` looks."""
    inner = getattr(env, "unwrapped", env)
    while env is not None and env is not inner:
        yield env
        env = vars(env).get("env", vars(env).get("aec_env"))
    yield inner


def _is_settable(layer: Any, name: str) -> bool:
    found = inspect.getattr_static(layer, name, None)
    return found.fset is not None if isinstance(found, property) else not (name.startswith("__") or inspect.isfunction(found))
