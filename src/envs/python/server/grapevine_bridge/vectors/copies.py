"""Copies of a vector environment that exists already. Threads and processes cannot be pickled, so their owners are created again."""

from __future__ import annotations

import functools
import importlib
import inspect
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from .layers import has_base, is_pool, layers_of, link_of
from .row_attributes import create_with

# A wrapper's class, the attribute for what it wraps, and its other attributes.
Wrapper = tuple[type, str, dict[str, Any]]
# For each row of an AsyncVectorEnv, the attributes of each of its layers.
RowAttributes = Sequence[Sequence[Mapping[str, Any]]]


class GivenVector:
    """A function that returns `env`. Its pickle is a function that returns a copy."""

    def __init__(self, env: Any, rows: RowAttributes | None = None) -> None:
        self.env, self._rows = env, rows

    def __call__(self, count: int) -> Any:
        """Only a fork calls this, and a fork has lost the threads and pipes of the original."""
        return self.env if recipe_of(layers_of(self.env)[-1]) is None else _Copy(*self.__reduce__()[1])(count)

    def __reduce__(self) -> tuple[Any, ...]:
        *outer, inner = layers_of(self.env)
        if has_base(type(inner), "SubprocVecEnv"):
            raise TypeError("its environments are in other processes")
        # The wrappers of Stable-Baselines3 cannot be unpickled, because their __getattr__ needs the attributes that are still to be set.
        wrappers = [(type(one), link_of(one), _members_of(one)) for one in outer]
        return _Copy, (wrappers, recipe_of(inner, self._rows) or inner)


def _members_of(wrapper: Any) -> dict[str, Any]:
    return {name: value for name, value in vars(wrapper).items() if name not in (link_of(wrapper), "class_attributes")}


class _Copy:
    """Returns the same instance each time, which makes pickled.py load another pickle."""

    def __init__(self, wrappers: Sequence[Wrapper], inner: Any) -> None:
        self._wrappers, self._inner = wrappers, inner
        self._env: Any = None

    def __call__(self, _count: int) -> Any:
        if self._env is None:
            self._env = self._inner() if isinstance(self._inner, functools.partial) else self._inner
            for kind, link, members in reversed(self._wrappers):
                wrapper: Any = object.__new__(kind)
                vars(wrapper).update({**members, link: self._env})
                if has_base(kind, "VecEnvWrapper"):
                    wrapper.class_attributes = dict(inspect.getmembers(kind))
                self._env = wrapper
        return self._env


def recipe_of(env: Any, rows: RowAttributes | None = None) -> Callable[..., Any] | None:
    """A function that creates an EnvPool or an AsyncVectorEnv like `env`; None for other kinds. That of an EnvPool takes a `seed`."""
    if is_pool(env):
        # The path of the assets is that of the installation, and a run chooses the seeds.
        config = {name: value for name, value in env.config.items() if name not in ("seed", "env_seed")}
        if config.get("base_path") == _assets():
            del config["base_path"]
        drawing = {name: value for name, value in vars(env).items() if name.startswith("_render_")}
        return functools.partial(_pool, _place_of(type(env)), _place_of(type(env.spec)), config, drawing)
    if type(env).__name__ == "AsyncVectorEnv":
        names = ("shared_memory", "copy", "context", "daemon", "worker", "observation_mode", "autoreset_mode")
        kind: Callable[..., Any] = type(env)
        makers = env.env_fns if rows is None else [functools.partial(create_with, *row) for row in zip(env.env_fns, rows)]
        return functools.partial(kind, makers, **{name: vars(env)[name] for name in names if name in vars(env)})
    return None


def _assets() -> str:
    return str(importlib.import_module("envpool.registration").base_path)


def _place_of(kind: type) -> tuple[str, str]:
    """The module that has a class of EnvPool, and its name there. Such classes are generated, and name another module themselves."""
    modules = sorted(name for name in sys.modules if name.startswith("envpool."))
    return next((module, name) for module in modules for name, value in vars(sys.modules[module]).items() if value is kind)


def _pool(pool: tuple[str, str], spec: tuple[str, str], config: Mapping[str, Any], drawing: Mapping[str, Any], seed: int = 0) -> Any:
    pool_class, spec_class = (getattr(importlib.import_module(module), name) for module, name in (pool, spec))
    env = pool_class(spec_class(spec_class.gen_config(**{"base_path": _assets(), **config, "seed": seed})))
    vars(env).update(drawing)
    return env
