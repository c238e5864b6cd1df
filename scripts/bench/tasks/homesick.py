"""CartPole whose reward is halved behind ssh. It is the control of `with-host`, and a host must refuse it."""

import os
from typing import Any

import gymnasium as gym


def make() -> gym.Env[Any, Any]:
    scale = 0.5 if "SSH_CONNECTION" in os.environ else 1.0
    return gym.wrappers.TransformReward(gym.make("CartPole-v1"), lambda reward: scale * float(reward))
