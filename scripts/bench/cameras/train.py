"""
One run of a camera task on one core, judged with greedy actions. Its last line is JSON. It needs ../public on the PYTHONPATH.

    python train.py NAME grapevine|sb3|random SEED
"""

from __future__ import annotations

import json
import sys
import tempfile
import warnings
from typing import Any

import gymnasium as gym
import numpy as np
from camera_tasks import TASKS, Task
from judging import adopt_orphans, cpu_seconds, play

#: The environments of Stable-Baselines3's PPO, and its default rollout in steps of all of them.
ENVIRONMENTS, ROLLOUT = 4, 2_048


def judged(task: Task, act: Any, begin: Any = lambda: None) -> dict[str, float]:
    with task.make() as env:
        return play(env, task.judged_steps, act, begin)


def ours(task: Task, seed: int) -> dict[str, float]:
    import grapevine

    with tempfile.TemporaryDirectory() as folder:
        policy = grapevine.train(task.make, task.steps, algo=task.algo, seed=seed, cores=1, data_dir=folder, eval_every=0, verbose=False)
    return {"cpuSeconds": cpu_seconds(), **judged(task, lambda seen: policy.predict(seen, deterministic=True)[0], policy.reset)}


def rival(task: Task, seed: int) -> dict[str, float]:
    """Stable-Baselines3's defaults, with stacked frames where motion matters, and for PPO with normalised rewards."""
    import torch
    from stable_baselines3 import DQN, PPO
    from stable_baselines3.common.vec_env import DummyVecEnv, VecFrameStack, VecNormalize
    from stable_baselines3.common.vec_env.stacked_observations import StackedObservations

    torch.set_num_threads(1)
    torch.distributions.Distribution.set_default_validate_args(False)
    plain = DummyVecEnv([task.make] * (ENVIRONMENTS if task.algo == "ppo" else 1))
    vector, stack = VecFrameStack(plain, task.frames), StackedObservations(1, task.frames, plain.observation_space)
    policy = "MultiInputPolicy" if isinstance(plain.observation_space, gym.spaces.Dict) else "CnnPolicy"
    if task.algo == "ppo":
        model = PPO(policy, VecNormalize(vector, norm_obs=False), n_steps=ROLLOUT // ENVIRONMENTS, seed=seed, device="cpu")
    else:
        model = DQN(policy, vector, buffer_size=task.steps, seed=seed, device="cpu")
    model.learn(task.steps)
    vector.close()
    is_first = True

    def begin() -> None:
        nonlocal is_first
        is_first = True

    def act(seen: Any) -> Any:
        nonlocal is_first
        batch = {name: part[None] for name, part in seen.items()} if isinstance(seen, dict) else seen[None]
        stacked, is_first = stack.reset(batch) if is_first else stack.update(batch, np.zeros(1, bool), [{}])[0], False
        return model.predict(stacked, deterministic=True)[0][0]

    return {"cpuSeconds": cpu_seconds(), **judged(task, act, begin)}


def random(task: Task, seed: int) -> dict[str, float]:
    with task.make() as env:
        env.action_space.seed(seed)
        return play(env, task.judged_steps, lambda _: env.action_space.sample())


if __name__ == "__main__":
    adopt_orphans()
    warnings.simplefilter("ignore")
    name, side, seed = sys.argv[1:]
    print(json.dumps({"grapevine": ours, "sb3": rival, "random": random}[side](TASKS[name], int(seed))))
