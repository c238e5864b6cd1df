"""Custom environments for the studies of one peer's speed. Each imports its library itself, so that a task needs only its own."""

import os
import sys
import time
from typing import Any

import gymnasium
import numpy as np

Env = gymnasium.Env[Any, Any]
Step = tuple[Any, Any, bool, bool, dict[str, Any]]

WAIT_SECONDS = 0.01
WAITING_EPISODE_STEPS = 100


def cheetah() -> Env:
    return gymnasium.make("HalfCheetah-v5")


def hopper() -> Env:
    return gymnasium.make("Hopper-v5")


def ant() -> Env:
    return gymnasium.make("Ant-v5")


def reacher() -> Env:
    return gymnasium.make("Reacher-v5")


def dm_cheetah() -> Env:
    from dm_control import suite
    from shimmy import DmControlCompatibilityV0

    return DmControlCompatibilityV0(suite.load("cheetah", "run"))


def asterix() -> Env:
    # MinAtar would spend seconds of each process on importing these, which only its rendering needs.
    sys.modules.update(dict.fromkeys(["matplotlib", "seaborn"]))
    from minatar.gym import BaseEnv

    return BaseEnv("asterix")


def log(*numbers: float) -> None:
    """Appends the time and `numbers` to the file that measures/pinned.ts reads, in one write, since all workers share the file."""
    file = os.open(os.environ["BENCH_LOG"], os.O_WRONLY | os.O_APPEND)
    os.write(file, f"{time.monotonic()} {' '.join(map(str, numbers))}\n".encode())
    os.close(file)


class Logged(gymnasium.Wrapper[Any, Any, Any, Any]):
    """The environment of the function `name` of this module, which logs the length and return of each episode."""

    def __init__(self, name: str) -> None:
        super().__init__(globals()[name]())

    def reset(self, **kwargs: Any) -> tuple[Any, dict[str, Any]]:
        self.length, self.total = 0, 0.0
        return self.env.reset(**kwargs)

    def step(self, action: Any) -> Step:
        _, reward, terminated, truncated, _ = result = self.env.step(action)
        self.length += 1
        self.total += float(reward)
        if terminated or truncated:
            log(self.length, self.total)
        return result


class Waiting(Env):
    """Pays for naming the sign of the first observation. Each step sleeps, and logs its duration, process and instance."""

    observation_space = gymnasium.spaces.Box(-1, 1, (4,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.age = 0
        self.observations = self.np_random.uniform(-1, 1, (WAITING_EPISODE_STEPS + 1, 4)).astype(np.float32)
        return self.observations[0], {}

    def step(self, action: Any) -> Step:
        start = time.monotonic()
        time.sleep(WAIT_SECONDS)
        reward = float(action == (self.observations[self.age, 0] > 0))
        self.age += 1
        log(time.monotonic() - start, os.getpid(), id(self))
        return self.observations[self.age], reward, False, self.age == WAITING_EPISODE_STEPS, {}
