"""
One process of the study: `study.py TASK SEED STEPS RATE [start | ADDRESS]` trains Stable-Baselines3 with the zoo's settings, its learning rate times RATE, and
prints the address of its peer (or null). It begins when its input ends, and prints every tenth of the way steps, mean return of the last episodes and mixes, as JSON lines.
"""

import json
import sys
from collections import deque
from pathlib import Path

import numpy as np
import torch
from stable_baselines3 import PPO, SAC
from stable_baselines3.common.callbacks import BaseCallback, CallbackList
from stable_baselines3.common.env_util import make_vec_env

sys.path.append(str(Path(__file__).parents[3] / "src/python"))
from grapevine import sb3  # noqa: E402

# rl-baselines3-zoo's, and how many episodes tell how good it is. SAC differs from the zoo's, with which the study takes hours: it has layers of 64
# units, and four environments, so an update every four steps.
TASKS = {
    "lander": (PPO, "LunarLander-v3", 16, 3e-4, 100, {"n_steps": 1024, "batch_size": 64, "gae_lambda": 0.98, "gamma": 0.999, "n_epochs": 4, "ent_coef": 0.01}),
    "cartpole": (PPO, "CartPole-v1", 8, 1e-3, 20, {"n_steps": 32, "batch_size": 256, "gae_lambda": 0.8, "gamma": 0.98, "n_epochs": 20}),
    "pendulum": (SAC, "Pendulum-v1", 4, 1e-3, 12, {"policy_kwargs": {"net_arch": [64, 64]}}),
}

task, seed, steps, rate, *join = sys.argv[1:]
algorithm, environment, count, learning_rate, window, settings = TASKS[task]


class Watch(BaseCallback):
    """The curve, and whom others join."""

    def __init__(self):
        super().__init__()
        self.returns, self.next = deque(maxlen=window), 1

    def _on_training_start(self):
        print(json.dumps(swarm.swarm.address if swarm else None), flush=True)
        sys.stdin.read()

    def _on_step(self):
        self.returns.extend(info["episode"]["r"] for info in self.locals["infos"] if "episode" in info)
        if self.next <= 10 and 10 * self.num_timesteps >= self.next * int(steps):
            mixes = swarm.swarm.mixes if swarm else 0
            print(json.dumps([self.num_timesteps, float(np.mean(self.returns)) if self.returns else None, mixes]), flush=True)
            self.next += 1
        return True


torch.set_num_threads(1)
swarm = sb3.Swarm(join=None if join == ["start"] else join[0], verbose=0, flags=["--no-http"]) if join else None
model = algorithm("MlpPolicy", make_vec_env(environment, count, seed=int(seed)), learning_rate=learning_rate * float(rate), seed=int(seed), device="cpu", **settings)
model.learn(int(steps), CallbackList([*([swarm] if swarm else []), Watch()]))
