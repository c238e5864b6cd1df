"""`python train.py RUN` trains with Stable-Baselines3 for some seconds, and prints `stats` events. RUN is a Training of tasks.ts as JSON."""

from __future__ import annotations

import json
import sys
import time
from statistics import fmean
from typing import Any

from stable_baselines3 import PPO, SAC
from stable_baselines3.common.callbacks import BaseCallback
from stable_baselines3.common.env_util import make_atari_env, make_vec_env
from stable_baselines3.common.vec_env import SubprocVecEnv, VecEnv, VecFrameStack
from torch_device import chosen_device, say

#: The shortest time between two reports, in seconds.
REPORT_SECONDS = 0.5

#: The settings of an entry of rl-zoo3 that are no arguments of the algorithm.
OUTSIDE_THE_MODEL = ("n_timesteps", "n_envs", "env_wrapper", "frame_stack")


class Reports(BaseCallback):
    """Reports between rollouts, and ends training `seconds` after its start."""

    def __init__(self, seconds: float) -> None:
        super().__init__()
        self.seconds = seconds

    def _on_training_start(self) -> None:
        self.began = self.reported = time.monotonic()

    def _on_rollout_start(self) -> None:
        if time.monotonic() - self.reported >= REPORT_SECONDS:
            self.report()

    def _on_step(self) -> bool:
        return time.monotonic() - self.began < self.seconds

    def _on_training_end(self) -> None:
        self.report()

    def report(self) -> None:
        self.reported = time.monotonic()
        returns = [episode["r"] for episode in self.model.ep_info_buffer]
        say("stats", steps=self.num_timesteps, updates=self.model._n_updates, returnMean=fmean(returns) if returns else None)


def environments_of(run: dict[str, Any]) -> VecEnv:
    entry = run["entry"]
    if "env_wrapper" not in entry:
        return make_vec_env(run["env"], entry["n_envs"], run["seed"])
    # Forked workers need not import PyTorch again. macOS and Windows cannot fork safely.
    start = {"start_method": "fork" if sys.platform == "linux" else None}
    games = make_atari_env(f"ale_py:{run['env']}", entry["n_envs"], run["seed"], vec_env_cls=SubprocVecEnv, vec_env_kwargs=start)
    return VecFrameStack(games, entry["frame_stack"])


def train(run: dict[str, Any]) -> None:
    environments = environments_of(run)
    settings = {name: value for name, value in run["entry"].items() if name not in OUTSIDE_THE_MODEL}
    model = {"ppo": PPO, "sac": SAC}[run["algo"]](env=environments, seed=run["seed"], device=chosen_device(run["onGpu"]), **settings)
    model.learn(run["entry"]["n_timesteps"], Reports(run["seconds"]))
    environments.close()


if __name__ == "__main__":
    train(json.loads(sys.argv[1]))
