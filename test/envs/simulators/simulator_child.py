"""Starts a simulator for each instance and notes its life in `log`. The simulator leaves the process group, as CARLA's does."""

import atexit
import subprocess
import time

import gymnasium as gym
import numpy as np


def note(log, what):
    with open(log, "a") as f:
        print(what, file=f)


class Game(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def __init__(self, log="life.log", close_seconds=0, step_seconds=0):
        self.log, self.close_seconds, self.step_seconds = log, close_seconds, step_seconds
        self.game = subprocess.Popen(["sleep", "100"], start_new_session=True)
        note(self.log, f"made {self.game.pid}")
        atexit.register(self.close)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        return np.zeros(1, np.float32), {}

    def step(self, a):
        self.t += 1
        time.sleep(self.step_seconds)
        return np.zeros(1, np.float32), float(a), self.t >= 10, False, {}

    def close(self):
        time.sleep(self.close_seconds)
        self.game.kill()
        self.game.wait()
        note(self.log, f"closed {self.game.pid}")
