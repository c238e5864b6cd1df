"""What a pickled environment has in common with a file for `--env`, and which arguments it holds and takes. envs/identity/files/digest.ts reads this."""

from __future__ import annotations

import ast
import codecs
import contextlib
import functools
import hashlib
import inspect
import json
import os
import pathlib
import sys
import types
from collections.abc import Callable, Collection, Mapping
from typing import Any

from .._spaces import bridge
from .surroundings import are_set_by_script
from .values import is_own

# As DIGEST_DIGITS in envs/identity/files/limits.ts.
FILE_DIGEST_DIGITS = 16

# The length as JSON, and the nesting, beyond which an argument counts as data and stays out of the run's manifest. That has
# room for four more levels (MAX_MANIFEST_DEPTH in wire/limits.ts).
OPTION_CHARACTERS_MAX, OPTION_DEPTH_MAX = 200, 4


def origin_of(create: Callable[..., Any], values: Collection[tuple[Any, str, Any]], used_globals: set[str]) -> dict[str, Any]:
    """`values`: those of the user's modules that are pickled with `create`. `used_globals`: those that its code reads, if the script defines it."""
    inner, given, keywords = (create.func, create.args, create.keywords) if isinstance(create, functools.partial) else (create, (), {})
    parameters = _parameters(inner)
    is_by_id = inner is getattr(sys.modules.get("gymnasium"), "make", None)
    named = [one.name for one in parameters if one.kind in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY)]
    held = {name: value for name, value in keywords.items() if name != "disable_env_checker"} if is_by_id else {**dict(zip(named, given)), **keywords}
    numbers = _numbers_among(held)
    origin: dict[str, Any] = {**({"held": sorted(held)} if held else {}), **({"numbers": numbers} if numbers else {})}
    if (path := _file_of(inner)) is not None:
        origin["file"] = os.path.basename(path)
        if len(numbers) == len(given) + len(keywords) and not (are_set_by_script(values) or _is_changed_in_main(inner, path, used_globals)):
            text = pathlib.Path(path).read_bytes().removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")
            origin["digest"] = hashlib.sha256(text).hexdigest()[:FILE_DIGEST_DIGITS]
    takes_any = any(one.kind is one.VAR_KEYWORD for one in parameters)
    return {**({"origin": origin} if origin else {}), **({} if takes_any else {"takes": named})}


def _numbers_among(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """The arguments that are made of numbers and booleans, in the form that options have."""
    found = {}
    for name, value in arguments.items():
        with contextlib.suppress(ValueError):
            option = _as_option(value, OPTION_DEPTH_MAX)
            if len(json.dumps(option, allow_nan=False)) <= OPTION_CHARACTERS_MAX and name not in ("python", "processes"):
                found[name] = option
    return found


def _as_option(value: Any, depth: int) -> Any:
    """Whole floats and tuples are maps, as in envs/identity/arguments/kinds.ts. Raises ValueError for what has no such form."""
    kind = type(value)
    if value is None or kind is bool or (kind in (int, float) and abs(value) < 2**53):
        if kind is not float or not value.is_integer():
            return value
        if depth > 0:
            return {"python float": int(value)}
    if depth > 0 and kind is tuple:
        return {"python tuple": _as_option(list(value), depth - 1)}
    if depth > 0 and kind is list and len(value) <= OPTION_CHARACTERS_MAX:
        return [_as_option(one, depth - 1) for one in value]
    if depth > 0 and kind is dict and all(type(key) is str and key.isidentifier() and key.isascii() for key in value):
        return {key: _as_option(one, depth - 1) for key, one in value.items()}
    raise ValueError(kind)


def _parameters(create: Callable[..., Any]) -> list[inspect.Parameter]:
    try:
        return list(bridge("signatures").signature(create).parameters.values())
    except (TypeError, ValueError):
        # Native code need not have a signature.
        return [inspect.Parameter("arguments", inspect.Parameter.VAR_KEYWORD)]


def _file_of(create: Any) -> str | None:
    """The user's file from which `from_file` of the bridge's tasks.py would choose `create`."""
    if isinstance(create, bridge("pickled").OfFile):
        return str(create.path)
    name = getattr(create, "__module__", None) or ""
    module = sys.modules.get(name)
    path = getattr(module, "__file__", None)
    if module is None or not (name == "__main__" or is_own(name)) or not (isinstance(path, str) and path.endswith(".py") and os.path.isfile(path)):
        return None
    factory = getattr(module, "make", None) or getattr(module, "parallel_env", None)
    if callable(factory):
        return path if factory is create else None
    return path if isinstance(create, type) and _is_final_class(create, module) else None


def _is_final_class(kind: type, module: types.ModuleType) -> bool:
    """Whether the module defines it, does not extend it, and registers no id, which could add arguments and wrappers."""
    classes = [one for one in vars(module).values() if isinstance(one, type) and one.__module__ == module.__name__]
    nodes = bridge("files").runtime_nodes(bridge("files").parse(module.__file__))
    registers = any(isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] == "register" for node in nodes)
    return kind in classes and not registers and not any(kind in one.__mro__[1:] for one in classes)


def _is_changed_in_main(create: Any, path: str, used_globals: set[str]) -> bool:
    """Whether the script defines `create`, and sets what it uses under `if __name__ == "__main__"`, which an import would skip."""
    if create.__module__ != "__main__":
        return False
    tree = bridge("files").parse(path)
    imported = set(bridge("files").runtime_nodes(tree))
    stored = set()
    for node in ast.walk(tree):
        if node not in imported and isinstance(getattr(node, "ctx", None), ast.Store):
            root = node
            while isinstance(root, (ast.Attribute, ast.Subscript)):
                root = root.value
            stored.add(getattr(root, "id", ""))
    return bool(stored & {create.__name__, *used_globals})
