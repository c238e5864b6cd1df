"""
One run of the public suite on one core, judged with greedy actions in a plain Gymnasium loop. Its last line is JSON. Linux only.

    python run.py NAME grapevine|sb3|random|reference STEPS SEED [ppo|sac|dqn]
"""

from __future__ import annotations

import functools
import json
import sys
import tempfile
import warnings
from typing import Any

import gymnasium as gym
import numpy as np
from environments import SUITE, Env, make, make_judged, mask_of
from judging import adopt_orphans, cpu_seconds, play

#: Whole episodes are played until there are this many steps.
MOST_STEPS = 6_000


def measure(env: Env, name: str, side: str, steps: int, seed: int, algo: str) -> dict[str, Any]:
    if side == "reference":
        reference = SUITE[name][1]
        return play(env, MOST_STEPS, reference) if callable(reference) else {"greedy": reference}
    if side == "random":
        env.action_space.seed(seed)
        return play(env, MOST_STEPS, lambda seen: env.action_space.sample(None if mask_of(seen) is None else mask_of(seen).astype(np.int8)))
    if side == "sb3":
        import rival

        act = rival.train(name, steps, seed, algo)
        return {"cpuSeconds": cpu_seconds(), **play(env, MOST_STEPS, act)}
    import grapevine

    with tempfile.TemporaryDirectory() as folder:
        maker = functools.partial(make, name)
        policy = grapevine.train(maker, steps, algo=algo, seed=seed, cores=1, data_dir=folder, eval_every=0, verbose=False)
    return {"cpuSeconds": cpu_seconds(), **play(env, MOST_STEPS, lambda seen: policy.predict(seen, deterministic=True)[0])}


def suits(env: Env, algo: str) -> bool:
    """Whether both libraries can train `algo` on `env`. Stable-Baselines3's DQN has no action masks, and our SAC no integer actions."""
    if algo == "dqn":
        return isinstance(env.action_space, gym.spaces.Discrete) and mask_of(env.reset()[0]) is None
    return algo == "ppo" or (isinstance(env.action_space, gym.spaces.Box) and env.action_space.dtype.kind == "f")


def main(name: str, side: str, steps: str, seed: str, algo: str = "ppo") -> dict[str, Any]:
    adopt_orphans()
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
