"""CartPole with steps that wait for `seconds`, as for a slow simulator."""

import time
from typing import Any

import gymnasium


def make(seconds: float = 0.025) -> gymnasium.Env[Any, Any]:
    def wait(reward: Any) -> Any:
        time.sleep(seconds)
        return reward

    return gymnasium.wrappers.TransformReward(gymnasium.make("CartPole-v1"), wait)
