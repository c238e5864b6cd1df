"""Observations of about 5000 with bounds of 0 and 1."""

import gymnasium as gym
import numpy as np


class Price(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def draw(self):
        self.side = int(self.np_random.integers(2))
        return np.float32([5000 + 10 * self.side])

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        return self.draw(), {}

    def step(self, a):
        self.t += 1
        reward = float(a == self.side)
        return self.draw(), reward, self.t >= 10, False, {}
