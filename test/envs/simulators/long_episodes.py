"""Episodes end by themselves after 2300 steps."""

import gymnasium as gym
import numpy as np


class Sim(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        return np.zeros(1, np.float32), {}

    def step(self, a):
        self.t += 1
        return np.float32([self.t / 2300]), float(a), self.t >= 2300, False, {}
