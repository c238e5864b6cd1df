"""The episodes of `evaluate` are independent, can be replayed, and none is left out."""

import logging
import os
import tempfile
import unittest

import grapevine
import gymnasium as gym
import numpy as np


class Draw(gym.Env):
    """Pays a number that a weak generator draws from the seed. The arguments each add a flaw."""

    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)
    chance = 0

    def __init__(self, storms=0.0, raises=False, keeps_day=False, stands=False, exits=False):
        self.storms, self.raises, self.stands, self.exits = storms, raises, stands, exits
        self.day = np.random.default_rng().uniform() if keeps_day else None

    def reset(self, *, seed=None, options=None):
        self.chance = ((self.chance if seed is None else seed) * 75 + 74) % 65537
        self.steps = 0
        return np.zeros(1, np.float32), {}

    def step(self, action):
        self.steps += 1
        drawn = self.chance / 65537 if self.day is None else self.day
        is_storm = drawn < self.storms
        if self.steps == 1:
            return np.zeros(1, np.float32), -10.0 if is_storm else drawn, False, False, {}
        if is_storm and self.exits:
            os._exit(3)
        if is_storm and self.raises:
            raise OverflowError("the plant has diverged")
        return np.full(1, np.nan if is_storm else 0, np.float32), 0.0, not self.stands, False, {}


def drawn(seed):
    env = Draw()
    env.reset(seed=seed)
    return env.step(0)[1]


class Episodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        logging.getLogger("grapevine").addHandler(logging.NullHandler())
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.policy = grapevine.train(Draw, steps=300, seed=1, cores=1, data_dir=folder, verbose=False)

    def test_each_seed_replays_its_episode_also_in_a_vector(self):
        result = self.policy.evaluate()
        np.testing.assert_allclose(result.returns, [drawn(seed) for seed in result.seeds], rtol=1e-6)
        self.assertAlmostEqual(result.mean, 0.5, delta=0.12)
        self.assertAlmostEqual(result.interval[1] - result.mean, 1.984 * np.std(result.returns, ddof=1) / 10, places=4)
        self.assertFalse(result.too_few_episodes)
        in_vector = self.policy.evaluate(30, env=lambda n: gym.vector.SyncVectorEnv([Draw] * n), vector=True)
        self.assertEqual((in_vector.seeds, in_vector.returns), (result.seeds[:30], result.returns[:30]))
        self.assertIn("too_few_episodes=True", repr(in_vector))

    def test_an_instance_that_keeps_its_day_is_made_anew(self):
        self.assertEqual(len(set(self.policy.evaluate(40, env_kwargs={"keeps_day": True}).returns)), 40)

    def test_a_broken_episode_is_an_error_unless_it_is_accepted(self):
        counted = self.policy.evaluate(20, env_kwargs={"storms": 0.5}, accept="broken_episodes")
        self.assertEqual(counted.broken, [at for at, seed in enumerate(counted.seeds) if drawn(seed) < 0.5])
        self.assertEqual({counted.returns[at] for at in counted.broken}, {-10})
        named = rf"(?s)\(seed {counted.seeds[counted.broken[0]]}\).*"
        with self.assertRaisesRegex(grapevine.TrainingError, named + 'is nan.*accept="broken_episodes"'):
            self.policy.evaluate(20, env_kwargs={"storms": 0.5})
        with self.assertRaisesRegex(grapevine.TrainingError, named + "Traceback.*the plant has diverged"):
            grapevine.evaluate({"ppo": self.policy}, 20, env_kwargs={"storms": 0.5, "raises": True})

    def test_a_fault_of_a_whole_vector_or_process_breaks_only_the_episode_that_caused_it(self):
        def vector(n):
            return gym.vector.SyncVectorEnv([lambda: Draw(storms=0.1, raises=True)] * n)

        whole = self.policy.evaluate(24)
        storms = [at for at, seed in enumerate(whole.seeds) if drawn(seed) < 0.1]
        self.assertIn(len(storms), range(1, 6))
        for way in [{"env": vector, "vector": True}, {"env": vector(8)}, {"env_kwargs": {"storms": 0.1, "exits": True}}]:
            with self.subTest(way):
                counted = self.policy.evaluate(24, accept="broken_episodes", **way)
                self.assertEqual((counted.seeds, counted.broken), (whole.seeds, storms))
                self.assertEqual(counted.returns, [-10 if at in storms else value for at, value in enumerate(whole.returns)])
        with self.assertRaisesRegex(grapevine.TrainingError, rf"in episode {storms[0] + 1} \(seed {whole.seeds[storms[0]]}\), so"):
            self.policy.evaluate(24, env=vector, vector=True)

    def test_a_stuck_episode_is_cut_and_marked(self):
        with self.assertLogs("grapevine") as logs:
            result = self.policy.evaluate(2, env_kwargs={"stands": True})
        self.assertEqual(result.cut, [0, 1])
        self.assertIn("action mask", str(logs.output))
