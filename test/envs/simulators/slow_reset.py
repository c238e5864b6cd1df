"""Each reset takes `seconds`."""

import time

import gymnasium as gym
import numpy as np


class Slow(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def __init__(self, seconds=4):
        self.seconds = seconds

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        time.sleep(self.seconds)
        return np.zeros(1, np.float32), {}

    def step(self, a):
        self.t += 1
        return np.float32([self.t / 2]), float(a), self.t >= 2, False, {}
