"""The summary describes the policy that `train` returns, and the best policy is one that has won a comparison."""

import tempfile
import time
import unittest

import grapevine
import gymnasium as gym


class Echo(gym.Env):
    """Repeat the sign that is shown."""

    observation_space = action_space = gym.spaces.Discrete(2)
    length = 10

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps, self.sign = 0, int(self.np_random.integers(2))
        return self.sign, {}

    def step(self, action):
        self.steps += 1
        reward, is_over = self.pay(action)
        self.sign = int(self.np_random.integers(2))
        return self.sign, float(reward), bool(is_over or self.steps == self.length), False, {}

    def pay(self, action):
        return action == self.sign, False


class Harvest(Echo):
    length = 1_500

    def pay(self, action):
        is_over = action != self.sign or self.steps == self.length
        return self.steps * is_over, is_over


class Alternate(Echo):
    """Pays for a change between the actions 1 and 2. The last action is hidden."""

    action_space = gym.spaces.Discrete(8)
    length, last = 40, 0

    def step(self, action):
        return 0, *super().step(action)[1:]

    def pay(self, action):
        pays = action in (1, 2) and action != self.last
        self.last = action if pays else self.last
        return pays, False


class Gears(Echo):
    action_space = gym.spaces.Discrete(9)

    def pay(self, action):
        return action == 2, False


class Slow(Echo):
    length = 50

    def pay(self, action):
        time.sleep(0.02)
        return super().pay(action)


class Turning(Echo):
    """Pays for the wrong sign from 1,000 steps after a seed, which only training gets to."""

    def reset(self, *, seed=None, options=None):
        if seed is not None:
            self.age = 0
        return super().reset(seed=seed)

    age = 0

    def pay(self, action):
        self.age += 1
        return (action == self.sign) == (self.age < 1_000), False


class Verdicts(unittest.TestCase):
    def train(self, env, steps, **keywords):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return grapevine.train(env, steps, seed=1, verbose=False, data_dir=folder.name, **keywords)

    def test_episodes_that_are_longer_than_in_training_are_played_to_their_end(self):
        policy = self.train(Harvest, 4_000)
        summary = policy.summary
        self.assertNotIn("needsSampling", policy.facts)
        self.assertEqual(policy.evaluate(2).returns, [1_500, 1_500])
        self.assertEqual((summary.mean, summary.learned, summary.cut_episodes), (1_500, True, 0))

    def test_a_policy_that_needs_sampled_actions_takes_them(self):
        policy = self.train(Alternate, 12_000)
        summary = policy.summary
        self.assertEqual((summary.learned, summary.sampled), (True, True))
        self.assertGreater(summary.mean, 12)
        self.assertIn("so the policy samples", summary.text)
        self.assertEqual(summary.peer_steps, (summary.steps,))
        self.assertGreater(policy.evaluate(20).mean, 12)
        self.assertLessEqual(policy.evaluate(2, deterministic=True).mean, 2)
        self.assertGreater(len(set(grapevine.record(Alternate, policy, episodes=1).arrays["actions"].reshape(-1))), 1)
        self.assertTrue(grapevine.load_policy(policy.data_dir, keep="best").facts["needsSampling"])
        # These steps are too few to be judged again.
        self.assertTrue(grapevine.train(Alternate, 1, verbose=False, data_dir=policy.data_dir).facts["needsSampling"])

    def test_a_verdict_that_follows_the_last_checkpoint_is_stored_too(self):
        policy = self.train(Alternate, 12_000, n_envs=2)
        self.assertEqual((policy.summary.sampled, policy.facts.get("needsSampling")), (True, True))

    def test_the_best_of_nine_constant_actions_is_found(self):
        summary = self.train(Gears, 2_500).summary
        self.assertEqual(summary.constant_mean, 10)
        self.assertFalse(summary.learned)

    def test_a_slow_environment_gets_a_verdict(self):
        self.assertTrue(self.train(Slow, 2_000, gamma=0.5).summary.learned)

    def test_after_a_collapse_each_policy_has_its_own_summary(self):
        settings = {"n_envs": 4, "n_steps": 64, "gamma": 0.5, "ent_coef": 0.2, "eval_every": 1_000, "max_steps_per_second": 1_500}
        for keep, mean in ("best", 10), ("last", 0):
            policy = self.train(Turning, 9_000, keep=keep, **settings)
            played = 5 * sum(policy.predict(sign, deterministic=True)[0] == sign for sign in (0, 1))
            self.assertEqual((played, policy.summary.mean, policy.summary.learned), (mean, mean, keep == "best"))
