"""Environments for interfaces.ts, one for each kind of observation. Their steps cost almost nothing, and an episode has 50."""

import gymnasium as gym
import numpy as np
from gymnasium import spaces

STEPS = 50


class Vector(gym.Env):
    """Pays for naming the largest of the first five values."""

    observation_space, action_space = spaces.Box(-1, 1, (13,)), spaces.Discrete(5)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps, self.values = 0, self.np_random.uniform(-1, 1, (STEPS + 1, 13)).astype(np.float32)
        return self.observe(), {}

    def step(self, action):
        reward = self.pay(action)
        self.steps += 1
        return self.observe(), reward, self.steps == STEPS, False, {}

    def observe(self):
        return self.values[self.steps]

    def pay(self, action):
        return float(action == self.values[self.steps, :5].argmax())


class Parts(Vector):
    observation_space = spaces.Dict(goal=spaces.Box(-1, 1, (3,)), load=spaces.Box(-1, 1, (10,)), mode=spaces.Discrete(7))
    action_space = spaces.Box(-1, 1, (3,))

    def observe(self):
        return {"goal": self.values[self.steps, :3], "load": self.values[self.steps, 3:], "mode": self.steps % 7}

    def pay(self, action):
        return -float(abs(action[0] - self.values[self.steps, 0]))


class Image(Vector):
    observation_space = spaces.Box(0, 255, (60, 80, 3), np.uint8)

    def observe(self):
        image = np.full((60, 80, 3), 30, np.uint8)
        image[12 * self.values[self.steps, :5].argmax() :][:12] = 220
        return image


class Robot(Vector):
    """A camera, which shows what pays, beside joints and a state that only the simulator knows."""

    def __init__(self, height, width):
        camera = spaces.Box(0, 255, (height, width, 3), np.uint8)
        self.observation_space = spaces.Dict(camera=camera, joints=spaces.Box(-1, 1, (8,)), state=spaces.Box(-1, 1, (5,)))
        self.images = np.full((5, height, width, 3), 30, np.uint8)
        for band, image in enumerate(self.images):
            image[band * height // 5 :][: height // 5] = 220

    def observe(self):
        values = self.values[self.steps]
        return {"camera": self.images[values[:5].argmax()].copy(), "joints": values[5:], "state": values[:5]}


#: Each kind's environment, and its keywords for `train`.
KINDS = {"vector": (Vector, {}), "Dict": (Parts, {}), "image": (Image, {}), "GRU": (Vector, {"memory": 48})}
