"""An environment with every kind of space, for test_demonstrations.py."""

import gymnasium as gym
import numpy as np
from gymnasium import spaces


class Mixed(gym.Env):
    def __init__(self):
        image, wheels = spaces.Box(0, 255, (2, 8, 9), np.uint8), spaces.MultiDiscrete([2, 3])
        pair = spaces.Tuple([spaces.Discrete(3, start=-1), spaces.Box(-1, 1, (2, 3), np.float64)])
        self.observation_space = spaces.Dict(action_mask=spaces.MultiBinary(5), image=image, pair=pair, wheels=wheels)
        self.action_space = spaces.Tuple([spaces.Box(0, 4, (1,)), spaces.Discrete(3, start=5), spaces.MultiBinary(1)])
        self.seen = []

    def look(self):
        self.seen.append({**self.observation_space.sample(), "action_mask": np.int8([0, 1, 1, 1, 1])})
        return self.seen[-1]

    def reset(self, seed=None, options=None):
        self.observation_space.seed(len(self.seen))
        self.steps = 0
        return self.look(), {}

    def step(self, action):
        self.steps += 1
        return self.look(), float(action[0][0]), self.steps == 2, False, {}
