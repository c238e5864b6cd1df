"""
Gives an instance that its constructor rebuilt the attributes of the original. Gymnasium's EzPickle (MuJoCo, Box2D) keeps only constructor arguments.
Objects are changed in place, since native code and views refer to them. python/grapevine/_training/pickling.py reads the original.
"""

from __future__ import annotations

import sys
from typing import Any, NamedTuple

import numpy

# The classes of Box2D that hold settings. Bodies and joints belong to an episode.
BOX2D_SETTINGS = ("b2World", "b2Vec2", "b2FixtureDef", "b2Filter")


class Parts(NamedTuple):
    """An object's attributes or items, each a value or Parts again. `whole`: the object, if it can be pickled, for a copy that has none like it."""

    kind: str
    parts: dict[Any, Any]
    whole: Any


def native_settings(value: Any) -> dict[str, Any] | None:
    """The fields of a model of MuJoCo or a world of Box2D; None for other objects."""
    kind = type(value)
    if kind.__name__ not in ("MjModel", "MjOption", "MjStatistic", *BOX2D_SETTINGS):
        return None
    fields = ((name, getattr(kind, name, None)) for name in dir(kind) if not name.startswith(("_", "this")) and not name.endswith("pathadr"))
    found = {name: getattr(value, name, None) for name, field in fields if isinstance(field, property) and (field.fset or name in ("opt", "stat"))}
    return {name: one for name, one in found.items() if isinstance(one, (int, float, numpy.ndarray)) or native_settings(one) is not None}


def rebuild(env: Any, state: tuple[Any, Parts]) -> None:
    arguments, attributes = state
    env.__setstate__(arguments)
    model = vars(env).get("model")
    _merged(env, attributes)
    if type(model).__name__ == "MjModel" and env.model is not model:
        env.data = sys.modules["mujoco"].MjData(env.model)


def _merged(own: Any, given: Any) -> Any:
    if not isinstance(given, Parts):
        is_view = isinstance(own, numpy.ndarray) and own.base is not None and own.flags.writeable
        if not (is_view and isinstance(given, numpy.ndarray) and (own.shape, own.dtype) == (given.shape, given.dtype)):
            return given
        own[...] = given
    elif type(own).__name__ != given.kind or (given.kind == "MjModel" and (own.nbuffer, own.names) != (given.whole.nbuffer, given.whole.names)):
        return own if given.whole is None else given.whole
    elif isinstance(own, (list, tuple)):
        for at, one in enumerate(own):
            if isinstance(given.parts.get(at), Parts):
                _merged(one, given.parts[at])
    elif (fields := native_settings(own)) is not None:
        for name in fields.keys() & given.parts.keys():
            merged = _merged(fields[name], given.parts[name])
            # Box2D returns copies of its vectors.
            if merged is not fields[name] or given.kind in BOX2D_SETTINGS:
                setattr(own, name, merged)
    elif given.parts:
        members = own if isinstance(own, dict) else vars(own)
        for name, part in given.parts.items():
            if name in members or not isinstance(part, Parts) or part.whole is not None:
                members[name] = _merged(members.get(name), part)
    return own
