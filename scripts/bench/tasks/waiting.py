"""Pendulum with steps of 20 ms. All instances take turns, as if they shared one simulator. Unix only."""

import fcntl
import time
from typing import Any

import gymnasium


def waited(reward: Any) -> Any:
    with open(__file__) as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        time.sleep(0.02)
    return reward


def make() -> gymnasium.Env[Any, Any]:
    return gymnasium.wrappers.TransformReward(gymnasium.make("Pendulum-v1"), waited)
