"""../tasks/noisy-robot.ts without its part `state`, as a Gymnasium environment. A seed gives the same episode in both languages."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

import gymnasium as gym
import numpy as np

SECONDS, MOST_FORCE, STEPS = 0.1, 4, 50
POSITION_NOISE, VELOCITY_NOISE = 0.2, 0.4
UINT32 = 0xFFFF_FFFF


def chance(state: int) -> Iterator[float]:
    """The numbers of ../tasks/chance.ts."""
    while True:
        state = (state + 0x6D2B79F5) & UINT32
        mixed = ((state ^ (state >> 15)) * (state | 1)) & UINT32
        mixed ^= (mixed + (mixed ^ (mixed >> 7)) * (mixed | 61)) & UINT32
        yield (mixed ^ (mixed >> 14)) / 2**32


class NoisyRobot(gym.Env[Any, Any]):
    observation_space, action_space = gym.spaces.Box(-np.inf, np.inf, (4,)), gym.spaces.Box(-1, 1, (2,))

    def __init__(self) -> None:
        self.random = chance(0)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        if seed is not None:
            self.random = chance(seed)
        self.steps, self.mass, self.friction = 0, self.between(0.5, 2), self.between(0.2, 1.5)
        self.position, self.slope = np.array([[self.between(-1, 1), self.between(-1, 1)] for _ in range(2)]).T
        self.velocity = np.zeros(2)
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.velocity += SECONDS * (MOST_FORCE * np.float64(action) / self.mass + self.slope - self.friction * self.velocity)
        self.position += SECONDS * self.velocity
        self.steps += 1
        return self.look(), -math.hypot(*self.position) - 0.05 * math.hypot(*action) ** 2, False, self.steps >= STEPS, {}

    def between(self, low: float, high: float) -> float:
        return low + (high - low) * next(self.random)

    def noisy(self, value: float, deviation: float) -> float:
        return value + deviation * math.sqrt(-2 * math.log(1 - next(self.random))) * math.cos(2 * math.pi * next(self.random))

    def look(self) -> Any:
        return np.float32([self.noisy(x, POSITION_NOISE) for x in self.position] + [self.noisy(v, VELOCITY_NOISE) for v in self.velocity])
