"""Times a run, and judges its policy in a plain Gymnasium loop, in the same way for both libraries. Linux only."""

from __future__ import annotations

import contextlib
import ctypes
import os
from collections.abc import Callable
from typing import Any

import gymnasium as gym
import numpy as np

MOST_EPISODES = 1_000
FIRST_SEED = 1_000_000
PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans() -> None:
    """Makes a worker that outlives its parent a child of this process, so that its CPU time counts."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def cpu_seconds() -> float:
    """Of this process and all below it, once those have exited."""
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    return round(sum(os.times()[:4]), 1)


def play(env: gym.Env[Any, Any], most_steps: int, act: Callable[[Any], Any], begin: Callable[[], None] = lambda: None) -> dict[str, float]:
    """Plays whole episodes until there are `most_steps` steps, and calls `begin` before each."""
    returns: list[float] = []
    steps = 0
    while len(returns) < MOST_EPISODES and steps < most_steps:
        (observation, _), total, terminated, truncated = env.reset(seed=FIRST_SEED + len(returns)), 0.0, False, False
        begin()
        while not (terminated or truncated):
            action = act(observation)
            observation, reward, terminated, truncated, _ = env.step(int(action) if env.action_space.shape == () else action)
            total, steps = total + float(np.sum(reward)), steps + 1
        returns.append(total)
    return {"greedy": float(f"{np.mean(returns):.5g}"), "error": float(f"{np.std(returns) / len(returns) ** 0.5:.2g}")}
