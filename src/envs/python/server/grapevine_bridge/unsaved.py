"""Finds wrappers that keep running statistics inside the environment, where no checkpoint saves them and no peer shares them."""

from __future__ import annotations

import re
from typing import Any

# Wrappers around one environment at most: the walk ends even where they refer to each other.
DEPTH_MAX = 100

NORMALISERS = ("NormalizeReward", "VecNormalize")
# A custom wrapper with running statistics of rewards is a normaliser only if its name says so. It may also compute a Sharpe ratio.
NORMALISING_NAME = re.compile("norm|scal|standardi", re.IGNORECASE)


def unsaved_statistics(env: Any) -> list[dict[str, str]]:
    """For each such wrapper, outermost first: its `name`, and what they are `of` ("observations" or "rewards")."""
    found = []
    for _ in range(DEPTH_MAX):
        members = getattr(env, "__dict__", {})
        found += statistics_in(env)
        env = members.get("env", members.get("aec_env"))
        if env is None:
            break
    return found


def statistics_in(env: Any) -> list[dict[str, str]]:
    """The running statistics of one wrapper or environment, without those of what it wraps."""
    members = getattr(env, "__dict__", {})
    # Frozen statistics are part of the environment's code, and the same everywhere.
    if not members.get("_update_running_mean", True):
        return []
    # Returns are measured beneath a reward normaliser, and no policy needs its statistics. PettingZoo's rewards are not measured.
    is_wrapper = ("env" in members or "venv" in members) and not hasattr(env, "possible_agents")
    is_harmless = is_wrapper and (is_normaliser(env) or not members.get("norm_reward", True))
    return [{"name": type(env).__name__, "of": of} for of in _running_statistics(env) if of != "rewards" or not is_harmless]


def is_normaliser(wrapper: Any) -> bool:
    """Whether the wrapper scales rewards by statistics of earlier ones, running or frozen."""
    kind = type(wrapper)
    if any(base.__name__ in NORMALISERS for base in kind.__mro__):
        return bool(vars(wrapper).get("norm_reward", True))
    return NORMALISING_NAME.search(kind.__name__) is not None and "rewards" in _running_statistics(wrapper)


def _running_statistics(env: Any) -> list[str]:
    """What each set of statistics in one wrapper or environment is of, frozen or not."""
    found = []
    for member, value in getattr(env, "__dict__", {}).items():
        if _is_running(value) or (isinstance(value, dict) and any(map(_is_running, value.values()))):
            of_rewards = "reward" in type(env).__name__.lower() or member.lstrip("_").startswith(("ret", "rew"))
            found.append("rewards" if of_rewards else "observations")
    return found


def _is_running(value: Any) -> bool:
    """Whether it looks like RunningMeanStd, of which Gymnasium, Stable-Baselines3 and many projects have a copy."""
    members = {str(name).strip("_").lower() for name in getattr(value, "__dict__", ())}
    return "mean" in members and bool(members & {"var", "variance", "std", "m2"}) and bool(members & {"count", "n"})
