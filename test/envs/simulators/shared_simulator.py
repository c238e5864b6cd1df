"""All instances of a process move in one world."""

import gymnasium as gym
import numpy as np

SIM = {"x": 0, "t": 0}  # one world per process, as with pybullet's default client or libsumo


class Walk(gym.Env):
    observation_space = gym.spaces.Box(-1000, 1000, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        SIM.update(x=0, t=0)
        return np.zeros(1, np.float32), {}

    def step(self, a):
        SIM["x"] += 2 * int(a) - 1
        SIM["t"] += 1
        return np.float32([SIM["x"]]), float(a), SIM["t"] >= 20, False, {}
