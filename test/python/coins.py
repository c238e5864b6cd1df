"""Environments for the tests of `grapevine.train`."""

import gymnasium as gym
import numpy as np


class Coin(gym.Env):
    """Name the side that is shown, ten times. It raises in step number `breaks` of an instance; with 0, when it is created."""

    observation_space = gym.spaces.Dict(side=gym.spaces.Discrete(2), noise=gym.spaces.Box(0, 1, (2,)))
    action_space = gym.spaces.Discrete(2, start=5)

    def __init__(self, prizes=(1.0, 0.0), breaks=None):
        assert type(prizes) is tuple and type(prizes[0]) is float
        self.prizes, self.breaks, self.steps = prizes, breaks, 0
        self.wear()

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.age = 0
        return self.toss(), {}

    def step(self, action):
        self.steps += 1
        self.age += 1
        self.wear()
        is_right = action - 5 == self.side
        return self.toss(), self.prizes[0 if is_right else 1], self.age == 10, False, {"is_success": is_right, "age": self.age}

    def toss(self):
        self.side = int(self.np_random.integers(2))
        return {"side": self.side, "noise": self.np_random.random(2, np.float32)}

    def wear(self):
        if self.steps == self.breaks:
            raise OSError("the coin is worn")
