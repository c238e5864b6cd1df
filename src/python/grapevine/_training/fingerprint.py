"""
A digest of what makes an environment, equal in every process that defines the same one.

A pickle's bytes differ with file names, line numbers, addresses and the order of sets. This digest covers code that is pickled by value (by its syntax
tree, or without a source by its bytecode), the values that it uses, and the names of what is imported. It leaves out what changes by itself: random
generators, globals that the code assigns, and the state of an instance's episode. sameness.py adds the data of instances.
"""

from __future__ import annotations

import ast
import copyreg
import dis
import functools
import hashlib
import linecache
import pathlib
import random
import re
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

import numpy as np

from .._spaces import bridge

PLAIN = (type(None), bool, int, float, complex, str, bytes)
CACHED_FUNCTION = type(functools.cache(print))
GENERATORS = (random.Random, np.random.Generator, np.random.RandomState)


class Fingerprint:
    """`digest`: SHA-256 in hex. `code`: all that is pickled by value. `environments`: the classes of environments that were met, in order."""

    def __init__(self, value: object, folder: str) -> None:
        self.code: list[types.CodeType] = []
        self.environments: list[type] = []
        self._folder = folder
        self._known: dict[int, tuple[object, str]] = {}
        self._trees: dict[str, ast.AST] = {}
        self.digest = self._of(value)

    def _of(self, value: Any) -> str:
        if isinstance(value, pathlib.PurePath):
            value = value.as_posix() if below(str(value), self._folder) is None else str(value)
        if type(value) is str and (rest := below(value, self._folder)) is not None:
            return f"./{rest}"
        if type(value) in PLAIN:
            return repr(value)
        if id(value) not in self._known:
            self._known[id(value)] = value, "itself"
            self._known[id(value)] = value, hashlib.sha256(repr(self._parts(value)).encode()).hexdigest()
        return self._known[id(value)][1]

    def _parts(self, value: Any) -> object:
        if type(value) in (list, tuple):
            return [self._of(one) for one in value]
        if isinstance(value, (set, frozenset)):
            return sorted(map(self._of, value))
        if type(value) in (dict, types.MappingProxyType):
            return self._items(value.items())
        if isinstance(value, types.ModuleType):
            return _module_name(value.__name__)
        if isinstance(value, type):
            return self._class(value)
        if isinstance(value, types.FunctionType):
            return imported_name(value) or self._function(value)
        if isinstance(value, CACHED_FUNCTION) and not imported_name(value):
            return self._of(value.__wrapped__)
        if isinstance(value, (staticmethod, classmethod)):
            return self._of(value.__func__)
        if isinstance(value, property):
            return self._of([value.fget, value.fset])
        if isinstance(value, GENERATORS):
            return "random"
        return self._object(value)

    def _items(self, items: Iterable[tuple[Any, Any]]) -> object:
        keyed = sorted(((self._of(key), value) for key, value in items), key=lambda item: item[0])
        return [(key, self._of(value)) for key, value in keyed]

    def _members(self, holder: object, members: Iterable[tuple[str, Any]]) -> object:
        """Of a class, or without a `holder` the variables that a function uses."""
        return self._items(members)

    def _class(self, kind: type) -> object:
        if is_environment(kind) and not {"Wrapper", "BaseParallelWrapper"} & _bases(kind):
            self.environments.append(kind)
        # Python's own entries differ between its versions, and some hold line numbers.
        members = [(name, one) for name, one in vars(kind).items() if not name.startswith("__") or isinstance(one, types.FunctionType)]
        return imported_name(kind) or (kind.__qualname__, self._of(kind.__bases__), self._members(kind, members))

    def _function(self, function: types.FunctionType) -> object:
        code = function.__code__
        self.code.extend(_nested(code))
        used = names_in([code], "LOAD_GLOBAL", "LOAD_NAME") - names_in([code], "STORE_GLOBAL")
        values = [(name, function.__globals__[name]) for name in used - {"__file__"} if name in function.__globals__]
        for name, cell in zip(code.co_freevars, function.__closure__ or ()):
            if cell != types.CellType():
                values.append((name, cell.cell_contents))
        return self._source(code) or self._bytecode(code), self._of([function.__defaults__, function.__kwdefaults__]), self._members(None, values)

    def _source(self, code: types.CodeType) -> list[str]:
        """Empty where it is not known. Of a lambda: all that begin on its line."""
        if code.co_filename not in self._trees:
            try:
                self._trees[code.co_filename] = ast.parse("".join(linecache.getlines(code.co_filename)))
            except (SyntaxError, ValueError):
                self._trees[code.co_filename] = ast.Module([], [])
        nodes = [node for node in ast.walk(self._trees[code.co_filename]) if isinstance(node, (ast.FunctionDef, ast.Lambda))]
        return [
            ast.unparse(node)
            for node in nodes
            if getattr(node, "name", "<lambda>") == code.co_name
            and min(one.lineno for one in [node, *getattr(node, "decorator_list", [])]) == code.co_firstlineno
        ]

    def _bytecode(self, code: types.CodeType) -> object:
        constants = [self._bytecode(one) if isinstance(one, types.CodeType) else self._of(one) for one in code.co_consts]
        return code.co_code, code.co_names, code.co_varnames, constants

    def _object(self, value: Any) -> object:
        kind = type(value)
        if "Tensor" in _bases(kind) and hasattr(value, "detach"):
            value = value.detach().cpu().double().numpy()
        if isinstance(value, (np.ndarray, np.generic)):
            content = self._of(value.tolist()) if value.dtype.hasobject else hashlib.sha256(value.tobytes()).hexdigest()
            return value.dtype.str, value.shape, content
        if is_space(value):
            return re.sub(r" at 0x\w+", "", repr(value))
        if is_environment(kind):
            return self._of(kind), self._items(settings_of(value))
        try:
            reduce = copyreg.dispatch_table.get(kind)
            reduced = reduce(value) if reduce else value.__reduce_ex__(4)
        except Exception:  # noqa: BLE001
            # cloudpickle has a way of its own for it.
            return self._of(kind), self._of(getattr(value, "__wrapped__", None))
        return reduced if isinstance(reduced, str) else self._of([list(part) if isinstance(part, Iterator) else part for part in reduced])


