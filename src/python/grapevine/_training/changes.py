"""
What an environment changes by being played: its episode, counters and caches. All else is data that the user gave it.

This is read from the code that `reset`, `step` and the like can reach by name, so it is the same for a new instance and for one that was used.
"""

from __future__ import annotations

import ast
import contextlib
import dis
import functools
import inspect
import types
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any

import numpy as np

from .fingerprint import is_environment, names_in
from .values import is_own, module_of, package_of

PLAYING = ("reset", "step", "render", "close", "seed", "observe", "state", "action_masks", "__call__", "__next__", "__getitem__", "__setitem__")

# Methods that change their object, and functions that change their first argument.
ADDING = ("append", "appendleft", "extend", "insert", "add", "update", "setdefault", "put")
OF_GRAPHS = ("add_node", "add_edge", "remove_node", "remove_edge")
MUTATING = (*ADDING, "pop", "popleft", "popitem", "remove", "discard", "clear", "fill", "sort", "reverse", "rotate", *OF_GRAPHS)
MUTATING_FIRST = ("shuffle", "heappush", "heappop", "copyto", "next", "insort")

# Owners of a name, beside the class whose method assigns it on `self`.
GLOBAL, OF_HELPER, OF_ENVIRONMENT = "global", "helper", "environment"

# How a value changes, beside the key or column that is assigned in it.
WHOLLY, SHUFFLED = 0, 1


class Unordered(list[Any]):
    """Items whose order does not count."""


