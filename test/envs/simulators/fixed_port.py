"""Each instance listens on `port`."""

import socket

import gymnasium as gym
import numpy as np


class Sim(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def __init__(self, port):
        self.link = socket.socket()
        self.link.bind(("127.0.0.1", port))
        self.link.listen()

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        return np.zeros(1, np.float32), {}

    def step(self, a):
        self.t += 1
        return np.zeros(1, np.float32), float(a), self.t >= 10, False, {}

    def close(self):
        self.link.close()
