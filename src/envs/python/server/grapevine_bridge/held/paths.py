"""Names an environment's wrappers and parts by their place in it.

`grapevine.evaluate` pickles a rule with these paths in place of the objects, and the worker follows them in the instance that the rule
plays. So the two share what they shared in the user's script.
"""

from __future__ import annotations

import collections
import dis
import enum
import functools
import itertools
import numbers
import pathlib
import types
from collections.abc import Iterator
from typing import Any

import numpy

from ..life.chance import generator_classes
from ..task_rewards import chain_of
from ..vectors.layers import has_base

#: The number of wrappers beneath a layer, and then steps from that layer: (True, an attribute) or (False, a key).
Path = list[Any]

# Steps from a layer to a part, as in env.world.agents[0].state, and the entries of one container that are followed.
PART_DEPTH_MAX = 4
ENTRIES_MAX = 1_000

CODE = (type, types.ModuleType, types.FunctionType, types.BuiltinFunctionType, types.MethodType)
IMMUTABLE = (type(None), str, bytes, numbers.Number, numpy.generic, numpy.dtype, frozenset, range, enum.Enum, pathlib.PurePath)

#: The instance whose rule is being loaded, if any.
playing: list[Any] = []


def is_shareable(value: object) -> bool:
    """Whether two holders of `value` can see each other's changes. Random streams stay apart, so that a rule does not change episodes."""
    return not isinstance(value, (*CODE, *IMMUTABLE, tuple, *generator_classes())) and not has_base(type(value), "Space")


def places_in(env: Any) -> dict[int, tuple[Any, Path]]:
    """By id: each layer of `env`, and each part that lasts through its episodes."""
    layers = chain_of(env)[::-1]
    found: dict[int, tuple[Any, Path]] = {id(layer): (layer, [depth]) for depth, layer in enumerate(layers)}
    due = collections.deque(found.values())
    while due:
        holder, path = due.popleft()
        for step, value in _members(holder) if len(path) <= PART_DEPTH_MAX else ():
            is_part = is_shareable(value)
            if id(value) not in found and (is_part or isinstance(value, tuple)):
                due.append((value, [*path, step]))
                found.update({id(value): due[-1]} if is_part else {})
    return found


def _members(holder: Any) -> Iterator[tuple[tuple[bool, Any], Any]]:
    if isinstance(holder, (dict, list, tuple)):
        entries = itertools.islice(holder.items() if isinstance(holder, dict) else enumerate(holder), ENTRIES_MAX)
        return (((False, key), value) for key, value in entries if type(key) in (str, int))
    replaced = episode_attributes(type(holder))
    return (((True, name), value) for name, value in getattr(holder, "__dict__", {}).items() if name not in replaced)


def followed(path: Path) -> Any:
    """The object at `path` in the instance that is `playing`."""
    depth, *steps = path
    try:
        value = chain_of(playing[-1])[::-1][depth]
        for is_attribute, key in steps:
            value = getattr(value, key) if is_attribute else value[key]
    except (AttributeError, LookupError, TypeError):
        part = "".join(f".{key}" if is_attribute else f"[{key!r}]" for is_attribute, key in steps)
        raise LookupError(f"it holds env{part}, which the environment did not have when it was trained; give it again as env=") from None
    return value


def instructions_of(code: types.CodeType) -> Iterator[dis.Instruction]:
    """Also those of the functions inside."""
    yield from dis.get_instructions(code)
    for inner in code.co_consts:
        if isinstance(inner, types.CodeType):
            yield from instructions_of(inner)


def episode_attributes(kind: type) -> frozenset[str]:
    """The attributes that a class's `step` and `reset` assign, themselves or through its other methods."""
    return _assigned(kind)


@functools.cache
def _assigned(kind: Any) -> frozenset[str]:
    assigned, seen, due = set[str](), {"step", "reset"}, ["step", "reset"]
    while due:
        name = due.pop()
        for method in (vars(base).get(name) for base in kind.__mro__):
            while hasattr(method, "__wrapped__"):
                method = method.__wrapped__
            for line in instructions_of(method.__code__) if isinstance(method, types.FunctionType) else ():
                if line.opname == "STORE_ATTR":
                    assigned.add(line.argval)
                elif line.opname.startswith("LOAD_") and line.opname.endswith("_ATTR") and line.argval not in seen:
                    seen.add(line.argval)
                    due.append(line.argval)
    return frozenset(assigned)
