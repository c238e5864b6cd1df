import gymnasium as gym
import numpy as np

LEAD = 12


class Stock(gym.Env):
    """Orders are paid at once and arrive twelve days later. Unmet demand is lost."""

    observation_space = gym.spaces.Box(0, 1000, (LEAD + 1,))
    action_space = gym.spaces.Discrete(11)

    def seen(self):
        return np.array([self.stock, *self.ordered], np.float32)

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.day, self.stock, self.ordered = 0, 20, [5] * LEAD
        return self.seen(), {}

    def step(self, action):
        self.stock = min(1000, self.stock + self.ordered.pop(0))
        self.ordered.append(int(action))
        sold = min(self.stock, self.np_random.poisson(5))
        self.stock -= sold
        self.day += 1
        return self.seen(), 10.0 * sold - 8.0 * int(action) - 0.05 * self.stock, False, self.day == 365, {}
