"""What the drivers rely on in EnvPool and SuperSuit, which CI lacks. check_envpool.py and check_supersuit.py test the real packages."""

import copy

import gymnasium as gym
import numpy as np


class EnvPoolMixin(gym.vector.VectorEnv):
    """Games of three lives with `episodic_life`: the step after a lost life continues the game, and `reset` begins a new one."""

    metadata, config, is_async = {"autoreset_mode": gym.vector.AutoresetMode.NEXT_STEP}, {"max_num_players": 1}, False
    single_observation_space, single_action_space = gym.spaces.Box(0, 9, (2,)), gym.spaces.Discrete(3)

    def __init__(self, n):
        self.num_envs, self.lives, self.ages, self.ended = n, np.zeros(n), np.zeros(n), np.zeros(n, bool)

    def reset(self, env_id=slice(None), *, seed=None, options=None):
        self.lives[env_id], self.ages[env_id], self.ended[env_id] = 3, 0, False
        return np.column_stack([self.lives, self.ages])[env_id], {}

    def step(self, actions, env_id=slice(None)):
        rows = np.arange(self.num_envs)[env_id]
        self.ages[rows] = np.where(self.ended[rows], 0, self.ages[rows] + 1)
        self.ended[rows] = self.ages[rows] == rows + 2
        self.lives[rows] = np.where(self.lives[rows] == 0, 3, self.lives[rows] - self.ended[rows])
        return np.column_stack([self.lives, self.ages])[rows], actions * self.ages[rows], self.ended[rows], np.zeros(len(rows), bool), {}


class MarkovVectorEnv(gym.vector.VectorEnv):
    """A row for each agent, with single spaces, lists of infos, and a reset in the step that ends an episode."""

    def __init__(self, game):
        self.par_env, self.num_envs = game, len(game.possible_agents)
        self.observation_space, self.action_space = game.observation_space("a"), game.action_space("a")

    def reset(self, seed=None, options=None):
        seen, infos = self.par_env.reset(seed=seed, options=options)
        return np.array([*seen.values()]), [*infos.values()]

    def step(self, actions):
        seen, rewards, ends, cuts, infos = ([*part.values()] for part in self.par_env.step(dict(zip(self.par_env.agents, actions))))
        if not self.par_env.agents:
            infos = [{**info, "terminal_observation": last} for info, last in zip(infos, seen)]
            seen, _ = self.reset()
        return np.array(seen), np.array(rewards), np.uint8(ends), np.uint8(cuts), infos


class ConcatVecEnv(gym.vector.VectorEnv):
    def __init__(self, one, copies):
        self.vec_envs, self.num_envs = [copy.deepcopy(one) for _ in range(copies)], copies * one.num_envs
        self.observation_space, self.action_space = one.observation_space, one.action_space

    def reset(self, seed=None, options=None):
        return joined(one.reset(None if seed is None else seed + i, options) for i, one in enumerate(self.vec_envs))

    def step(self, actions):
        return joined(one.step(own) for one, own in zip(self.vec_envs, np.split(actions, len(self.vec_envs))))


def joined(answers):
    *arrays, infos = map(np.concatenate, zip(*answers))
    return *arrays, list(infos)


class VecEnv:
    """For base_class="stable_baselines3": it cannot be seeded, and hides truncations."""

    def __init__(self, venv):
        self.venv, self.num_envs, self.observation_space, self.action_space = venv, venv.num_envs, venv.observation_space, venv.action_space

    def reset(self):
        return self.venv.reset()[0]

    def step(self, actions):
        seen, rewards, ends, cuts, infos = self.venv.step(actions)
        return seen, rewards, ends | cuts, infos

    def close(self):
        self.venv.close()


def pettingzoo_env_to_vec_env_v1(game):
    return MarkovVectorEnv(game)


def concat_vec_envs_v1(one, copies, base_class):
    return ConcatVecEnv(one, copies) if base_class == "gymnasium" else VecEnv(ConcatVecEnv(one, copies))
