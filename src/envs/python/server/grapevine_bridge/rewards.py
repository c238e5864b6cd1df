"""A reward as one number, or why it is none."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy

from .refusal import Trouble

# The largest magnitude of a reward, an observation or a metric. envs/contract/limits.ts has the same constant, and says why.
NUMBER_MAX = 9e18


def reward_of(reward: Any) -> float:
    """Raises Trouble for what cannot be learned from."""
    try:
        number = float(reward.item() if isinstance(reward, numpy.ndarray) else reward)
    except (TypeError, ValueError, RuntimeError):
        raise _no_number(reward) from None
    if not -NUMBER_MAX <= number <= NUMBER_MAX:
        raise Trouble(f"returned the reward {reward}")
    return number


def _no_number(reward: Any) -> Trouble:
    parts = len(reward) if isinstance(reward, (Mapping, list, tuple)) else int(numpy.prod(getattr(reward, "shape", ())))
    if parts > 1:
        remedy = "return their weighted sum, for example from a gymnasium.RewardWrapper"
        return Trouble(f"has a step that returned a reward of {parts} numbers where one is needed ({remedy})")
    return Trouble(f"returned the reward {reward!r} where a number is needed")
