"""A bandit that shows its chances, and whose reward is noise: both from `np_random`, a generator of its own and a global one."""

from __future__ import annotations

import random
from typing import Any

import gymnasium
import numpy as np


class Bandit(gymnasium.Env):  # type: ignore[misc,type-arg,unused-ignore]
    observation_space = gymnasium.spaces.Box(0, 1, (3,))
    action_space = gymnasium.spaces.Discrete(3)

    def __init__(self) -> None:
        self.own = np.random.default_rng()

    def draws(self) -> list[float]:
        return [self.np_random.random(), self.own.random(), random.random()]

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> Any:
        super().reset(seed=seed)
        self.chances = np.array(self.draws(), np.float32)
        return self.chances, {}

    def step(self, action: Any) -> Any:
        return self.chances, self.draws()[action], True, False, {"arm": action}
