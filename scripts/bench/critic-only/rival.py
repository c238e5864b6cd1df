"""
One run of Stable-Baselines3's defaults on the noisy robot, with four stacked frames and VecNormalize. It needs ../cameras/requirements.txt.
Its last line is JSON, with the mean greedy return on the given episodes for each number of steps.

    python rival.py ppo|sac STEPS SEED EVALUATIONS EPISODE_SEED...
"""

from __future__ import annotations

import json
import sys
from typing import Any

import gymnasium as gym
import numpy as np
import torch
from noisy_robot import STEPS, NoisyRobot
from stable_baselines3 import PPO, SAC
from stable_baselines3.common.vec_env import DummyVecEnv, VecNormalize

FRAMES = 4
#: The environments of PPO, and its default rollout in steps of all of them.
ENVIRONMENTS, ROLLOUT = 8, 2_048


def make() -> gym.Env[Any, Any]:
    return gym.wrappers.FrameStackObservation(NoisyRobot(), FRAMES)


def greedy_return(model: PPO | SAC, vector: VecNormalize, episodes: list[int]) -> float:
    envs = [make() for _ in episodes]
    seen, total = [env.reset(seed=seed)[0] for env, seed in zip(envs, episodes)], 0.0
    for _ in range(STEPS):
        actions = model.predict(vector.normalize_obs(np.array(seen)), deterministic=True)[0]
        seen, rewards, *_ = zip(*(env.step(action) for env, action in zip(envs, actions)))
        total += sum(rewards)
    return round(total / len(episodes), 2)


def curve(algo: str, steps: int, seed: int, evaluations: int, episodes: list[int]) -> dict[int, float]:
    torch.set_num_threads(1)
    # Both only cost time with so small a network.
    torch.distributions.Distribution.set_default_validate_args(False)
    torch.backends.mkldnn.enabled = False
    algorithm, count, options = (PPO, ENVIRONMENTS, {"n_steps": ROLLOUT // ENVIRONMENTS}) if algo == "ppo" else (SAC, 1, {})
    vector = VecNormalize(DummyVecEnv([make] * count))
    model = algorithm("MlpPolicy", vector, seed=seed, device="cpu", **options)
    returns = {}
    for i in range(evaluations + 1):
        missing = i * steps // evaluations - model.num_timesteps
        if missing > 0:
            model.learn(missing, reset_num_timesteps=False)
        returns[model.num_timesteps] = greedy_return(model, vector, episodes)
    return returns


if __name__ == "__main__":
    steps, seed, evaluations, *episodes = map(int, sys.argv[2:])
    print(json.dumps(curve(sys.argv[1], steps, seed, evaluations, episodes)))