class Changes:
    """Of the environments among `classes`, which also has those of the objects that they hold. `ordered`: names of what they iterate over."""

    def __init__(self, classes: Iterable[type], modules: Iterable[types.ModuleType] = ()) -> None:
        self.ordered: set[str] = set()
        self._names: dict[object, set[str]] = defaultdict(set)
        self._ways: dict[str, set[str | int]] = defaultdict(set)
        self._unread: dict[str, list[tuple[object, Any]]] = defaultdict(list)
        self._read: set[object] = set()
        bases = {base for kind in classes if is_environment(kind) or is_own(kind.__module__) for base in kind.__mro__}
        for owner in [*bases, *modules]:
            for name, member in vars(owner).items():
                self._unread[name].extend((owner, one) for one in functions_of(member) if owner in bases or is_own(one.__module__))
                if isinstance(member, functools.cached_property):
                    self._add(owner, [name], WHOLLY)
        constructors = self._unread.pop("__init__", [])
        getters = [name for base in bases for name, member in vars(base).items() if isinstance(member, property)]
        self._follow([one for name in (*PLAYING, *getters) for one in self._unread.pop(name, [])], False)
        self._follow([one for one in constructors if is_own(one[1].__module__)], True)

    def has(self, holder: object, name: str) -> bool:
        """Whether this attribute of an object, class or module changes. None stands for any module."""
        if holder is None or isinstance(holder, types.ModuleType):
            return name in self._names[GLOBAL]
        if isinstance(holder, type):
            return name in self._names[GLOBAL] or any(name in self._names[base, "in place"] for base in holder.__mro__)
        return self.has_in(type(holder), name)

    def has_in(self, kind: type, name: str) -> bool:
        """Whether this attribute changes in the instances of a class."""
        return any(name in self._names[owner] for owner in [*kind.__mro__, OF_ENVIRONMENT if is_environment(kind) else OF_HELPER])

    def assigns(self, holder: object, name: str) -> bool:
        """Whether an attribute that changes may be replaced, and not only changed in place."""
        owners: list[object] = [GLOBAL, OF_HELPER, OF_ENVIRONMENT, *((base, "assigned") for base in type(holder).__mro__)]
        return any(name in self._names[owner] for owner in owners) or not self.has(type(holder), name)

    def touches(self, helper: object) -> bool:
        """Whether any attribute changes, even one that it does not have yet."""
        return any(self._names[base] for base in type(helper).__mro__) or not self._names[OF_HELPER].isdisjoint(dir(helper))

    def lasting(self, name: str, value: Any) -> Any:
        """What stays of a value that is only shuffled, or changes only under keys or columns that the code names. None for any other."""
        ways = self._ways[name]
        if ways == {SHUFFLED} and isinstance(value, (list, np.ndarray)):
            return np.sort(value, axis=0) if isinstance(value, np.ndarray) and not value.dtype.hasobject else Unordered(value)
        is_keyed = isinstance(value, (dict, list, tuple)) or package_of(value) == "pandas"
        with contextlib.suppress(RecursionError):
            return _without(value, ways) if is_keyed and not ways & {WHOLLY, SHUFFLED} else None
        return None

    def _add(self, owner: object, names: Iterable[str], way: str | int) -> None:
        for name in names:
            self._names[owner].add(name)
            self._ways[name].add(way)

    def _follow(self, pending: list[tuple[object, Any]], constructs: bool) -> None:
        while pending:
            owner, function = pending.pop()
            if (owner, function) in self._read:
                continue
            self._read.add((owner, function))
            self._note(owner, function, constructs)
            for name in names_in([function.__code__], "LOAD_ATTR", "LOAD_METHOD", "LOAD_SUPER_ATTR", "LOAD_GLOBAL"):
                pending.extend(self._unread.pop(name, []))
                pending.extend((None, one) for one in functions_of(function.__globals__.get(name)) if is_own(one.__module__))

    def _note(self, owner: object, function: Any, constructs: bool) -> None:
        """What a constructor gives its instance is data."""
        code = function.__code__
        try:
            source = inspect.getsource(code)
            nodes = list(_usual_nodes(ast.parse(f"if 1:\n{source}" if source[:1].isspace() else source)))
        except (OSError, SyntaxError):
            nodes = []
            self._add(owner, [] if constructs else names_in([code], "STORE_ATTR"), WHOLLY)
            self._add(GLOBAL, _mutated_globals(function), WHOLLY)
        self._add(GLOBAL, names_in([code], "STORE_GLOBAL"), WHOLLY)
        self.ordered.update(ast.unparse(one).rpartition(".")[2] for node in nodes for one in _iterated(node))
        for place, way in _places(nodes):
            if isinstance(place, ast.Name) and place.id not in code.co_varnames:
                self._add(GLOBAL, [place.id], way)
            if not isinstance(place, ast.Attribute):
                continue
            base = ast.unparse(place.value)
            if base in ("cls", "type(self)", "self.__class__") or isinstance(function.__globals__.get(base), (type, types.ModuleType)):
                self._add(GLOBAL, [place.attr], way)
            elif not constructs:
                self._add(owner if base == "self" else OF_ENVIRONMENT if base.endswith(("env", "unwrapped")) else OF_HELPER, [place.attr], way)
                if base == "self":
                    self._names[owner, "in place" if isinstance(place.ctx, ast.Load) else "assigned"].add(place.attr)


def functions_of(member: Any) -> Iterator[types.FunctionType]:
    """A function, or those behind a decorator."""
    if isinstance(member, types.FunctionType):
        yield member
    if module_of(member) in ("builtins", "functools") and not isinstance(member, (type, types.ModuleType)):
        for name in ("__wrapped__", "fget", "func"):
            if (inner := getattr(member, name, None)) is not None:
                yield from functions_of(inner)


def _mutated_globals(function: types.FunctionType) -> Iterator[str]:
    """`LOG` of `LOG.append(...)` and `module.LOG.append(...)`, read from the bytecode of a function whose source is not known."""
    names: list[str] = []
    for instruction in dis.get_instructions(function):
        if instruction.opname == "LOAD_GLOBAL":
            names = [instruction.argval]
        elif names and instruction.opname in ("LOAD_ATTR", "LOAD_METHOD"):
            in_holder = isinstance(function.__globals__.get(names[0]), (type, types.ModuleType))
            if instruction.argval in MUTATING and len(names) == (2 if in_holder else 1):
                yield names[-1]
            names.append(instruction.argval)
        elif instruction.opname != "EXTENDED_ARG":
            names = []


