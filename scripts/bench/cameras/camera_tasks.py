"""Tasks with cameras: three public ones, and small ones that each ask one question."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

import gymnasium as gym
import numpy as np
from gymnasium.spaces import Box, Dict, Discrete

Env = gym.Env[Any, Any]


def doom() -> Env:
    """ViZDoom's basic scenario, with the frame skip and the image size of its own example for Stable-Baselines3."""
    import vizdoom
    import vizdoom.gymnasium_wrapper

    env = gym.make("VizdoomBasic-v1", frame_skip=4, screen_resolution=vizdoom.ScreenResolution.RES_160X120)
    return gym.wrappers.TransformObservation(env, lambda seen: seen["screen"][::2, ::2], Box(0, 255, (60, 80, 3), np.uint8))


def highway() -> Env:
    """highway-env's fast variant, with the greyscale stack of its documentation."""
    camera = {"observation_shape": (128, 64), "stack_size": 4, "weights": [0.2989, 0.5870, 0.1140], "scaling": 1.75}
    return gym.make("highway_env:highway-fast-v0", config={"observation": {"type": "GrayscaleObservation", **camera}})


def racing() -> Env:
    """CarRacing in 64 x 64 greyscale, as RL Zoo's entry has it."""
    return gym.wrappers.GrayscaleObservation(gym.wrappers.ResizeObservation(gym.make("CarRacing-v3"), (64, 64)), keep_dim=True)


class Small(Env):
    """A task of `length` steps, which a subclass defines by `begin`, `act` and `look`."""

    length = 10

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.steps = 0
        self.begin()
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.steps += 1
        reward = float(self.act(action))
        return self.look(), reward, self.steps == self.length, False, {}


class Catch(Small):
    """A red ball falls at a slant past a textured wall. A paddle gets 1 for catching it."""

    observation_space, action_space, length = Box(0, 255, (48, 48, 3), np.uint8), Discrete(3), 10
    wall = np.random.default_rng(0).integers(90, 170, (48, 48, 3), np.uint8)

    def begin(self) -> None:
        self.ball, self.drift, self.paddle = self.np_random.uniform(10, 34), self.np_random.uniform(-1, 1), 18

    def act(self, action: Any) -> float:
        self.ball, self.paddle = self.ball + self.drift, min(max(self.paddle + 4 * (int(action) - 1), 0), 36)
        return self.steps == self.length and abs(self.ball + 2 - self.paddle - 6) <= 6

    def look(self) -> Any:
        image, row, column = self.wall.copy(), 4 * self.steps, int(self.ball)
        image[row : row + 4, column : column + 4], image[45:, self.paddle : self.paddle + 12] = (230, 30, 30), 20
        return image


class Reach(Small):
    """A gripper whose joints are read moves to a box that only a depth camera shows."""

    observation_space = Dict(depth=Box(0, 255, (40, 40, 1), np.uint8), joints=Box(-1, 1, (2,), np.float32))
    action_space, length = Box(-1, 1, (2,), np.float32), 15

    def begin(self) -> None:
        self.box, self.gripper = self.np_random.uniform(-1, 1, (2, 2))

    def act(self, action: Any) -> float:
        self.gripper = np.clip(self.gripper + 0.25 * np.clip(action, -1, 1), -1, 1)
        return -np.linalg.norm(self.gripper - self.box)

    def look(self) -> Any:
        depth = np.linspace(220, 180, 40)[:, None, None] + self.np_random.normal(0, 2, (40, 40, 1))
        row, column = ((self.box + 1) * 17).astype(int)
        depth[row : row + 6, column : column + 6] -= 60
        return {"depth": depth.astype(np.uint8), "joints": self.gripper.astype(np.float32)}


class Thirds(Small):
    """Name the third of a white image in which a drifting black square lies."""

    observation_space, action_space = Box(0, 255, (84, 84, 1), np.uint8), Discrete(3)

    def begin(self) -> None:
        self.place = self.np_random.random(2)

    def act(self, action: Any) -> float:
        right = action == min(2, int(self.place[1] * 3))
        self.place = np.clip(self.place + self.np_random.normal(0, 0.08, 2), 0, 1)
        return right

    def look(self) -> Any:
        image, (row, column) = np.full((84, 84, 1), 255, np.uint8), (self.place * 74).astype(int)
        image[row : row + 10, column : column + 10] = 0
        return image


def holed(depth: Any, hole: float, random: np.random.Generator) -> Any:
    return np.where(random.random(depth.shape) < 0.03, hole, depth)


