import time

import gymnasium as gym
import numpy as np
import tariff


class Courier(gym.Env):
    """Carry a parcel to one of the stops in stops.csv. A step takes 2 ms."""

    observation_space = gym.spaces.Box(-1, 1, (4,), np.float32)
    action_space = gym.spaces.Discrete(4)

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.at, self.age = np.zeros(2), 0
        self.goal = tariff.STOPS[self.np_random.integers(len(tariff.STOPS))]
        return self.look(), {}

    def step(self, action):
        time.sleep(0.002)
        self.at = np.clip(self.at + [(1, 0), (-1, 0), (0, 1), (0, -1)][action], -5, 5)
        self.age += 1
        there = bool((self.at == self.goal).all())
        reward = 1.0 if there else -tariff.fuel(self.at, self.goal)
        return self.look(), reward, there, self.age >= 40, {"is_success": there, "fuel": self.age}

    def look(self):
        return np.concatenate([self.at, self.goal]).astype(np.float32) / 5
