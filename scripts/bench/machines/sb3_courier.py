"""Stable-Baselines3's PPO with SubprocVecEnv of eight on courier.

Arguments: courier's file, `defaults` or `ours` (Grapevine's hyperparameters), seed, steps, threshold. Prints a line before its first step, and then
one of JSON: the seconds until the mean of the last 100 episodes reached the threshold, and that mean after the steps, or at the threshold if later.
"""

import json
import math
import sys
import time
from pathlib import Path

import numpy as np
from stable_baselines3 import PPO
from stable_baselines3.common.callbacks import BaseCallback
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.vec_env import SubprocVecEnv

OURS = {"n_steps": 128, "n_epochs": 4, "learning_rate": 1e-3, "ent_coef": 0.01}
EPISODES = 100
# Its default rollouts have 16,384 steps, so it needs many more than Grapevine.
STEPS_MAX = 300_000


class Watch(BaseCallback):
    """Ends training once the threshold is reached and `steps` are made, or at the `deadline` of time.monotonic()."""

    def __init__(self, steps: int, threshold: float, deadline: float = math.inf) -> None:
        super().__init__()
        self.steps, self.threshold, self.deadline = steps, threshold, deadline
        self.seconds: float | None = None
        self.mean = 0.0
        self.ended = False

    def _on_training_start(self) -> None:
        print("ready", flush=True)
        self.began = time.perf_counter()

    def _on_step(self) -> bool:
        episodes = self.model.ep_info_buffer
        # Stable-Baselines3 notes an episode after this call, so it shows in the next one.
        if self.ended and len(episodes) == EPISODES:
            self.mean = float(np.mean([episode["r"] for episode in episodes]))
        self.ended = any(self.locals["dones"])
        if self.seconds is None and self.mean >= self.threshold:
            self.seconds = time.perf_counter() - self.began
        return (self.seconds is None or self.num_timesteps < self.steps) and time.monotonic() < self.deadline


def main() -> None:
    file, hyperparameters, seed, steps, threshold = sys.argv[1:]
    sys.path.insert(0, str(Path(file).parent))
    from courier import Courier

    # Forked workers need not import PyTorch again, which is the quickest start that it has.
    environments = make_vec_env(Courier, 8, int(seed), vec_env_cls=SubprocVecEnv, vec_env_kwargs={"start_method": "fork"})
    watch = Watch(int(steps), float(threshold))
    PPO("MlpPolicy", environments, seed=int(seed), device="cpu", **(OURS if hyperparameters == "ours" else {})).learn(STEPS_MAX, watch)
    environments.close()
    print(json.dumps({"seconds": watch.seconds, "finalReturn": watch.mean}), flush=True)


if __name__ == "__main__":
    main()
