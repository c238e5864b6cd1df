"""
Stable-Baselines3 as a careful user sets it up: its defaults, VecNormalize, and actions from -1 to 1. PPO has 8 environments and masks.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import gymnasium as gym
import numpy as np
import torch
from environments import Env, make, mask_of
from sb3_contrib import MaskablePPO
from stable_baselines3 import DQN, PPO, SAC
from stable_baselines3.common.vec_env import DummyVecEnv, VecNormalize

ENVIRONMENTS = 8
#: PPO's default, in steps of all environments.
ROLLOUT = 2048


class Prepared(gym.ObservationWrapper[Any, Any, Any]):
    """Flattens observations, rescales continuous actions, and offers the latest mask."""

    def __init__(self, env: Env) -> None:
        super().__init__(env)
        self.observation_space = gym.spaces.Box(-np.inf, np.inf, (gym.spaces.flatdim(env.observation_space),))
        if isinstance(env.action_space, gym.spaces.Box):
            self.action_space = gym.spaces.Box(-1, 1, env.action_space.shape)

    def observation(self, observation: Any) -> Any:
        self.mask = mask_of(observation)
        return np.asarray(gym.spaces.flatten(self.env.observation_space, observation), np.float32)

    def action(self, action: Any) -> Any:
        space = self.env.action_space
        if not isinstance(space, gym.spaces.Box):
            return int(action)
        scaled = space.low + (action + 1) / 2 * (space.high - space.low)
        return (scaled if space.dtype.kind == "f" else np.rint(scaled)).astype(space.dtype)

    def step(self, action: Any) -> Any:
        return super().step(self.action(action))

    def action_masks(self) -> Any:
        return self.mask


def train(name: str, steps: int, seed: int, algo: str) -> Callable[[Any], Any]:
    torch.set_num_threads(1)
    # Both only cost time with so small a network.
    torch.distributions.Distribution.set_default_validate_args(False)
    torch.backends.mkldnn.enabled = False
    env = Prepared(make(name))
    env.reset()
    is_one_hot = isinstance(env.env.observation_space, gym.spaces.Discrete)
    count, options = (ENVIRONMENTS, {"n_steps": ROLLOUT // ENVIRONMENTS}) if algo == "ppo" else (1, {})
    vector = VecNormalize(DummyVecEnv([lambda: Prepared(make(name))] * count), norm_obs=not is_one_hot)
    algorithms: dict[str, Any] = {"ppo": PPO if env.mask is None else MaskablePPO, "sac": SAC, "dqn": DQN}
    model = algorithms[algo]("MlpPolicy", vector, seed=seed, device="cpu", **options).learn(steps)

    def act(observation: Any) -> Any:
        normalised = vector.normalize_obs(env.observation(observation))
        masks = {} if env.mask is None else {"action_masks": env.mask}
        return env.action(model.predict(normalised, deterministic=True, **masks)[0])

    return act
