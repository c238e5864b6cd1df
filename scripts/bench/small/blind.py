"""Six small Gymnasium environments."""

from __future__ import annotations

import math
from typing import Any

import gymnasium as gym
import numpy as np
from gymnasium import spaces

Info = dict[str, Any]
Reset = tuple[np.ndarray, Info]
Step = tuple[np.ndarray, float, bool, bool, Info]
MOVES = ((1, 0), (-1, 0), (0, 1), (0, -1))


def clip(value: float, low: float, high: float) -> float:
    return max(low, min(high, value))


class FerryDock(gym.Env):
    """Steer a ferry to the dock in the middle of the harbour."""

    def __init__(self) -> None:
        self.observation_space = spaces.Box(-1.0, 1.0, (2,), np.float32)
        self.action_space = spaces.Box(-1.0, 1.0, (2,), np.float32)
        self.x = self.y = 0.0
        self.steps = 0

    def _obs(self) -> np.ndarray:
        return np.array([self.x, self.y], dtype=np.float32)

    def reset(self, *, seed: int | None = None, options: Info | None = None) -> Reset:
        super().reset(seed=seed)
        angle = self.np_random.uniform(0.0, 2.0 * math.pi)
        radius = self.np_random.uniform(0.6, 0.9)
        self.x, self.y = radius * math.cos(angle), radius * math.sin(angle)
        self.steps = 0
        return self._obs(), {}

    def step(self, action: np.ndarray) -> Step:
        self.x = clip(self.x + 0.05 * clip(float(action[0]), -1.0, 1.0), -1.0, 1.0)
        self.y = clip(self.y + 0.05 * clip(float(action[1]), -1.0, 1.0), -1.0, 1.0)
        self.steps += 1
        distance = math.hypot(self.x, self.y)
        docked = distance < 0.2
        reward = 1.0 - distance / math.sqrt(2.0)
        if docked:
            reward += 1.0
        return self._obs(), reward, docked, self.steps >= 150, {"is_success": docked}


class Greenhouse(gym.Env):
    """Heat or cool a greenhouse to hold it at the day's set temperature."""

    def __init__(self) -> None:
        self.observation_space = spaces.Box(-4.0, 4.0, (2,), np.float32)
        self.action_space = spaces.Box(-1.0, 1.0, (1,), np.float32)
        self.inside = self.outside = self.setpoint = 20.0
        self.steps = 0

    def _obs(self) -> np.ndarray:
        return np.array(
            [(self.inside - self.setpoint) / 10.0, (self.outside - self.setpoint) / 10.0],
            dtype=np.float32,
        )

    def reset(self, *, seed: int | None = None, options: Info | None = None) -> Reset:
        super().reset(seed=seed)
        self.inside = self.np_random.uniform(12.0, 28.0)
        self.outside = self.np_random.uniform(10.0, 30.0)
        self.setpoint = self.np_random.uniform(18.0, 24.0)
        self.steps = 0
        return self._obs(), {}

    def step(self, action: np.ndarray) -> Step:
        power = clip(float(action[0]), -1.0, 1.0)
        change = power + 0.05 * (self.outside - self.inside) + self.np_random.normal(0.0, 0.05)
        self.inside = clip(self.inside + change, 0.0, 45.0)
        self.steps += 1
        reward = -abs(self.inside - self.setpoint) / 10.0
        return self._obs(), reward, False, self.steps >= 60, {}


class Courier(gym.Env):
    """Carry a parcel across a grid of streets to the customer's address."""

    def __init__(self) -> None:
        self.observation_space = spaces.Box(0.0, 1.0, (2,), np.float32)
        self.action_space = spaces.Discrete(4)
        self.position = (0, 0)
        self.address = (9, 9)
        self.steps = 0

    def _obs(self) -> np.ndarray:
        return np.array([self.position[0] / 9, self.position[1] / 9], dtype=np.float32)

    def _distance(self) -> int:
        return abs(self.position[0] - self.address[0]) + abs(self.position[1] - self.address[1])

    def reset(self, *, seed: int | None = None, options: Info | None = None) -> Reset:
        super().reset(seed=seed)
        start, address = self.np_random.choice(100, size=2, replace=False)
        self.position = divmod(int(start), 10)
        self.address = divmod(int(address), 10)
        self.steps = 0
        return self._obs(), {}

    def step(self, action: int) -> Step:
        before = self._distance()
        dx, dy = MOVES[int(action)]
        x, y = self.position
        self.position = (max(0, min(9, x + dx)), max(0, min(9, y + dy)))
        self.steps += 1
        after = self._distance()
        delivered = after == 0
        reward = 0.1 * (before - after) - 0.01 + (1.0 if delivered else 0.0)
        return self._obs(), reward, delivered, self.steps >= 30, {"is_success": delivered}


