"""A user's module whose values test_copies.py changes."""

import dataclasses
import time

import gymnasium as gym
import numpy as np

FEE = 0.0
RULES = {"bonus": 0.0}
PRICES = np.ones(2)
STARTED = time.time()
CACHE = {}


@dataclasses.dataclass
class Till:
    rate: float = 1.0
    sales: int = 0

    def update(self):
        self.sales += 1


class Shop(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(2)
    tax = 0.0

    def __init__(self, given=None, rules=RULES):
        self.stock, self.rules, self.till, self.log, self.counts = given, rules, Till(), [], np.zeros(2)

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        if options:
            self.stock = options["stock"]
        return 0, {}

    def step(self, action):
        self.till.update()
        self.log.append(STARTED)
        counts = self.counts
        counts[action] += 1
        CACHE[action] = True
        return 0, (PRICES[action] - FEE - self.tax + self.rules["bonus"]) * action, True, False, {}
