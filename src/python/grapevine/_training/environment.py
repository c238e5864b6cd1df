"""What the user gives as an environment, as the daemon's `--env` and `--set`. No instance is created in this process."""

from __future__ import annotations

import dataclasses
import functools
import importlib
import json
import math
import os
import re
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Union

import numpy as np

from .._spaces import bridge
from .fingerprint import is_environment
from .pickling import Pickled, pickled
from .surroundings import is_gymnasiums, portable

#: A class, a function that returns an environment, an id, a file, or an instance.
EnvLike = Union[Callable[..., Any], str, "os.PathLike[str]", Any]

# Built in with Gymnasium's dynamics and seeds, and many times faster. The built-in LunarLander has other physics.
SAME_BUILT_IN = ("CartPole-v1", "Acrobot-v1", "MountainCar-v0", "MountainCarContinuous-v0", "Pendulum-v1")

# Options of `--set env.NAME` that the bridge takes for itself, and that a constructor may have as well.
TAKEN_BY_BRIDGE = ("python", "processes")

# Options that never reach a constructor.
OF_DAEMON = ("maxEpisodeSteps", "startTimeoutMs", "stepTimeoutMs")

# Whole numbers beyond this are rounded by the daemon.
EXACT_MAX = 2**53

VECTOR_CALL = "grapevine.train(lambda n: ..., vector=True)"


@dataclasses.dataclass(frozen=True)
class Environment:
    #: Fit for a file's name.
    name: str
    #: The value of `--env`, or the pickle.
    source: str | Pickled
    #: The arguments that the daemon passes on.
    options: Mapping[str, Any]
    #: Where the daemon cannot see it.
    threshold: float | None = None
    #: Gymnasium's words for an id that it does not have, which may be built in.
    unknown: str | None = None
    #: A policy's file said it, not the user, so it must not reach `--env`.
    is_stated: bool = False
    #: An exception costs its episode, and the instance is created again.
    restarts: bool = False
    #: Worker processes; None: the daemon decides.
    processes: int | None = None
    #: The environment and its arguments, as the user gave them.
    given: tuple[Any, Mapping[str, Any]] | None = None
    #: The user said that it is a function of the number of environments.
    vector: bool = False
    #: The number of environments, of a vector environment that was given as an instance.
    vector_size: int | None = None

    def with_arguments(self, env_kwargs: Mapping[str, Any] | None) -> Environment:
        """With these over its own."""
        if not env_kwargs or self.given is None:
            return self
        env, own = self.given
        changed = environment_of(env, {**own, **env_kwargs}, self.vector)
        return dataclasses.replace(changed, restarts=self.restarts, processes=self.processes)

    def stored_in(self, folder: Path) -> Environment:
        """As the run in this data folder knows it."""
        return self if isinstance(self.source, str) else dataclasses.replace(self, source=self.source.stored_in(folder, self.name))

    def env_flag(self, folder: Path) -> str:
        """A pickle is written below `folder`."""
        return self.source if isinstance(self.source, str) else str(self.source.write(folder, self.name))

    def sets(self, prefix: str = "env") -> list[str]:
        in_python = not isinstance(self.source, str) or self.source.startswith("gym:") or self.source.endswith(".py")
        options = {**self.options, "python": sys.executable} if in_python else self.options
        if self.processes is not None:
            options = {**options, "processes": self.processes}
        # Quoted, a text stays one even where it looks like a number.
        plain = {name for name, value in options.items() if isinstance(value, str) and not in_python and value not in ("True", "False", "None")}
        written = {name: value if name in plain else json.dumps(value, ensure_ascii=False) for name, value in options.items()}
        return [f"{prefix}.{name}={value}" for name, value in written.items()]


def environment_of(env: EnvLike, env_kwargs: Mapping[str, Any] | None, vector: bool = False) -> Environment:
    """Raises TypeError, ValueError, FileNotFoundError and ImportError, each with what to do."""
    if not isinstance(env_kwargs or {}, Mapping) or not all(isinstance(name, str) for name in env_kwargs or {}):
        raise TypeError(f"env_kwargs must be a dictionary of the environment's keyword arguments, not {env_kwargs!r}.")
    arguments = {name: value.item() if isinstance(value, np.integer) else value for name, value in (env_kwargs or {}).items()}
    if not isinstance(vector, bool):
        raise TypeError(f"vector must be True or False, not {vector!r}; n_envs= sets the number of environments.")
    if not isinstance(env, type) and hasattr(env, "num_envs"):
        read = _of_vector(env, arguments)
    elif vector or (isinstance(env, type) and bridge("vectors.layers").is_vector_class(env) and not is_environment(env)):
        read = _of_vector_function(env, arguments)
    else:
        read = _read(env, arguments)
    return dataclasses.replace(read, given=(env, arguments), vector=vector)


