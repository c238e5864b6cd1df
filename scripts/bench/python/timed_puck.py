"""A puck that only looks as if it shared state: it reads a cache and the global generator. It notes when training first steps it."""

import os
import time
from pathlib import Path

import gymnasium as gym
import numpy as np

time.sleep(float(os.environ["IMPORT_SECONDS"]))
CACHE: dict[str, float] = {}


class Puck(gym.Env):
    observation_space = gym.spaces.Box(-9, 9, (1,))
    action_space = gym.spaces.Discrete(2)

    def __init__(self, role="check"):
        self.stride = CACHE.setdefault("stride", 0.1)
        self.has_noted = role != "train"

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps, self.x = 0, np.random.uniform(-1, 1)
        return np.float32([self.x]), {}

    def step(self, action):
        if not self.has_noted:
            self.has_noted = True
            with Path(os.environ["FIRST_STEPS"]).open("a") as notes:
                notes.write(f"{time.time()}\n")
        self.steps, self.x = self.steps + 1, self.x + self.stride * (2 * action - 1)
        return np.float32([self.x]), -abs(self.x), False, self.steps == 20, {}
