"""Bit flipping (Andrychowicz et al. 2017): turn random bits into other random bits, one flip a step, with a reward of -1 until they match."""

import gymnasium as gym
import numpy as np


class Bits(gym.Env):
    def __init__(self, bits=12):
        self.bits = bits
        self.observation_space = gym.spaces.Dict({key: gym.spaces.MultiBinary(bits) for key in ("observation", "achieved_goal", "desired_goal")})
        self.action_space = gym.spaces.Discrete(bits)

    def observe(self):
        return {"observation": self.state.copy(), "achieved_goal": self.state.copy(), "desired_goal": self.goal.copy()}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.state, self.goal = self.np_random.integers(2, size=(2, self.bits), dtype=np.int8)
        self.steps = 0
        return self.observe(), {}

    def step(self, action):
        self.state[action] ^= 1
        self.steps += 1
        reward = float(self.compute_reward(self.state, self.goal, {}))
        return self.observe(), reward, reward == 0, self.steps == self.bits, {"is_success": reward == 0}

    def compute_reward(self, achieved_goal, desired_goal, info):
        return (achieved_goal == desired_goal).all(axis=-1) - 1.0
