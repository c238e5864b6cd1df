"""Recognises a vector environment and walks through its wrappers, without importing its library."""

from __future__ import annotations

from typing import Any

from ..unsaved import DEPTH_MAX


def has_base(kind: type, *names: str) -> bool:
    return any(base.__name__ in names for base in kind.__mro__)


def is_vector_class(kind: Any) -> bool:
    return isinstance(kind, type) and has_base(kind, "VectorEnv", "VecEnv", "EnvPoolMixin")


def is_pool(env: Any) -> bool:
    return has_base(type(env), "EnvPoolMixin")


def is_supersuit(env: Any) -> bool:
    """Whether it is a vector of SuperSuit, which has a row for each agent of each PettingZoo environment."""
    return has_base(type(env), "MarkovVectorEnv", "ConcatVecEnv", "ProcConcatVec")


def games_in(env: Any) -> list[Any]:
    """The PettingZoo environments that a vector of SuperSuit has in this process."""
    members = vars(env)
    return [members["par_env"]] if "par_env" in members else [game for part in members.get("vec_envs", ()) for game in games_in(part)]


def link_of(env: Any) -> str | None:
    """The attribute in which a wrapper holds its vector environment; None if `env` is no wrapper."""
    members = getattr(env, "__dict__", {})
    return next((name for name in ("env", "venv") if is_vector_class(type(members.get(name)))), None)


def layers_of(env: Any) -> list[Any]:
    """From the outermost wrapper to the vector environment itself."""
    layers = [env]
    while len(layers) < DEPTH_MAX and (link := link_of(layers[-1])):
        layers.append(vars(layers[-1])[link])
    return layers
