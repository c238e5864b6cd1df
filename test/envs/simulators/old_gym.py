"""An environment of the old package gym."""

import gym
import numpy as np


class Old(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def reset(self):
        return np.zeros(1, np.float32)

    def step(self, a):
        return np.zeros(1, np.float32), 1.0, True, {}
