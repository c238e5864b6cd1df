"""A Gymnasium environment under a name that no preset has. Each step also blocks for the milliseconds in the variable BENCH_STEP_MS."""

import os
import time
from typing import Any

import gymnasium

STEP_SECONDS = float(os.environ.get("BENCH_STEP_MS", "0")) / 1000


def slowly(reward: Any) -> Any:
    time.sleep(STEP_SECONDS)
    return reward


def make(name: str) -> gymnasium.Env[Any, Any]:
    env = gymnasium.make(name)
    return gymnasium.wrappers.TransformReward(env, slowly) if STEP_SECONDS else env
