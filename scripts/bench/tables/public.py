"""
Trains on a public environment whose observation is a table, on one thread, and prints one line of JSON. Linux only.

    python public.py highway|jobshop grapevine|sb3|random STEPS SEED

`grapevine` is the package on PYTHONPATH, which may be that of another checkout.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import gymnasium as gym
import numpy as np

Env = gym.Env[Any, Any]
#: Takes an observation and the action mask, if the environment has one.
Player = Callable[[Any, Any], Any]

EPISODES = 20
FIRST_EVALUATION_SEED = 1_000_000
#: highway-fast-v0 has 20 by default, with which a step takes more than twice as long.
HIGHWAY_VEHICLES = 6
PR_SET_CHILD_SUBREAPER = 36


def highway() -> Env:
    return gym.make("highway_env:highway-fast-v0", config={"vehicles_count": HIGHWAY_VEHICLES})


class JobShop(gym.Env[Any, Any]):
    """JSSEnv on Taillard's first instance (15 jobs, 15 machines), with Gymnasium's `reset` and MaskablePPO's `action_masks`."""

    def __init__(self) -> None:
        from JSSEnv import envs

        self.shop = envs.JssEnv({"instance_path": Path(envs.__file__).parent / "instances/ta01"})
        self.observation_space = gym.spaces.Box(0, 1, self.shop.observation_space["real_obs"].shape)
        self.action_space = self.shop.action_space

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        return self.shop.reset()["real_obs"].astype(np.float32), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        observation, reward, terminated, truncated, _ = self.shop.step(int(action))
        info = {"makespan": self.shop.current_time_step} if terminated else {}
        return observation["real_obs"].astype(np.float32), float(reward), terminated, truncated, info

    def action_masks(self) -> Any:
        return self.shop.legal_actions.copy()


def with_grapevine(make: Callable[[], Env], steps: int, seed: int) -> Player:
    import grapevine

    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(sys.stderr):
        policy = grapevine.train(make, steps, algo="ppo", seed=seed, cores=1, eval_every=0, data_dir=folder)
    return lambda observation, mask: policy.predict(observation, deterministic=True, action_masks=mask)[0]


def with_sb3(make: Callable[[], Env], steps: int, seed: int) -> Player:
    import torch
    from sb3_contrib import MaskablePPO
    from stable_baselines3 import PPO

    torch.set_num_threads(1)
    if make is JobShop:
        masked = MaskablePPO("MlpPolicy", make(), seed=seed, device="cpu").learn(steps)
        return lambda observation, mask: masked.predict(observation, deterministic=True, action_masks=mask)[0]
    model = PPO("MlpPolicy", make(), seed=seed, device="cpu").learn(steps)
    return lambda observation, _: model.predict(observation, deterministic=True)[0]


def at_random(make: Callable[[], Env], _steps: int, seed: int) -> Player:
    space = make().action_space
    space.seed(seed)
    return lambda _, mask: space.sample(None if mask is None else mask.astype(np.int8))


def cpu_seconds() -> float:
    """Of this process and all below it, once those have exited."""
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    return sum(os.times()[:4])


def evaluate(env: Env, player: Player, count: int) -> dict[str, float]:
    """The mean return, and the mean of the crashes or the makespan."""
    episodes = []
    for episode in range(count):
        observation, info = env.reset(seed=FIRST_EVALUATION_SEED + episode)
        total, terminated, truncated = 0.0, False, False
        while not (terminated or truncated):
            mask = env.action_masks() if isinstance(env, JobShop) else None
            observation, reward, terminated, truncated, info = env.step(int(player(observation, mask)))
            total += float(reward)
        episodes.append({"return": total, **{name: info[name] for name in ("crashed", "makespan") if name in info}})
    return {name: round(float(np.mean([each[name] for each in episodes])), 2) for name in episodes[0]}


def main(task: str, side: str, steps: int, seed: int) -> None:
    # A worker that outlives its parent becomes a child of this process, so that its CPU time counts.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    make = {"highway": highway, "jobshop": JobShop}[task]
    player = {"grapevine": with_grapevine, "sb3": with_sb3, "random": at_random}[side](make, steps, seed)
    seconds = round(cpu_seconds(), 1)
    # The job shop is deterministic, so a greedy policy plays the same episode every time.
    figures = evaluate(make(), player, 1 if make is JobShop and side != "random" else EPISODES)
    print(json.dumps({"task": task, "side": side, "steps": steps, "seed": seed, "cpuSeconds": seconds, **figures}))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))
