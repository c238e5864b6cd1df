"""Each driver of vector environments yields the transitions of a plain loop, which uses nothing of the bridge."""

import functools
import itertools
import os
import threading
import warnings
from unittest import mock

import gymnasium as gym
import numpy as np
import pettingzoo
import vector_stand_ins
from grapevine._spaces import bridge
from test_train import InHome, train
from test_vectors import HAS_SB3, MODES, VectorTask, copied, described, opened, transitions
from vectors import Tour

STEPS = 30
PIPED = functools.partial(gym.vector.AsyncVectorEnv, shared_memory=False)
CLASSES = {"sync": gym.vector.SyncVectorEnv, "shared": gym.vector.AsyncVectorEnv, "piped": PIPED}


def transition(seen, reward, ends, cuts, after):
    return np.ravel(seen).tolist(), float(reward), (int(ends), int(cuts)), np.ravel(after).tolist() if ends or cuts else None


def stepped(rows, steps=STEPS):
    return [[(seen, reward, flags, final and final[0]) for seen, _, reward, flags, final, _ in own] for own in transitions(rows, steps)]


def single_loop(env, seed):
    found, (seen, _) = [], env.reset(seed=seed)
    for step in range(STEPS):
        after, reward, ends, cuts, _ = env.step(step % 3)
        found.append(transition(seen, reward, ends, cuts, after))
        seen = env.reset()[0] if ends or cuts else after
    return found


def pool_loop(pool, steps=STEPS):
    found, (seen, _), resets = [[] for _ in range(pool.num_envs)], pool.reset(), np.zeros(pool.num_envs, bool)
    while min(map(len, found)) < steps:
        after, rewards, ends, cuts, _ = pool.step(np.array([len(own) % pool.single_action_space.n for own in found]))
        for row in np.flatnonzero(~resets):
            found[row].append(transition(seen[row], rewards[row], ends[row], cuts[row], after[row]))
        seen, resets = after, ends | cuts
    return [own[:steps] for own in found]


class Closing(InHome):
    def setUp(self):
        super().setUp()
        # Newer versions of Python warn of a fork beside NumPy's threads.
        warnings.filterwarnings("ignore", ".*multi-threaded", DeprecationWarning)

    def tearDown(self):
        instances = bridge("life.instances").instances
        for env in instances.all():
            instances.close(env)
        bridge("life.chance").copied.clear()


class Native(Tour):
    def __init__(self):
        super().__init__()
        self.lock, self.pid = threading.Lock(), os.getpid()

    def step(self, action):
        assert self.pid == os.getpid()
        return super().step(action)


class Drivers(Closing):
    def test_gymnasiums_vectors(self):
        for case in itertools.product(CLASSES, MODES, (False, True)):

            def make(n, case=case):
                kind, mode, is_wrapped = case
                env = CLASSES[kind]([Tour] * n, autoreset_mode=mode)
                return gym.vector.VectorWrapper(env) if is_wrapped else env

            for count in (1, 2):
                with self.subTest(case, count=count):
                    rows, expected = opened(VectorTask(make, 2), count), [single_loop(Tour(), seed) for seed in range(count)]
                    self.assertTrue(stepped(rows) == expected)
                    # An evaluation ends in the step that ends an episode, and the next one resets all rows.
                    while not rows.step(bytes(4 * count)):
                        pass
                    rows.reset(b"\1" * count, list(range(count)), None)
                    self.assertTrue(stepped(rows) == expected)
                self.tearDown()

    def test_set_attr_holds_in_a_copy(self):
        expected = [single_loop(gym.wrappers.TimeLimit(Tour(ending=ending), 5), seed) for seed, ending in enumerate((0.0, 0.9))]
        for kind, mode in itertools.product(CLASSES, MODES):
            with self.subTest(kind, mode=mode):
                inner = Tour if kind == "sync" else Native
                env = CLASSES[kind]([lambda inner=inner: gym.wrappers.TimeLimit(inner(), 99)] * 2, autoreset_mode=mode)
                self.addCleanup(env.close)
                env.reset()
                env.set_attr("ending", [0.0, 0.9])
                env.set_attr("_max_episode_steps", 5)
                self.assertTrue(stepped(opened(copied(env), 2)) == expected)
                self.assertEqual(env.get_attr("ending"), (0.0, 0.9))

    def test_the_vectors_of_stable_baselines3(self):
        if not HAS_SB3:
            self.skipTest("stable_baselines3 is not installed")
        from stable_baselines3.common.vec_env import DummyVecEnv, SubprocVecEnv

        for kind in (DummyVecEnv, functools.partial(SubprocVecEnv, start_method="fork")):
            rows = opened(VectorTask(lambda n, kind=kind: kind([Tour] * n), 2), 2)
            self.assertTrue(stepped(rows) == [single_loop(Tour(), seed) for seed in range(2)])

    def test_a_lost_life_does_not_restart_the_game_of_a_pool(self):
        pool = vector_stand_ins.EnvPoolMixin
        for count, make in itertools.product((1, 3), (pool, lambda n: gym.vector.VectorWrapper(pool(n)))):
            expected = pool_loop(pool(count))
            self.assertEqual({final[0] for *_, final in expected[0] if final}, {0, 1, 2})
            with mock.patch.object(bridge("vectors.drivers"), "recipe_of", return_value=None):
                self.assertTrue(stepped(opened(VectorTask(make), count)) == expected)


