"""`load_policy` gives the policy of a whole run, and `evaluate` uses workers for a slow environment."""

import json
import os
import shutil
import tempfile
import time
import unittest
from pathlib import Path

import grapevine
import gymnasium as gym
import numpy as np
from grapevine._training.command import answer


class Waiting(gym.Env):
    """Draws from NumPy's global generator, and notes its process in `folder`."""

    observation_space = action_space = gym.spaces.Discrete(2)

    def __init__(self, seconds=0, folder=None):
        self.seconds, self.folder = seconds, folder

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        if self.folder:
            Path(self.folder, f"pid-{os.getpid()}").touch()
        return 0, {}

    def step(self, action):
        time.sleep(self.seconds)
        self.steps += 1
        return 0, action + np.random.random(), self.steps == 10, False, {}


class Loading(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        cls.addClassCleanup(folder.cleanup)
        cls.policy = grapevine.train(Waiting, 256, env_kwargs={"seconds": 0}, n_envs=8, n_steps=16, data_dir=folder.name, verbose=False)

    def setUp(self):
        folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def test_a_detached_run_gives_the_policy_of_its_host(self):
        here = f"--data-dir={self.folder / 'run'}"
        self.addCleanup(answer, lambda _: ["stop", "--all", here])
        task = ["--env=CartPole-v1", "--until=steps=4000", "--set=maxStepsPerSecond=1000"]
        answer(lambda _: ["start", *task, "--hosts=localhost", "--detach", "--listen=127.0.0.1:0", "--no-http", here])
        answer(lambda _: ["status", "--watch", here])
        self.assertGreaterEqual(grapevine.load_policy(self.folder / "run").facts["steps"], 4_000)

    def test_slow_steps_get_workers_and_the_same_returns(self):
        policy = self.policy
        self.assertEqual(grapevine.load_policy(policy.data_dir, keep="best").facts, policy.facts)
        slow = policy.evaluate(episodes=24, env_kwargs={"seconds": 0.01, "folder": str(self.folder)})
        self.assertEqual(slow.returns, policy.evaluate(episodes=24).returns)
        self.assertGreater(len(list(self.folder.glob("pid-*"))), 4)
        with self.assertRaisesRegex(ValueError, 'keep must be "last" or "best"'):
            grapevine.load_policy(policy.data_dir, keep="first")

    def test_a_kept_export_of_a_run_whose_checkpoints_failed_says_so(self):
        run = shutil.copytree(self.policy.data_dir, self.folder / "run")
        (path,) = run.glob("ledgers/*.json")
        stored = json.loads(path.read_text())
        (entry,) = stored["ledger"]["trusted"]["byPeer"].values()
        entry[0], entry[6][7] = 8_000, [["checkpoint_failed", 400], ["disk_full", 400]]
        path.write_text(json.dumps(stored))
        with self.assertLogs("grapevine", "WARNING") as logs:
            grapevine.load_policy(self.policy.data_dir)
            steps = grapevine.load_policy(run).facts["steps"]
        self.assertEqual(len(logs.output), 1)
        self.assertRegex(logs.output[0], f"step {steps}, .* step 8,000: the disk was full")

    def test_a_run_with_arguments_loads_with_its_environment_in_any_form(self):
        run = shutil.copytree(self.policy.data_dir, self.folder / "run", ignore=shutil.ignore_patterns("exports"))
        for env in Waiting(), lambda: Waiting():
            self.assertEqual(grapevine.load_policy(run, env, keep="best").facts["version"], self.policy.facts["version"])
