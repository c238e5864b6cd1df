"""Finds what a rule holds: in attributes, containers, closures, bound methods, partials and the globals that its code names."""

from __future__ import annotations

import collections
import contextlib
import functools
import itertools
import os
import sys
import types
import weakref
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .paths import ENTRIES_MAX, IMMUTABLE, instructions_of

# Objects that are visited at most, nearest first. A rule may hold a large model or table.
OBJECTS_MAX = 100_000


def reachable(rule: Any, is_end: Callable[[Any], bool]) -> Iterator[Any]:
    """Each object that `rule` can reach, once. The members of an object that `is_end` are not searched."""
    seen, due = {id(rule): rule}, collections.deque([rule])
    while due and len(seen) < OBJECTS_MAX:
        value = due.popleft()
        yield value
        for member in () if is_end(value) else _members(value):
            if not isinstance(member, IMMUTABLE) and id(member) not in seen:
                seen[id(member)] = member
                due.append(member)
    yield from due


def names_in(function: types.FunctionType, *operations: str) -> set[str]:
    return {line.argval for line in instructions_of(function.__code__) if line.opname in operations}


def _members(value: Any) -> Iterable[Any]:
    if isinstance(value, (dict, list, tuple, set, collections.deque)):
        return list(itertools.islice(value.values() if isinstance(value, dict) else value, ENTRIES_MAX))
    if isinstance(value, types.FunctionType):
        return _of_function(value)
    if isinstance(value, types.MethodType):
        return value.__self__, value.__func__
    if isinstance(value, functools.partial):
        return value.func, value.args, value.keywords
    if isinstance(value, (staticmethod, classmethod, property)):
        return [value.fget if isinstance(value, property) else value.__func__]
    if isinstance(value, weakref.ref):
        return [value()]
    if isinstance(value, type):
        return [*vars(value).values(), *value.__bases__] if _is_users(value.__module__) else ()
    if isinstance(value, types.ModuleType):
        return ()
    members = [type(value), *getattr(value, "__dict__", {}).values()]
    for slot in (one for base in type(value).__mro__ if "__slots__" in vars(base) for one in vars(base).values()):
        if isinstance(slot, types.MemberDescriptorType):
            with contextlib.suppress(AttributeError):
                members.append(slot.__get__(value))
    return members


def _of_function(function: types.FunctionType) -> list[Any]:
    members: list[Any] = [function.__defaults__, function.__kwdefaults__, vars(function)]
    for cell in function.__closure__ or ():
        with contextlib.suppress(ValueError):
            members.append(cell.cell_contents)
    if not _is_users(function.__module__):
        return members
    members += [function.__globals__.get(name) for name in sorted(names_in(function, "LOAD_GLOBAL"))]
    modules = [one for one in members if isinstance(one, types.ModuleType) and _is_users(one.__name__)]
    return members + [vars(module).get(name) for module in modules for name in sorted(names_in(function, "LOAD_ATTR"))]


def _is_users(module: str | None) -> bool:
    """False for Python's own modules and installed packages."""
    file = str(getattr(sys.modules.get(module or ""), "__file__", ""))
    return str(module).partition(".")[0] not in sys.stdlib_module_names and f"-packages{os.sep}" not in file
