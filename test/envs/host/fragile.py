"""The environment of fragile.ts."""

import os
import time
from pathlib import Path

import gymnasium
import numpy

THROW, NAN, EXIT, HANG, THROW_IN_RESET = range(1, 6)


class Fragile(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(0, 1_000_000, (2,))
    action_space = gymnasium.spaces.Discrete(6)

    def __init__(self, folder, closeMs=0):
        self.folder, self.close_ms = Path(folder), closeMs
        self.call()
        self.note("made")
        self.at, self.tag, self.is_spoiled = 0, 0, False

    def call(self):
        if (self.folder / "away").exists():
            raise RuntimeError("no licence")

    def note(self, word):
        with (self.folder / "log").open("a") as log:
            print(word, file=log)

    def reset(self, *, seed=None, options=None):
        self.call()
        if self.is_spoiled:
            raise RuntimeError("no start")
        self.at, self.tag = 0, (self.tag if seed is None else seed) % 1_000_000
        return numpy.array([self.at, self.tag], "f"), {}

    def step(self, action):
        self.call()
        if action == THROW:
            raise RuntimeError("the door is stuck")
        if action == EXIT:
            os._exit(3)
        if action == HANG:
            time.sleep(3600)
        self.is_spoiled = action == THROW_IN_RESET
        self.at += 1
        return numpy.array([self.at, numpy.nan if action == NAN else self.tag], "f"), 1.0, self.at == 4 or self.is_spoiled, False, {}

    def close(self):
        time.sleep(self.close_ms / 1000)
        self.note("closed")
