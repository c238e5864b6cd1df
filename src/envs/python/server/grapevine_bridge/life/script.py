"""
Gives the functions and classes of the user's script their names in `__main__` again.

They reach a worker by value. `pickle`, and with it `multiprocessing`, sends them on by name, so the worker must have those names, and so must each
child that it starts without forking. Such a child loads the environment's file and never runs the script, which a host or a notebook does not have.
"""

from __future__ import annotations

import os
import runpy
import sys
import types
from collections.abc import Collection
from typing import Any

# Names the environment's file to the children that `multiprocessing` starts.
VARIABLE = "GRAPEVINE_PICKLED"

_bridge = sys.modules["__main__"]
_names: dict[str, Any] = {}


def publish(file: str, loaded: Collection[Any]) -> None:
    """`loaded`: the objects of a pickle in the environment's `file`."""
    own = [one for one in loaded if isinstance(one, (type, types.FunctionType)) and one.__module__ == "__main__" and one.__qualname__.isidentifier()]
    if not own:
        return
    named = {one.__qualname__: one for one in own}
    # A decorated function shares its name with the one inside it, and the script's code says which of them has that name.
    for function in (one for one in loaded if isinstance(one, types.FunctionType) and one.__globals__.get("__name__") == "__main__"):
        named.update({name: function.__globals__[name] for name in named.keys() & function.__globals__.keys()})
    _names.update(named)
    bridge = getattr(_bridge, "__file__", None) or ""
    if os.path.basename(bridge) != "bridge.py":
        return
    # A module of its own keeps the script's names apart from those of bridge.py, which children still run first.
    main = types.ModuleType("__main__")
    vars(main).update(_names, __file__=bridge)
    sys.modules["__main__"] = sys.modules["__mp_main__"] = main
    os.environ[VARIABLE] = file


def inherited_names() -> dict[str, Any]:
    """The script's functions and classes, for a child that `multiprocessing` has started without forking."""
    if VARIABLE in os.environ:
        runpy.run_path(os.environ[VARIABLE])
    return _names