def _usual_nodes(node: ast.AST) -> Iterator[ast.AST]:
    """Without what only the `options` of a reset lead to, which the user gives."""
    yield node
    test = ast.unparse(node.test) if isinstance(node, ast.If) and not node.orelse else ""
    if not (test == "options" or test.startswith(("options and", "options is not None"))):
        for child in ast.iter_child_nodes(node):
            yield from _usual_nodes(child)


def _places(nodes: list[ast.AST]) -> Iterator[tuple[ast.expr, str | int]]:
    """The variables and attributes that a function changes, also through a local name, and how."""
    assignments = [node for node in nodes if isinstance(node, ast.Assign) and not ast.unparse(node.value).endswith("[:]")]
    aliases = {target.id: node.value for node in assignments for target in node.targets if isinstance(target, ast.Name)}
    loops = [node for node in nodes if isinstance(node, ast.For)]
    items = {one.id: next((inner for part in ast.walk(loop.iter) for inner in _iterated(part)), loop.iter) for loop in loops for one in _last_name(loop.target)}
    for node in nodes:
        for target in _changed(node):
            place, key = _container(target), _key(target)
            source = aliases.get(place.id, items.get(place.id, place) if key else place) if isinstance(place, ast.Name) else place
            is_shuffled = isinstance(node, ast.Call) and ast.unparse(node.func).endswith("shuffle") and target is _container(source)
            yield _container(source), SHUFFLED if is_shuffled else key or _key(source) or WHOLLY


def _last_name(target: ast.expr) -> list[ast.Name]:
    """`car` of `for number, car in ...`."""
    return [one for one in ast.walk(target) if isinstance(one, ast.Name)][-1:]


def _key(node: ast.expr) -> str | None:
    """`cash` of `self.state["cash"][0]` and `self.table.loc[0, "cash"]`."""
    if not isinstance(node, ast.Subscript):
        return None
    index = node.slice.elts[-1] if isinstance(node.slice, ast.Tuple) and node.slice.elts else node.slice
    return index.value if isinstance(index, ast.Constant) and isinstance(index.value, str) else _key(node.value)


def _without(value: Any, keys: set[str | int]) -> Any:
    """At any depth."""
    if isinstance(value, dict):
        return {key: _without(one, keys) for key, one in value.items() if key not in keys}
    if isinstance(value, (list, tuple)):
        return [_without(one, keys) for one in value]
    if type(value).__name__ in ("DataFrame", "Series") and package_of(value) == "pandas":
        return value.drop(list(keys), axis=value.ndim - 1, errors="ignore")
    return value


def _changed(node: ast.AST) -> Iterator[ast.expr]:
    if isinstance(node, (ast.Attribute, ast.Subscript)) and not isinstance(node.ctx, ast.Load):
        yield node
    elif isinstance(node, ast.Call):
        yield from (keyword.value for keyword in node.keywords if keyword.arg == "out")
        if getattr(node.func, "attr", getattr(node.func, "id", None)) in MUTATING_FIRST:
            yield from node.args[:1]
        elif isinstance(node.func, ast.Attribute) and node.func.attr in MUTATING:
            yield node.func.value


def _iterated(node: ast.AST) -> Iterator[ast.expr]:
    if isinstance(node, (ast.For, ast.comprehension)):
        yield node.iter
    elif isinstance(node, ast.Attribute) and node.attr in ("keys", "values", "items"):
        yield node.value
    elif isinstance(node, ast.Call) and getattr(node.func, "id", None) in ("list", "tuple", "enumerate", "zip"):
        yield from node.args


def _container(node: ast.expr) -> ast.expr:
    """`self.table` of `self.table.loc[1][2]`."""
    while isinstance(node, ast.Subscript):
        node = node.value
        if isinstance(node, ast.Attribute) and node.attr in ("loc", "iloc", "at", "iat", "flat") and ast.unparse(node.value) != "self":
            node = node.value
    return node
