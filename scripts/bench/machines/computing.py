"""An environment each step of which keeps a core busy for 2 ms of CPU time."""

import time

import gymnasium
import numpy as np

STEP_S = 0.002
EPISODE_STEPS = 100


class Computing(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(-1, 1, (4,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.age = 0
        return np.zeros(4, np.float32), {}

    def step(self, action):
        end = time.thread_time() + STEP_S
        while time.thread_time() < end:
            pass
        self.age += 1
        return np.zeros(4, np.float32), float(action), False, self.age >= EPISODE_STEPS, {}
