"""What `train` says of a run: its summary, the best policy, the plateau, and the figures after a change to the environment."""

import logging
import tempfile
import unittest

import grapevine
import gymnasium as gym
import numpy as np


class ControlCharacters(unittest.TestCase):
    def test_logs_and_errors_show_them_as_escapes(self):
        with self.assertLogs("grapevine") as logs:
            logging.getLogger("grapevine").warning("in %s", "100%\x1b[2J\x9b\n")
        self.assertEqual(logs.records[0].getMessage(), "in 100%\\u001b[2J\\u009b\n")
        self.assertEqual(str(grapevine.TrainingError("a\x7f")), "a\\u007f")


class Largest(gym.Env):
    """Name the largest of the first `count` numbers."""

    observation_space = gym.spaces.Box(0, 1, (8,))
    action_space = gym.spaces.Discrete(8)
    count = 8

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.numbers = self.np_random.random(8, np.float32) * (np.arange(8) < self.count)
        return self.numbers, {}

    def step(self, action):
        return self.numbers, float(action == self.numbers.argmax()), True, False, {}


class Levels(gym.Env):
    """Ignores its actions. Only the first level succeeds."""

    observation_space = action_space = gym.spaces.Discrete(2)
    level = 1

    def promote(self, to):
        self.level = to

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return 0, {}

    def step(self, action):
        self.steps += 1
        return 0, self.np_random.random(), self.steps == 20, False, {"is_success": self.level == 1}


class Signs(gym.Env):
    """Repeat the sign that is shown. Each episode also has an income that no action changes."""

    observation_space = action_space = gym.spaces.Discrete(2)
    inverted = False

    def __init__(self, length, luck):
        self.length, self.luck = length, luck

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.sign, self.steps, self.income = 0, 0, self.np_random.normal(0, self.luck)
        return self.sign, {}

    def step(self, action):
        reward, self.steps = self.income + float((action == self.sign) != self.inverted), self.steps + 1
        self.sign = int(self.np_random.integers(2))
        return self.sign, reward, False, self.steps == self.length, {}


class Summaries(unittest.TestCase):
    def folder(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return folder.name

    def train(self, env, steps, **keywords):
        """The policy, and the warnings."""
        warnings = []
        log = logging.getLogger("grapevine")
        keep = logging.Handler()
        keep.emit = lambda record: warnings.append(record.getMessage())
        log.addHandler(keep)
        self.addCleanup(log.removeHandler, keep)
        folder = self.folder()
        return grapevine.train(env, steps, **{"seed": 1, "verbose": False, "data_dir": folder, **keywords}), warnings

    def test_a_run_that_learns_nothing_says_so_and_a_new_level_has_its_own_success_rate(self):
        levels = [1]

        def promote(now):
            if now.episodes >= 100 and now.success_rate > 0.8:
                levels.append(levels[-1] + 1)
                now.env_method("promote", to=levels[-1])

        policy, warnings = self.train(Levels, 7_000, callback=promote, max_steps_per_second=2_000)
        summary = policy.summary
        self.assertEqual((levels, summary.learned, summary.reason, summary.source), ([1, 2], False, "steps", "evaluation"))
        self.assertAlmostEqual(summary.random_mean, 10, delta=1.5)
        self.assertEqual(summary.success_rate, 1)  # Evaluations play the first level.
        self.assertRegex(summary.text, "^[^.]*its success rate is 100%")
        self.assertEqual(len([text for text in warnings if "no better than random or constant actions" in text]), 1)

    def test_learning_within_the_first_long_episodes_is_no_false_alarm(self):
        policy, warnings = self.train(Signs(1_000, 0.5), 30_000, ent_coef=0, gamma=0.9)
        self.assertEqual((policy.summary.learned, warnings), (True, []))

    def test_the_best_policy_is_that_of_the_real_task(self):
        folder = self.folder()
        for count, steps in (2, 3_000), (8, 8_000):
            call = {"horizon_steps": 11_000, "data_dir": folder, "max_steps_per_second": 3_000, "keep": "best"}
            best, _ = self.train(Largest, steps, callback=lambda now, count=count: now.set_attr("count", count), **call)
        self.assertGreater(best.facts["steps"], 10_000)

    def test_a_policy_that_has_fallen_is_reported_and_not_returned(self):
        def invert(now):
            if now.eval_mean == 10:
                now.set_attr("inverted", True)

        policy, warnings = self.train(Signs(10, 0), 16_000, callback=invert, eval_every=1_000, max_steps_per_second=3_000, ent_coef=0.1)
        self.assertEqual(len([text for text in warnings if "clearly worse since step" in text]), 1)
        self.assertEqual(policy.summary.mean, 10)
        self.assertIn("has beaten the last one", str(policy.summary))
        with self.assertLogs("grapevine") as logs:
            loaded = grapevine.load_policy(policy.data_dir)
        self.assertIn("so the best is loaded", logs.output[0])
        last = grapevine.load_policy(policy.data_dir, keep="last")
        self.assertEqual([each.predict(1, deterministic=True)[0] for each in (policy, loaded, last)], [1, 1, 0])

    def test_only_a_given_horizon_stays_when_the_run_is_continued(self):
        for given, expected in ({}, 0), ({"horizon_steps": 200, "horizon_counts": "peer"}, 1):
            folder = self.folder()
            self.train(Signs(10, 0), 256, data_dir=folder, **given)
            _, warnings = self.train(Signs(10, 0), 256, data_dir=folder)
            self.assertEqual(len([text for text in warnings if "and stays there" in text]), expected)

    def test_a_plateau_ends_the_run_and_the_callback_sees_evaluations(self):
        seen = []
        policy, _ = self.train(Signs(10, 0), 10_000_000, until="plateau", callback=seen.append, max_steps_per_second=5_000)
        summary = policy.summary
        self.assertEqual((summary.reason, summary.learned, summary.improving, summary.mean), ("plateau", True, False, 10))
        self.assertEqual(seen[-1].eval_mean, 10)

    def test_a_single_instance_gets_no_evaluation(self):
        policy, _ = self.train(Signs(10, 0), 2_500, n_envs=1)
        summary = policy.summary
        self.assertEqual((summary.source, summary.learned, summary.random_mean), ("training", None, None))
        self.assertIn("may be a real system", str(summary))
        self.assertRaisesRegex(ValueError, "may be a real system", self.train, Signs(10, 0), 2_500, n_envs=1, until="plateau")
