"""An environment that needs a server. A file in the folder that the variable AWAY names makes the call of that name fail."""

import os

import gymnasium
import numpy


def call(name):
    if os.path.exists(os.path.join(os.environ["AWAY"], name)):
        if name == "exit":
            os._exit(3)
        raise RuntimeError("the licence server does not answer")


call("import")


class Away(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(-1, 1, (2,))
    action_space = gymnasium.spaces.Discrete(2)

    def __init__(self):
        call("make")
        self.steps = 0

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        call("reset")
        self.steps = 0
        return numpy.zeros(2, "f"), {}

    def step(self, action):
        call("exit")
        call("step")
        self.steps += 1
        return numpy.zeros(2, "f"), float(action), self.steps == 10, False, {}