#: The upper bound of each encoding's space, and its image as a function of a brightness [36, 36, 1] from 0 to 1 and a generator.
ENCODINGS: dict[str, tuple[float, Callable[[Any, np.random.Generator], Any]]] = {
    "bytes": (255, lambda light, _: np.uint8(255 * light)),
    "inverted": (255, lambda light, _: np.uint8(255 - 255 * light)),
    "floats": (1, lambda light, _: np.float32(light[..., 0])),
    "dark": (255, lambda light, _: np.float32(light)),
    "millimetres": (65_535, lambda light, random: np.uint16(holed(4_000 - 1_500 * light, 0, random))),
    "metres": (np.inf, lambda light, random: np.float32(holed(4 - 1.5 * light, np.inf, random))),
    "alpha": (255, lambda light, _: np.uint8(255 * np.concatenate([light, light, light, np.ones_like(light)], axis=-1))),
    "first": (255, lambda light, _: np.uint8(255 * light).repeat(3, axis=-1).transpose(2, 0, 1)),
}


class Belt(Small):
    """A square rides a belt to the left or to the right. Name the direction, which no single frame shows."""

    action_space = Discrete(2)

    def __init__(self, encoding: str) -> None:
        high, self.encode = ENCODINGS[encoding]
        image = self.encode(np.zeros((36, 36, 1)), np.random.default_rng(0))
        self.observation_space = Box(0, high, image.shape, image.dtype)

    def begin(self) -> None:
        self.row, self.column, self.direction = self.np_random.integers([28, 36, 2])

    def act(self, action: Any) -> float:
        self.column += 4 * self.direction - 2
        return action == self.direction

    def look(self) -> Any:
        light = 0.1 * self.np_random.random((36, 36, 1))
        light[self.row : self.row + 8, (self.column + np.arange(8)) % 36] = 1
        return self.encode(light, self.np_random)


class Cart(Small):
    """Drive under a ball. The sensor `useful` shows the cart and the ball. With `both`, the other sensor shows an unrelated scene."""

    action_space, length = Box(-1, 1, (1,), np.float32), 20

    def __init__(self, useful: str, both: bool) -> None:
        spaces = {"camera": Box(0, 255, (36, 36, 1), np.uint8), "readings": Box(-np.inf, np.inf, (2,), np.float32)}
        self.useful, self.observation_space = useful, Dict(spaces if both else {useful: spaces[useful]})

    def begin(self) -> None:
        self.scene, self.other = self.np_random.uniform(-1, 1, (2, 2))

    def act(self, action: Any) -> float:
        self.scene[0] = np.clip(self.scene[0] + 0.2 * np.clip(action[0], -1, 1), -1, 1)
        self.other = np.clip(self.other + self.np_random.normal(0, 0.1, 2), -1, 1)
        return -abs(self.scene[0] - self.scene[1])

    def look(self) -> Any:
        return {name: self.sense(name, self.scene if name == self.useful else self.other) for name in self.observation_space}

    def sense(self, name: str, scene: Any) -> Any:
        if name == "readings":
            return np.float32(scene)
        image = self.np_random.integers(0, 25, (36, 36, 1), np.uint8)
        for row, column in zip((24, 6), ((scene + 1) * 15).astype(int)):
            image[row : row + 6, column : column + 6] = 255
        return image


@dataclass(frozen=True)
class Task:
    make: Callable[[], Env]
    #: Multiples of 2,048, which is a rollout of Stable-Baselines3's PPO.
    steps: int
    #: The frames that Stable-Baselines3 is given, which are 4 where motion matters. Grapevine decides that itself.
    frames: int = 1
    algo: str = "ppo"
    #: Whole episodes are judged until there are this many steps.
    judged_steps: int = 1_000


TASKS = {
    "Doom": Task(doom, 10_240),
    "Highway": Task(highway, 2_048, judged_steps=300),
    "Racing": Task(racing, 6_144, frames=2, judged_steps=2_000),
    "Catch": Task(Catch, 10_240, frames=4),
    "Reach": Task(Reach, 10_240),
    "Thirds": Task(Thirds, 4_096, algo="dqn"),
    **{name: Task(partial(Belt, name), 4_096, frames=4, judged_steps=500) for name in ENCODINGS},
    "stacked": Task(lambda: gym.wrappers.FrameStackObservation(Belt("first"), 4), 4_096, judged_steps=500),
    "readings": Task(partial(Cart, "readings", False), 6_144),
    "readings+camera": Task(partial(Cart, "readings", True), 6_144),
    "camera": Task(partial(Cart, "camera", False), 6_144),
    "camera+readings": Task(partial(Cart, "camera", True), 6_144),
}