class Vault(gym.Env):
    """Fetch the key from one corner of a room, then open the vault in another."""

    def __init__(self) -> None:
        self.observation_space = spaces.Box(0.0, 1.0, (3,), np.float32)
        self.action_space = spaces.Discrete(4)
        self.x = self.y = 0
        self.has_key = False
        self.steps = 0

    def _obs(self) -> np.ndarray:
        return np.array([self.x / 4, self.y / 4, self.has_key], dtype=np.float32)

    def reset(self, *, seed: int | None = None, options: Info | None = None) -> Reset:
        super().reset(seed=seed)
        self.x = int(self.np_random.integers(2))
        self.y = int(self.np_random.integers(2))
        self.has_key = False
        return self._obs(), {}

    def step(self, action: int) -> Step:
        dx, dy = MOVES[int(action)]
        self.x = max(0, min(4, self.x + dx))
        self.y = max(0, min(4, self.y + dy))
        self.steps += 1
        reward = -0.01
        if not self.has_key and (self.x, self.y) == (4, 0):
            self.has_key = True
            reward += 0.5
        opened = self.has_key and (self.x, self.y) == (4, 4)
        if opened:
            reward += 1.0
        return self._obs(), reward, opened, self.steps >= 100, {}


class FruitBasket(gym.Env):
    """Move a basket left or right to catch a falling apple."""

    def __init__(self) -> None:
        self.observation_space = spaces.Box(-2.0, 2.0, (3,), np.float32)
        self.action_space = spaces.Discrete(3)
        self.basket = self.apple = 0.0
        self.height = 12

    def _obs(self) -> np.ndarray:
        return np.array([self.basket, self.apple - self.basket, self.height / 12], dtype=np.float32)

    def reset(self, *, seed: int | None = None, options: Info | None = None) -> Reset:
        super().reset(seed=seed)
        self.basket = self.np_random.uniform(-0.5, 0.5)
        self.apple = self.np_random.uniform(-1.0, 1.0)
        self.height = 12
        return self._obs(), {}

    def step(self, action: int) -> Step:
        self.basket = clip(self.basket + 0.15 * (int(action) - 1), -1.0, 1.0)
        self.height -= 1
        if self.height > 0:
            return self._obs(), 0.0, False, False, {}
        caught = abs(self.apple - self.basket) < 0.25
        return self._obs(), 1.0 if caught else -1.0, True, False, {"is_success": caught}


class Flywheel(gym.Env):
    """Drive a motor so that a flywheel spins at the requested speed."""

    MAX_RPM = 3000.0

    def __init__(self) -> None:
        self.observation_space = spaces.Box(-1.0, 1.0, (2,), np.float32)
        self.action_space = spaces.Box(-self.MAX_RPM, self.MAX_RPM, (1,), np.float32)
        self.rpm = self.target = 0.0
        self.steps = 0

    def _obs(self) -> np.ndarray:
        return np.array([self.rpm / self.MAX_RPM, self.target / self.MAX_RPM], dtype=np.float32)

    def reset(self, *, seed: int | None = None, options: Info | None = None) -> Reset:
        super().reset(seed=seed)
        self.rpm = 0.0
        direction = 1.0 if self.np_random.random() < 0.5 else -1.0
        self.target = direction * self.np_random.uniform(800.0, 2400.0)
        self.steps = 0
        return self._obs(), {}

    def step(self, action: np.ndarray) -> Step:
        command = clip(float(action[0]), -self.MAX_RPM, self.MAX_RPM)
        self.rpm += 0.25 * (command - self.rpm)
        self.steps += 1
        reward = -abs(self.rpm - self.target) / self.MAX_RPM
        return self._obs(), reward, False, self.steps >= 60, {}
