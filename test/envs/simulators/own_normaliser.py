"""Normalises its observations with statistics of its own."""

import gymnasium as gym
import numpy as np


class Tank(gym.Env):
    observation_space = gym.spaces.Box(-np.inf, np.inf, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        self.level = self.np_random.uniform(0, 100)
        return np.float32([self.level]), {}

    def step(self, a):
        self.t += 1
        return np.float32([self.level]), float(a == (self.level > 50)), self.t >= 10, False, {}


def make():
    return gym.wrappers.NormalizeObservation(Tank())
