import gymnasium as gym
import numpy as np


class Farm(gym.Env):
    """A season of 200 days. Water costs at once, and the crop is paid for at the end."""

    observation_space = gym.spaces.Box(0, 1, (3,))
    action_space = gym.spaces.Box(-1, 1, (1,))

    def seen(self):
        return np.array([self.wet, min(1, self.crop), self.day / 200], np.float32)

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.day, self.wet, self.crop = 0, 0.5, 0.0
        return self.seen(), {}

    def step(self, action):
        water = 0.1 * (float(np.clip(action[0], -1, 1)) + 1)
        self.wet = min(1, 0.9 * self.wet + water + 0.2 * (self.np_random.random() < 0.05))
        self.crop += min(1, self.wet / 0.5) / 200
        self.day += 1
        return self.seen(), -5 * water + 100 * self.crop * (self.day == 200), self.day == 200, False, {}
