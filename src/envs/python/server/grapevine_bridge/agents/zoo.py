"""Finds PettingZoo's environments: by an id of its registry, which older versions lack, or by the names that its modules have."""

from __future__ import annotations

import contextlib
import copy
import importlib
import inspect
import re
import sys
from collections.abc import Callable
from typing import Any

from ..refusal import Refusal

# The families of ids and the packages that register them. As in known.py, importing one must do no harm.
PACKAGES = {"atari": "pettingzoo", "butterfly": "pettingzoo", "classic": "pettingzoo", "sisl": "pettingzoo", "mpe": "mpe2"}


def specs() -> dict[str, Any]:
    """What is registered by now, by id; the parallel form where there are both."""
    zoo = sys.modules.get("pettingzoo")
    return {**getattr(zoo, "aec_registry", {}), **getattr(zoo, "parallel_registry", {})}


def import_packages(env_id: str) -> None:
    """Those that may register it. Raises Refusal where its family names one that is missing."""
    family, slash, _ = env_id.partition("/")
    if slash and family in PACKAGES:
        try:
            importlib.import_module(PACKAGES[family])
        except ModuleNotFoundError as error:
            raise Refusal("package", package=error.name, install=PACKAGES[family]) from None
    elif re.fullmatch(r"[a-z][a-z0-9_]*(-v\d+)?", env_id):
        with contextlib.suppress(ModuleNotFoundError):
            importlib.import_module(PACKAGES["mpe" if env_id.startswith(("simple", "collect")) else "classic"])


def find(env_id: str) -> Any:
    """The entry of an id, or None. Its family may be left out, and so may its version, for the newest."""
    wanted = re.sub(r"_v(\d+)$", r"-v\1", env_id)
    found = [spec for known, spec in specs().items() if re.fullmatch(rf"([^/]+/)?{re.escape(wanted)}(-v\d+)?", known)]
    return max(found, key=lambda spec: (spec.id == wanted, spec.version or 0), default=None)


def is_in_turns(value: Any) -> bool:
    """Whether it is somebody's subclass of PettingZoo's AECEnv."""
    is_somebodys = inspect.isclass(value) and not value.__module__.startswith("pettingzoo.utils")
    return is_somebodys and any(base.__name__ == "AECEnv" for base in value.__mro__)


def factory_in(module: Any) -> Callable[..., Any] | None:
    """What makes the game of a file: its `env`, a function or an instance, or its one class. Raises Refusal where it has several."""
    env = getattr(module, "env", None)
    if not inspect.isclass(env) and hasattr(env, "possible_agents"):
        return lambda: copy.deepcopy(env)
    if callable(env):
        return env
    classes = list(dict.fromkeys(filter(is_in_turns, vars(module).values())))
    own = [one for one in classes if one.__module__ == module.__name__] or classes
    last = [one for one in own if not any(one in other.__mro__[1:] for other in own)]
    if len(last) > 1:
        raise Refusal("classes", names=[one.__name__ for one in last])
    return last[0] if last else None
