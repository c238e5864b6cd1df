"""Finds the action bounds that Gymnasium's ClipAction enforces while it declares infinite ones.

They hold for the whole environment only if every wrapper outside ClipAction hands its action on unchanged. Otherwise the declared space stays.
"""

from __future__ import annotations

import contextlib
import copy
import dis
import inspect
from typing import Any

import numpy
from gymnasium import spaces

from .unsaved import DEPTH_MAX
from .vectors.drivers import Driver
from .vectors.layers import has_base, link_of

# As in envs/contract/options/fit.ts: an argument that is Grapevine's own.
DECLARED_BOUNDS = "declared bounds"
# The methods through which a wrapper gets an action, and hands it on.
STEPS = ("step", "step_async")


def enforced_space(env: Any, declared: Any) -> Any:
    """The Box to which `env`, single or a vector, clips the actions of `declared`, marked as `clipped`. Otherwise `declared` itself."""
    is_open = isinstance(declared, spaces.Box) and numpy.isinf(declared.low).all() and numpy.isinf(declared.high).all()
    # A Driver holds a vector environment.
    clipping = _clipping_space(env.layers[0] if isinstance(env, Driver) else env) if is_open else None
    if clipping is None or clipping.shape != declared.shape:
        return declared
    space = copy.copy(clipping)
    space.clipped = True
    return space


def _clipping_space(env: Any) -> Any:
    for _ in range(DEPTH_MAX):
        if _is_gymnasiums(env, "ClipAction"):
            return enforced_space(env.env, env.env.single_action_space if link_of(env) else env.env.action_space)
        if has_base(type(env), "SyncVectorEnv", "DummyVecEnv"):
            return _clipping_space(env.envs[0])
        if _is_gymnasiums(env, "AsyncVectorEnv"):
            return _in_processes(env)
        inner = getattr(env, "__dict__", {}).get(link_of(env) or "env")
        if inner is None or not _hands_on(env):
            return None
        env = inner
    return None


def _is_gymnasiums(env: Any, name: str) -> bool:
    return any(base.__name__ == name and base.__module__.startswith("gymnasium.") for base in type(env).__mro__)


def _in_processes(vector: Any) -> Any:
    """Other processes tell only the names of their wrappers. So an instance is created and closed here, as the vector did to read its spaces."""
    if "<ClipAction<" not in vector.call("__str__")[0]:
        return None
    with contextlib.closing(vector.env_fns[0]()) as single:
        return _clipping_space(single)


def _hands_on(wrapper: Any) -> bool:
    """Whether the inner environment gets only actions that the wrapper got. False in doubt."""
    if has_base(type(wrapper), "ActionWrapper", "VectorActionWrapper") and not has_base(type(wrapper), "StickyAction", "RepeatAction"):
        return False
    # Gymnasium's other wrappers are known to, and VecEnv only declares its methods.
    unknown = [base for base in type(wrapper).__mro__ if not base.__module__.startswith("gymnasium.") and base.__name__ != "VecEnv"]
    return all(_passes_argument(vars(base)[name]) for base in unknown for name in STEPS if name in vars(base))


def _passes_argument(method: Any) -> bool:
    """Whether the method calls another step, always with its own argument, to which it never assigns."""
    code = getattr(inspect.unwrap(method), "__code__", None)
    if code is None or code.co_argcount < 2:
        return False
    action, lines = code.co_varnames[1], list(dis.Bytecode(code))

    def stored(line: dis.Instruction) -> tuple[Any, ...]:
        # One instruction may concern two variables.
        names = line.argval if isinstance(line.argval, tuple) else (line.argval,)
        return names[: line.opname.count("STORE_FAST") + line.opname.count("STORE_DEREF")]

    calls = [lines[at + 1 : at + 3] for at, line in enumerate(lines) if line.opname.endswith(("_ATTR", "_METHOD")) and line.argval in STEPS]
    is_assigned = any(action in stored(line) for line in lines)
    return bool(calls) and not is_assigned and all(given.argval == action and "CALL" in call.opname for given, call in calls)
