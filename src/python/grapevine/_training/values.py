"""Which code is the user's own, and which values are plain data that means the same in another process."""

from __future__ import annotations

import collections
import enum
import functools
import os
import pathlib
import random
import sys
import types
from typing import Any

import numpy as np

from .._spaces import bridge
from .fingerprint import PLAIN, is_environment, is_space

COLLECTIONS = (list, tuple, set, frozenset, collections.deque)

# Classes of libraries that only hold what they were given.
HOLDERS = ("SimpleNamespace", "Namespace", "UserDict", "UserList", "ChainMap", "TensorDataset", "Subset")

# All objects of these packages are data.
DATA_PACKAGES = ("datetime", "decimal", "fractions", "pandas", "polars", "scipy", "omegaconf", "array", "networkx")


def module_of(value: object) -> str:
    """The module of its class. A native class, such as that of SWIG's pointers, may have none."""
    return str(getattr(type(value), "__module__", ""))


def package_of(value: object) -> str:
    return module_of(value).partition(".")[0]


def is_own(module: str | None) -> bool:
    """Whether it is the script, or a source file that pip did not install."""
    file = getattr(sys.modules.get(module or ""), "__dict__", {}).get("__file__")
    return module == "__main__" or (isinstance(file, str) and _is_own_file(str(module).partition(".")[0], file))


@functools.cache
def _is_own_file(package: str, file: str) -> bool:
    if package in ("grapevine", "grapevine_bridge") or not file.endswith(".py") or file.startswith(os.path.dirname(os.__file__) + os.sep):
        return False
    files = bridge("files")
    root = file.rpartition(os.sep + package)[0]
    return not files.INSTALLED.search(file) and not files.holds_packages(root)


def is_data(value: Any, seen: set[int] | None = None) -> bool:
    """Numbers, texts, arrays, tables, spaces, generators and code, and collections and the user's objects that hold nothing else."""
    if isinstance(value, (*PLAIN, bytearray, range, slice, enum.Enum, pathlib.PurePath, np.generic, np.dtype, np.ufunc, type)):
        return True
    seen = set() if seen is None else seen
    if id(value) in seen:
        return True
    seen.add(id(value))
    if isinstance(value, (dict, *COLLECTIONS)):
        parts = [*value, *value.values()] if isinstance(value, dict) else value
    elif isinstance(value, types.MappingProxyType) or type(value).__name__ == "frozendict":
        parts = [dict(value)]
    elif isinstance(value, types.FunctionType):
        parts = [cell.cell_contents for cell in value.__closure__ or () if cell != types.CellType()]
    elif isinstance(value, functools.partial):
        parts = [value.func, value.args, value.keywords]
    elif type(value).__name__ in HOLDERS or (is_own(module_of(value)) and not is_environment(type(value))):
        parts = [*getattr(value, "__dict__", {}).values(), *(getattr(value, name, None) for name in getattr(type(value), "__slots__", ()))]
    else:
        is_array = type(value) is np.ndarray or (package_of(value) == "torch" and getattr(value, "is_cpu", False))
        return bool(is_array or is_space(value) or package_of(value) in DATA_PACKAGES or is_generator(value))
    return all(is_data(part, seen) for part in parts)


def is_generator(value: object) -> bool:
    return isinstance(value, bridge("life.chance").generator_classes()) and not isinstance(value, random.SystemRandom)