def _of_vector_function(create: Any, arguments: Mapping[str, Any]) -> Environment:
    is_file = isinstance(create, (str, os.PathLike)) and os.fspath(create).endswith(".py")
    if not is_file and not (callable(create) and bridge("vectors.task").takes_count(create)):
        raise TypeError(f"With vector=True, give a function of the number of environments, not {create!r}: {VECTOR_CALL}.")
    made = _read(create, arguments)
    return made if isinstance(made.source, str) else dataclasses.replace(made, source=made.source.as_vector(None))


def _of_vector(env: Any, arguments: Mapping[str, Any]) -> Environment:
    name, size = type(env).__name__, int(env.num_envs)
    if any(key not in OF_DAEMON for key in arguments):
        raise TypeError(f"env_kwargs cannot change a {name} that exists; give a function that creates it: {VECTOR_CALL}.")
    from .async_rows import carried_attributes

    inner = bridge("vectors.layers").layers_of(env)[-1]
    if type(inner).__name__ == "ProcConcatVec":
        raise TypeError("SuperSuit's vector cannot be copied out of its processes; give num_cpus=0, or the PettingZoo environment itself.")
    try:
        rows = carried_attributes(inner) if type(inner).__name__ == "AsyncVectorEnv" and not inner.closed else None
        source = pickled(bridge("vectors.copies").GivenVector(env, rows)).as_vector(size)
    except Exception as error:
        raise TypeError(f"This {name} cannot be copied to worker processes ({error}); give a function that creates it: {VECTOR_CALL}.") from error
    return Environment(_file_name(f"{name}-env"), source, arguments, vector_size=size)


def _read(env: EnvLike, arguments: Mapping[str, Any]) -> Environment:
    if isinstance(env, os.PathLike) or (isinstance(env, str) and re.search(r"\.(py|m?[jt]s)$", env)):
        return _of_file(os.path.abspath(env), arguments)
    if isinstance(env, str):
        return _of_id(env, arguments)
    if not isinstance(env, type) and hasattr(env, "step") and hasattr(env, "reset"):
        return _of_instance(env, arguments)
    if not callable(env):
        raise TypeError(f'An environment is a class, a function that returns one, an id such as "CartPole-v1", or a file, not {env!r}.')
    return _of_function(env, arguments, None)


def _of_function(create: Callable[..., Any], arguments: Mapping[str, Any], name: str | None, folder: str | None = None) -> Environment:
    """Arguments that the daemon can carry stay visible in the run's settings, and the others are pickled."""
    options = {key: value for key, value in arguments.items() if _travels(key, value)}
    others = {key: value for key, value in arguments.items() if key not in options}
    try:
        source = pickled(functools.partial(create, **others) if others else create, folder, options)
    except Exception as error:
        fix = "create that in the environment's __init__, not in a global, a class attribute or env_kwargs"
        raise TypeError(f"The environment cannot be sent to worker processes, because it uses something that cannot be pickled ({error}); {fix}.") from error
    plain = getattr(create, "__name__", "custom").strip("<>")
    # With the ending, a class called like one of Gymnasium's does not get its preset, and the file hides no module.
    return Environment(_file_name(name or f"{plain if isinstance(create, type) else source.name or plain}-env"), source, options)


def _of_instance(env: Any, arguments: Mapping[str, Any]) -> Environment:
    inner = type(getattr(env, "unwrapped", env))
    name = inner.__name__ if is_environment(inner) else type(env).__name__
    if any(key not in OF_DAEMON for key in arguments):
        raise TypeError(f"env_kwargs cannot change an instance that exists; give its class: grapevine.train({name}, env_kwargs=...).")
    try:
        source = pickled(_returning(env))
    except Exception as error:
        fix = f"give a function that creates it: grapevine.train(lambda: {name}(...))"
        raise TypeError(f"This {name} cannot be copied to worker processes ({error}); {fix}.") from error
    spec = getattr(env, "spec", None)
    is_as_registered = spec is not None and not getattr(spec, "additional_wrappers", True)
    named = spec.id if spec is not None and is_as_registered else f"{name}-env"
    return Environment(_file_name(named), source, arguments, getattr(spec, "reward_threshold", None))


def _returning(env: Any) -> Callable[[], Any]:
    return lambda: env


