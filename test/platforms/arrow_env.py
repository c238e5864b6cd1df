"""An environment that prints a character which Windows' code page 1252 lacks. It pays for naming the sign."""

import gymnasium as gym


class Arrow(gym.Env):
    observation_space = gym.spaces.Discrete(2)
    action_space = gym.spaces.Discrete(2)

    def __init__(self):
        print("sign → action")

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.sign = int(self.np_random.integers(2))
        return self.sign, {}

    def step(self, action):
        return self.sign, float(action == self.sign), True, False, {}
