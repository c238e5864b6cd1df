"""An environment for tests of workers. It draws from the global generators at import, creation and in each step.

`step_s`: how long a step sleeps. `gate`: while that file exists, a step with action 1 waits. `lock`: a file that only one process can hold.
"""

import fcntl
import functools
import os
import random
import time

import gymnasium
import numpy as np

OF_IMPORT = random.random()


@functools.cache
def hold(path: str) -> int:
    descriptor = os.open(path, os.O_CREAT | os.O_RDWR)
    fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return descriptor


class Drawing(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(-1, 1, (3,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)

    def __init__(self, step_s=0.0, gate="", lock=""):
        self.step_s, self.gate, self.of_creation = step_s, gate, random.random()
        if lock:
            hold(lock)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return self.look(), {}

    def step(self, action):
        time.sleep(self.step_s)
        while action == 1 and os.path.exists(self.gate):
            time.sleep(0.01)
        return self.look(), action * random.random(), np.random.rand() < 0.1, False, {}

    def look(self):
        return np.float32([OF_IMPORT, self.of_creation, np.random.rand()])
