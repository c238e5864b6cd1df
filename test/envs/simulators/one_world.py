"""A puck whose position lies in the module, as a C library with one world for each process keeps it.

A step that begins in another instance's world pays -1, and any other pays 0. `kind` adds a trait:
"noisy" has unseeded noise in its observations, "hangs" never returns from such a step, and "exits" ends its process there.
"stuck" is never created.
The kinds "cache", "global" and "early", which draws before it seeds, keep the position in the instance, and only
look as if they shared it.
"""

import os
import time
from pathlib import Path

import gymnasium as gym
import numpy as np

WORLD: dict[str, float] = {}
CACHE: dict[str, float] = {}

if "IMPORTS_LOG" in os.environ:
    with Path(os.environ["IMPORTS_LOG"]).open("a") as log:
        log.write(f"{os.getpid()}\n")


class Puck(gym.Env):
    observation_space = gym.spaces.Box(-9, 9, (1,))
    action_space = gym.spaces.Discrete(2)

    def __init__(self, kind="plain"):
        if kind == "stuck":
            time.sleep(1_000)
        self.kind = kind
        self.world = {} if kind in ("cache", "global", "early") else WORLD
        self.stride = CACHE.setdefault("stride", 0.1)

    def reset(self, *, seed=None, options=None):
        if self.kind == "early":
            self.stride = self.np_random.uniform(0, 0.1)
        super().reset(seed=seed)
        self.steps = 0
        self.left = self.world["x"] = (np.random if self.kind == "global" else self.np_random).uniform(-1, 1)
        return self.seen(), {}

    def step(self, action):
        is_foreign = self.world["x"] != self.left
        if is_foreign and self.kind == "hangs":
            time.sleep(1_000)
        if is_foreign and self.kind == "exits":
            os._exit(3)
        self.steps += 1
        self.left = self.world["x"] = self.world["x"] + self.stride * (2 * action - 1)
        return self.seen(), -float(is_foreign), False, self.steps == 10, {}

    def seen(self):
        return np.float32([self.left + (os.urandom(1)[0] / 1_000 if self.kind == "noisy" else 0)])
