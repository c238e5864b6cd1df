"""A task of three steps that earn 10, 20 and 30 and cost 2, 1 and 0, inside the wrappers that `kind` names."""

import gymnasium as gym
import numpy as np
from gymnasium import wrappers


class Toll(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 3, (1,)), gym.spaces.Discrete(2)

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return np.float32([0]), {"cost": 100}

    def step(self, action):
        self.steps += 1
        info = {"cost": np.float32(3 - self.steps), **({} if self.steps == 2 else {"gap": 1})}
        return np.float32([self.steps]), 10.0 * self.steps, self.steps == 3, False, info


class Fee(gym.Wrapper):
    def step(self, action):
        observation, reward, *rest = self.env.step(action)
        return observation, reward - 0.5, *rest


class Repeat(gym.Wrapper):
    def step(self, action):
        answers = [self.env.step(action) for _ in range(3)]
        return answers[-1][0], sum(answer[1] for answer in answers), *answers[-1][2:]


class Sharpe(gym.RewardWrapper):
    """Has running statistics of rewards, and defines a task."""

    def __init__(self, env):
        super().__init__(env)
        self.returns = wrappers.utils.RunningMeanStd()

    def reward(self, reward):
        return 7.0


def frozen():
    env = wrappers.NormalizeReward(Toll())
    env.return_rms.var, env.update_running_mean = 100.0, False
    return env


KINDS = {
    "bare": Toll,
    "normalised": lambda: wrappers.NormalizeReward(Toll()),
    "frozen": frozen,
    "cleanrl": lambda: wrappers.TransformReward(wrappers.NormalizeReward(Toll()), lambda reward: np.clip(reward, -1, 1)),
    "repeated": lambda: Repeat(frozen()),
    "clipped": lambda: wrappers.ClipReward(Toll(), -1, 1),
    "fee": lambda: Fee(wrappers.ClipReward(Toll(), -1, 1)),
    "shaped": lambda: wrappers.TransformReward(Toll(), lambda reward: reward - 1),
    "shaped inside": lambda: wrappers.ClipReward(wrappers.TransformReward(Toll(), lambda reward: reward - 1), -1, 1),
    "shaped outside": lambda: wrappers.TransformReward(wrappers.ClipReward(Toll(), -1, 1), lambda reward: 2 * reward),
    "sharpe": lambda: Sharpe(Toll()),
}


def make(kind="bare"):
    return KINDS[kind]()
