"""One environment singly and in every kind of vector. As a file for --env, it is a vector environment."""

import functools

import gymnasium as gym
import numpy as np
from gymnasium import spaces

vector = True


class Tour(gym.Env):
    """Terminates at random, and is truncated after 6 steps. The instance with seed 1 has the `fault` in its second step."""

    metadata = {"render_modes": ["rgb_array"]}  # noqa: RUF012
    action_space = spaces.Discrete(3)

    def __init__(self, masks=None, fault=None, nested=False, ending=0.2):
        self.masks, self.fault, self.nested, self.ending, self.bonus = masks, fault, nested, ending, 0
        parts = {"at": spaces.Box(0, 9, (2,)), "step": spaces.Discrete(7, start=1), "image": spaces.Box(0, 255, (3, 8, 9), np.uint8)}
        if masks == "observation":
            parts["action_mask"] = spaces.MultiBinary(3)
        self.observation_space = spaces.Dict(parts) if nested else parts["at"]
        if masks == "method":
            self.action_masks = lambda: self.allowed

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps, self.is_faulty = 0, seed == 1
        return self.seen({})

    def step(self, action):
        self.steps += 1
        fault = self.fault if self.is_faulty and self.steps == 2 else None
        if fault == "raises" or (self.masks and not self.allowed[action]):
            raise ValueError("no way")
        observation, info = self.seen({"steps": self.steps, "bonus": self.bonus})
        if fault == "observation":
            observation[1] = np.inf
        ends = 2 < self.steps < 6 and self.np_random.random() < self.ending
        return observation, np.nan if fault == "reward" else float(action), ends, self.steps == 6, info

    def raise_bonus(self, to):
        self.bonus = to

    def seen(self, info):
        self.allowed = (np.arange(3) != self.np_random.integers(3)).astype(np.int8)
        seen = np.array([self.steps + 1, self.np_random.random()], np.float32)
        if self.nested:
            seen = {"at": seen, "step": self.steps + 1, "image": self.np_random.integers(256, size=(3, 8, 9), dtype=np.uint8)}
        if self.masks in ("info", "observation"):
            (info if self.masks == "info" else seen)["action_mask"] = self.allowed
        return seen, info

    def render(self):
        return np.full((2, 2, 3), self.np_random_seed, np.uint8) if self.render_mode else None


def make(n, kind="NextStep", **arguments):
    """`kind`: "sb3", or an autoreset mode, perhaps after "async" or "wrapped". Rows of a wrapped vector are not reset singly."""
    makers = [functools.partial(Tour, **arguments)] * n
    if kind == "sb3":
        from stable_baselines3.common.vec_env import DummyVecEnv, VecMonitor

        return VecMonitor(DummyVecEnv(makers))
    env = (gym.vector.AsyncVectorEnv if "async" in kind else gym.vector.SyncVectorEnv)(makers, autoreset_mode=kind.split()[-1])
    return gym.vector.VectorWrapper(env) if "wrapped" in kind else env
