"""Reacher with steps that wait for 5 ms, as for a slow simulator."""

import time
from typing import Any

import gymnasium

STEP_SECONDS = 0.005


def wait(reward: Any) -> Any:
    time.sleep(STEP_SECONDS)
    return reward


def make() -> gymnasium.Env[Any, Any]:
    return gymnasium.wrappers.TransformReward(gymnasium.make("Reacher-v5"), wait)