def _of_file(path: str, arguments: Mapping[str, Any]) -> Environment:
    if not os.path.isfile(path):
        raise FileNotFoundError(f"There is no file {path}; give the environment's file, or its class.")
    stem = Path(path).stem
    if not path.endswith(".py") or all(_travels(key, value) for key, value in arguments.items()):
        return Environment(stem, path, arguments)
    return _of_function(bridge("pickled").OfFile(path), arguments, f"{stem}-env", os.path.dirname(path))


def _of_id(typed: str, arguments: Mapping[str, Any]) -> Environment:
    """As `gymnasium.make` takes it, in this process."""
    if typed in SAME_BUILT_IN and not arguments and "gymnasium" not in sys.modules:
        return Environment(typed, typed, {})
    try:
        import gymnasium
    except ModuleNotFoundError as error:
        raise ImportError(f"{typed} needs Gymnasium; install it with: pip install gymnasium") from error
    module, _, plain = typed.removeprefix("gym:").rpartition(":")
    if module:
        importlib.import_module(module)
    found = bridge("tasks").find(gymnasium, plain)
    packages = bridge("known").packages_of(found or plain)
    options = {"maxEpisodeSteps" if key == "max_episode_steps" else key: value for key, value in arguments.items()}
    if found is None and not packages and (of_zoo := _of_pettingzoo(plain, arguments)):
        return of_zoo
    if found is None:
        return _of_unregistered(gymnasium, plain, options, any(package for _, package in packages))
    spec: Any = gymnasium.registry[found]
    is_usual = is_gymnasiums(spec)
    if is_usual and typed in SAME_BUILT_IN and not arguments:
        return Environment(typed, typed, {})
    is_known = is_usual or (isinstance(spec.entry_point, str) and re.split(r"[.:]", spec.entry_point)[0] in dict(packages))
    if is_known and all(_travels(key, value, whole_floats=True) for key, value in options.items()):
        return Environment(_file_name(found), f"gym:{found}", options)
    made = _of_function(functools.partial(gymnasium.make, portable(spec), disable_env_checker=True), arguments, found)
    return dataclasses.replace(made, threshold=spec.reward_threshold)


def _of_pettingzoo(typed: str, arguments: Mapping[str, Any]) -> Environment | None:
    """None where its registry does not have the id."""
    zoo = bridge("agents.zoo")
    try:
        zoo.import_packages(typed)
    except bridge("refusal").Refusal as refusal:
        raise ImportError(f"{typed} needs the package {refusal.json['package']}; install it with: pip install {refusal.json['install']}") from None
    spec = zoo.find(typed)
    if spec is None:
        return None
    is_known = bridge("tasks").maker_of(spec).split(".")[0] in zoo.PACKAGES.values() and spec.namespace in zoo.PACKAGES and not spec.kwargs
    if is_known and all(_travels(key, value, whole_floats=True) for key, value in arguments.items()):
        return Environment(_file_name(spec.id), f"gym:{spec.id}", arguments)
    return _of_function(spec.make, arguments, spec.id)


def _of_unregistered(gymnasium: Any, plain: str, options: Mapping[str, Any], of_known_package: bool) -> Environment:
    """The workers import a known package themselves; any other id may be built in."""
    if not all(_travels(key, value, whole_floats=True) for key, value in options.items()):
        raise ValueError(f"{plain} is not registered in this process, so its env_kwargs must be plain values; import its package first.")
    if of_known_package:
        return Environment(_file_name(plain), f"gym:{plain}", options)
    words = None
    try:
        gymnasium.spec(plain)
    except gymnasium.error.Error as error:
        words = f'Gymnasium has no environment "{plain}": {error} A custom one is registered before, or given as its class.'
    return Environment(_file_name(plain), plain, options, unknown=words)


def _travels(name: str, value: Any, whole_floats: bool = False) -> bool:
    """Whether an argument goes through the daemon. Custom code gets tuples and whole floats in its pickle, whose digest stored runs have."""

    def is_kept(one: Any) -> bool:
        if type(one) is float:
            return math.isfinite(one) and (whole_floats or not one.is_integer())
        if type(one) is int:
            return abs(one) < EXACT_MAX
        if type(one) is str:
            return one.isprintable()
        if type(one) is dict:
            return all(type(key) is str and key.isidentifier() and is_kept(inner) for key, inner in one.items())
        return all(map(is_kept, one)) if type(one) is list else one is None or type(one) is bool

    return name.isascii() and name.isidentifier() and name not in TAKEN_BY_BRIDGE and is_kept(value)


def _file_name(name: str) -> str:
    return re.sub(r"[^A-Za-z0-9_-]", "-", name)
