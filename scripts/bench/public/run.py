"""
One run of the public suite on one core, judged with greedy actions in a plain Gymnasium loop. Its last line is JSON. Linux only.

    python run.py NAME grapevine|sb3|random|reference STEPS SEED [ppo|sac|dqn]
"""

from __future__ import annotations

import contextlib
import ctypes
import functools
import json
import os
import sys
import tempfile
import warnings
from collections.abc import Callable
from typing import Any

import gymnasium as gym
import numpy as np
from environments import SUITE, Env, make, make_judged, mask_of

#: Whole episodes are played until there are this many episodes, or this many steps.
EPISODES, MOST_STEPS = 1_000, 6_000
FIRST_SEED = 1_000_000
PR_SET_CHILD_SUBREAPER = 36


def cpu_seconds() -> float:
    """Of this process and all below it, once those have exited."""
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    return round(sum(os.times()[:4]), 1)


def play(env: Env, act: Callable[[Any], Any]) -> dict[str, float]:
    returns: list[float] = []
    steps = 0
    while len(returns) < EPISODES and steps < MOST_STEPS:
        (observation, _), total, terminated, truncated = env.reset(seed=FIRST_SEED + len(returns)), 0.0, False, False
        while not (terminated or truncated):
            action = act(observation)
            observation, reward, terminated, truncated, _ = env.step(int(action) if env.action_space.shape == () else action)
            total, steps = total + float(np.sum(reward)), steps + 1
        returns.append(total)
    return {"greedy": float(f"{np.mean(returns):.5g}"), "error": float(f"{np.std(returns) / len(returns) ** 0.5:.2g}")}


def measure(env: Env, name: str, side: str, steps: int, seed: int, algo: str) -> dict[str, Any]:
    if side == "reference":
        reference = SUITE[name][1]
        return play(env, reference) if callable(reference) else {"greedy": reference}
    if side == "random":
        env.action_space.seed(seed)
        return play(env, lambda seen: env.action_space.sample(None if mask_of(seen) is None else mask_of(seen).astype(np.int8)))
    if side == "sb3":
        import rival

        act = rival.train(name, steps, seed, algo)
        return {"cpuSeconds": cpu_seconds(), **play(env, act)}
    import grapevine

    with tempfile.TemporaryDirectory() as folder:
        maker = functools.partial(make, name)
        policy = grapevine.train(maker, steps, algo=algo, seed=seed, cores=1, data_dir=folder, eval_every=0, verbose=False)
    return {"cpuSeconds": cpu_seconds(), **play(env, lambda seen: policy.predict(seen, deterministic=True)[0])}


def suits(env: Env, algo: str) -> bool:
    """Whether both libraries can train `algo` on `env`. Stable-Baselines3's DQN has no action masks, and our SAC no integer actions."""
    if algo == "dqn":
        return isinstance(env.action_space, gym.spaces.Discrete) and mask_of(env.reset()[0]) is None
    return algo == "ppo" or (isinstance(env.action_space, gym.spaces.Box) and env.action_space.dtype.kind == "f")


def main(name: str, side: str, steps: str, seed: str, algo: str = "ppo") -> dict[str, Any]:
    # A worker that outlives its parent becomes a child of this process, so that its CPU time counts.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    warnings.simplefilter("ignore")
    try:
        env = make_judged(name)
    except (ImportError, gym.error.Error) as error:
        return {"missing": f"it cannot be made: {error}"}
    if not suits(env, algo):
        return {"missing": f"its actions do not suit {algo}"}
    return measure(env, name, side, int(steps), int(seed), algo)


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])))
