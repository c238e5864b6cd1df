"""What holds for PPO holds for every algorithm: each is stopped, killed, continued, fine-tuned, and played with changed bounds."""

import contextlib
import json
import logging
import os
import signal
import tempfile
import time
import unittest
from pathlib import Path
from typing import ClassVar

import grapevine
import gymnasium as gym
import numpy as np

logging.getLogger("grapevine").setLevel(logging.ERROR)


class Setpoint(gym.Env):
    """The best action is 21, whatever the bounds. Random actions return about -2.7."""

    observation_space = gym.spaces.Box(-1, 1, (1,))

    def __init__(self, kind="int64", low=15, high=25, length=1):
        self.action_space = gym.spaces.Box(low, high, (1,), np.dtype(kind))
        self.length = length

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.np_random.uniform(-1, 1, 1).astype("f"), {}

    def step(self, action):
        assert self.action_space.contains(action), action
        self.steps += 1
        return np.zeros(1, "f"), -abs(float(action[0]) - 21), self.steps == self.length, False, {}


class Base(unittest.TestCase):
    @classmethod
    def folder(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        return folder.name

    @classmethod
    def train(cls, env=Setpoint, **options):
        return grapevine.train(env, **{"data_dir": cls.folder(), "seed": 1, "cores": 1, "verbose": False, **options})


class Table:
    @classmethod
    def setUpClass(cls):
        cls.settings = {"env_kwargs": {"kind": cls.kind}, "net_arch": [16], **cls.own}
        cls.policy = cls.train(steps=cls.steps, **cls.settings)

    def test_the_summary_is_that_of_the_returned_policy(self):
        self.assertEqual(self.policy.summary.source, "evaluation")
        self.assertAlmostEqual(self.policy.summary.mean, self.policy.evaluate(episodes=50).mean, delta=0.1)

    def test_changed_bounds_clip_the_actions_and_never_shift_them(self):
        for low, high, expected in [(18, 40, 0), (23, 33, -2)]:
            self.assertAlmostEqual(self.policy.evaluate(env=Setpoint(self.kind, low, high), episodes=5).mean, expected, delta=0.5)

    def test_an_initial_policy_selects_its_algorithm_and_acts_from_the_first_step(self):
        shifted = {"kind": self.kind, "low": 18, "high": 40}
        tuned = self.train(steps=200, init_from=self.policy.data_dir, env_kwargs=shifted, learning_rate=1e-7, eval_every=0, **self.tuning)
        self.assertEqual(tuned.facts["algorithm"], self.policy.facts["algorithm"])
        # Random actions return about -8.5 within these bounds.
        self.assertGreater(tuned.summary.mean, -3)
        self.assertAlmostEqual(float(tuned.predict(np.zeros(1, "f"), deterministic=True)[0][0]), 21, delta=0.5)

    def test_a_stop_and_a_kill_lose_nothing_that_was_saved(self):
        folder, seen = self.folder(), []
        settings = {**self.settings, "data_dir": folder, "horizon_steps": 10_000, "max_steps_per_second": 500}
        stopped = self.train(steps=10_000, callback=lambda now: now.steps < 600, eval_every=100, **settings)
        self.assertTrue(stopped.summary.source == "training" or "policy from step" not in stopped.summary.text, stopped.summary.text)

        def kill(now):
            with contextlib.suppress(ProcessLookupError):
                os.kill(json.loads(Path(folder, "lock").read_text())["pid"], signal.SIGKILL)

        with self.assertRaises(grapevine.TrainingError):
            self.train(steps=10_000, callback=kill, **settings)
        # Without its replay buffer, a continued run would make no update in so few steps.
        continued = self.train(steps=200, callback=seen.append, eval_every=0, **settings)
        self.assertGreater(continued.facts["version"], stopped.facts["version"])
        self.assertGreaterEqual(seen[-1].steps, stopped.facts["steps"] + 200)


class PPO(Table, Base):
    kind, steps, own = "int64", 5_000, {}
    tuning: ClassVar = {}


class SAC(Table, Base):
    kind, steps, own = "float32", 2_000, {"algo": "sac", "learning_starts": 500, "batch_size": 32, "learning_rate": 3e-3}
    tuning: ClassVar = {}


class DQN(Table, Base):
    # At the default learning rate, the action still depends on the observation's noise, so two evaluations differ by chance.
    kind, steps, own = "int64", 3_000, {"algo": "dqn", "learning_starts": 500, "learning_rate": 1e-2}
    tuning: ClassVar = {"exploration_fraction": 0.5}


class SlowReset(Setpoint):
    resets = 0

    def reset(self, **given):
        self.resets += 1
        time.sleep(8 if self.resets == 600 else 0.004)
        return super().reset(**given)


class Licensed(Setpoint):
    def __init__(self):
        super().__init__()
        import fcntl

        for name in "ab":
            self.licence = os.open(Path(os.environ["LICENCES"], name), os.O_RDONLY)
            with contextlib.suppress(OSError):
                fcntl.flock(self.licence, fcntl.LOCK_EX | fcntl.LOCK_NB)
                return
            os.close(self.licence)
        raise RuntimeError("no licence is free")

    def close(self):
        os.close(self.licence)


class Expensive(Base):
    def test_a_budget_of_three_episodes_finishes_three(self):
        seen = []
        self.train(lambda: gym.wrappers.TimeLimit(Setpoint(length=0), 1_000), steps=3_000, eval_every=0, callback=seen.append)
        self.assertEqual(seen[-1].episodes, 3)

    def test_episodes_of_unknown_length_are_reported(self):
        self.assertRegex(self.train(steps=2_000, env_kwargs={"length": 1_000}).summary.text, "8 environments has made about 256 steps.*n_envs")

    def test_a_stop_in_a_slow_reset_keeps_a_buffer_that_has_had_no_update(self):
        settings = {"algo": "dqn", "n_envs": 1, "learning_starts": 620, "horizon_steps": 10_000, "data_dir": self.folder()}
        self.train(SlowReset, steps=10_000, checkpoint_seconds=1, callback=lambda now: now.steps < 250 or bool(time.sleep(3)), **settings)
        self.assertGreater(self.train(SlowReset, steps=550, **settings).facts["version"], 0)

    def test_two_licences_serve_training_and_then_the_evaluation(self):
        os.environ["LICENCES"] = folder = self.folder()
        for name in "ab":
            Path(folder, name).mkdir()
        for keep in ("last", "best"):
            self.assertIsNotNone(self.train(Licensed, steps=3_000, n_envs=2, keep=keep).summary.learned)

    def test_a_wide_integer_box_is_rounded_in_every_use(self):
        settings = {"env_kwargs": {"low": -100, "high": 900}, "data_dir": self.folder(), "horizon_steps": 2_000, "eval_every": 0}
        self.train(steps=1_000, **settings)
        path = Path(self.folder(), "policy.safetensors")
        self.train(steps=1_000, **settings).save(path)
        self.assertLess(path.stat().st_size, 100_000)
        for env in (None, Setpoint(low=-100, high=900)):
            action, _ = grapevine.load_policy(path, env).predict(np.zeros(1, "f"))
            self.assertTrue(Setpoint(low=-100, high=900).action_space.contains(action))
