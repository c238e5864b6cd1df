"""Draws from the global generators."""

import random

import gymnasium as gym
import numpy as np


class Coin(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        return np.random.rand(1).astype(np.float32), {}

    def step(self, a):
        self.t += 1
        return np.random.rand(1).astype(np.float32), random.random() * a, self.t >= 10, False, {}