class Pair(pettingzoo.ParallelEnv):
    """Both agents see and earn what the first does in a Tour."""

    metadata, render_mode, possible_agents = {}, None, ["a", "b"]

    def __init__(self):
        self.tour = Tour()

    def observation_space(self, agent):
        return self.tour.observation_space

    def action_space(self, agent):
        return self.tour.action_space

    def reset(self, seed=None, options=None):
        self.agents = ["a", "b"]
        return [dict.fromkeys("ab", part) for part in self.tour.reset(seed=seed)]

    def step(self, actions):
        _, _, ends, cuts, _ = answer = self.tour.step(actions["a"])
        self.agents = [] if ends or cuts else self.agents
        return [dict.fromkeys("ab", part) for part in answer]


class Duet(Pair):
    """In its one step, each agent sees its own number, and earns 1 if it names that. `info` says whether both did."""

    def reset(self, seed=None, options=None):
        self.agents = ["a", "b"]
        return dict(zip("ab", np.eye(2, dtype=np.float32))), {"a": {}, "b": {}}

    def step(self, actions):
        seen, rewards = self.reset()[0], {agent: float(actions[agent] == i) for i, agent in enumerate("ab")}
        self.agents = []
        return seen, rewards, dict.fromkeys("ab", True), dict.fromkeys("ab", False), {agent: {"both": min(rewards.values())} for agent in "ab"}


class SuperSuit(Closing):
    package = vector_stand_ins

    def vector(self, game, copies, base_class):
        one = self.package.pettingzoo_env_to_vec_env_v1(game)
        return self.package.concat_vec_envs_v1(one, copies, base_class=base_class) if base_class else one

    def test_each_kind_has_the_seeds_and_truncations_of_its_environments(self):
        for base_class in ("gymnasium", "stable_baselines3", None):
            with self.subTest(base_class):
                env = self.vector(Pair(), 2, base_class)
                self.assertTrue(stepped(opened(copied(env), env.num_envs)) == [single_loop(Tour(), row // 2) for row in range(env.num_envs)])

    def test_the_policy_plays_every_agent_in_an_evaluation(self):
        policy = train(self.vector(Duet(), 2, "gymnasium"), 2_000, seed=1, deterministic=True, n_steps=32, learning_rate=3e-3, eval_every=0)
        self.assertEqual(policy.evaluate(3).info["both"], 1)

    def test_a_function_is_refused_with_advice(self):
        for agents in (1, 2):
            with self.assertRaises(bridge("refusal").Refusal) as raised:
                described(VectorTask(lambda n, agents=agents: self.vector(Pair(), n // agents, "gymnasium")))
            self.assertIn("give the PettingZoo environment itself", raised.exception.json["remedy"])
