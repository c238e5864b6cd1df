"""Finds wrappers that keep running statistics inside the environment, where no checkpoint saves them and no peer shares them."""

from __future__ import annotations

from typing import Any

# Wrappers around one environment at most: the walk ends even where they refer to each other.
DEPTH_MAX = 100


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
    found = []
    members = getattr(env, "__dict__", {})
    # Frozen statistics are part of the environment's code, and the same everywhere.
    if members.get("_update_running_mean", True):
        name = type(env).__name__
        for member, value in members.items():
            if _is_running(value) or (isinstance(value, dict) and any(map(_is_running, value.values()))):
                of_rewards = "reward" in name.lower() or member.lstrip("_").startswith(("ret", "rew"))
                found.append({"name": name, "of": "rewards" if of_rewards else "observations"})
    return found


def _is_running(value: Any) -> bool:
    """Whether it looks like RunningMeanStd, of which Gymnasium, Stable-Baselines3 and many projects have a copy."""
    members = {str(name).strip("_").lower() for name in getattr(value, "__dict__", ())}
    return "mean" in members and bool(members & {"var", "variance", "std", "m2"}) and bool(members & {"count", "n"})