def below(path: str, folder: str) -> str | None:
    """What follows `folder` in `path`, with forward slashes; None where it leads elsewhere."""
    if not path.startswith(folder) or folder.endswith(("/", "\\")):
        return None
    rest = path[len(folder) :]
    rest = rest.replace("\\", "/") if sys.platform == "win32" else rest
    return rest if rest[:1] in ("", "/") else None


def is_environment(kind: type) -> bool:
    """Of Gymnasium or PettingZoo, neither of which is imported for it."""
    return bool({"Env", "ParallelEnv", "AECEnv"} & _bases(kind)) and hasattr(kind, "step")


def names_in(code: Iterable[types.CodeType], *instructions: str) -> set[str]:
    """That these instructions have as their argument, in this code and the code inside it."""
    return {one.argval for outer in code for inner in _nested(outer) for one in dis.get_instructions(inner) if one.opname in instructions}


def _nested(code: types.CodeType) -> Iterator[types.CodeType]:
    yield code
    for one in code.co_consts:
        if isinstance(one, types.CodeType):
            yield from _nested(one)


def _bases(kind: type) -> set[str]:
    return {base.__name__ for base in kind.__mro__}


def is_space(value: object) -> bool:
    return any(getattr(base, "__module__", "") == "gymnasium.spaces.space" for base in type(value).__mro__)


def _module_name(name: str) -> str:
    """`os.path` is one module on every system."""
    return "posixpath" if name == "ntpath" else name


def imported_name(value: Any) -> str | None:
    """None where a worker cannot import it."""
    found: Any = None if value.__module__ == "__main__" else sys.modules.get(value.__module__)
    for name in value.__qualname__.split("."):
        found = getattr(found, name, None)
    return f"{_module_name(value.__module__)}.{value.__qualname__}" if found is value else None


def settings_of(env: Any) -> Iterator[tuple[str, Any]]:
    """The attributes that tell an instance from others of its class: spaces, constructor arguments, and numbers or texts that only it sets."""
    methods = [one for base in type(env).__mro__ for one in vars(base).values() if isinstance(one, types.FunctionType)]
    changing = names_in([one.__code__ for one in methods if one.__name__ != "__init__"], "STORE_ATTR")
    arguments = {name for one in methods if one.__name__ == "__init__" for name in bridge("signatures").signature(one).parameters}
    # A library's wrapper notes when it was made.
    is_installed = "-packages" in (getattr(sys.modules.get(type(env).__module__), "__file__", None) or "")
    for name, value in vars(env).items():
        is_given = name.lstrip("_") in arguments or name in ("spec", "_ezpickle_kwargs") or (not is_installed and _is_plain(value))
        if is_space(value) or (is_given and name not in changing and name != "render_mode" and not name.startswith("_np_random")):
            yield name, value


def _is_plain(value: object) -> bool:
    return all(map(_is_plain, value)) if isinstance(value, tuple) else isinstance(value, PLAIN)
