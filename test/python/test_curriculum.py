"""`now.set_attr`: when an instance gets a value, what is refused, and a continued run."""

import os
import subprocess
import sys
import tempfile
import types
import unittest
from pathlib import Path
from unittest import mock

import grapevine
import gymnasium as gym
import numpy as np
from coins import Coin
from grapevine._spaces import bridge
from grapevine._training.curriculum import Curriculum


class SetAttr(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def test_values_reach_wrappers_endless_episodes_and_new_instances(self):
        env, later = (gym.wrappers.TimeLimit(Coin(), 5) for _ in range(2))
        worlds = [types.SimpleNamespace(env=env)]
        curriculum = Curriculum(self.folder / "values", self.folder)
        worker = bridge("attributes").Attributes(str(curriculum.path))
        self.assertRaisesRegex(TypeError, "needs a custom environment", curriculum.set, "prizes", 1)
        worker.give(0, env)
        with mock.patch.dict("os.environ", GRAPEVINE_NOTES=str(self.folder)):
            worker.overdue(1, worlds)
        value = {1: (np.float32(2), [None, float("inf")], {"a"}), "walls": np.eye(2, dtype=bool)}
        with curriculum.open():
            curriculum.set("prizes", value)
            curriculum.set("_max_episode_steps", 7)
            self.assertRaisesRegex(AttributeError, "did you mean 'prizes'", curriculum.set, "prize", 1)
            self.assertRaises(AttributeError, curriculum.set, "unwrapped", 1)
            self.assertRaisesRegex(TypeError, "has a function", curriculum.set, "prizes", [lambda: 1])
            self.assertRaisesRegex(ValueError, "1 MiB", curriculum.set, "prizes", "x" * 2**20)
        self.assertEqual([step for step in range(2, 2_500) if worker.overdue(step, worlds)], [2_001])
        for one in (env, later):
            worker.give(0, one)
            self.assertEqual((repr(one.unwrapped.prizes), one._max_episode_steps), (repr(value), 7))

    def test_a_new_instance_repeats_the_calls_of_a_method_and_a_running_one_gets_those_it_missed(self):
        curriculum = Curriculum(self.folder / "values", self.folder)
        (self.folder / bridge("caller").ATTRIBUTES).write_text('["append()"]')
        worker, running, later = bridge("attributes").Attributes(str(curriculum.path)), mock.Mock(["append"]), mock.Mock(["append"])
        for levels in ([1], [2, 3]):
            with curriculum.open():
                for level in levels:
                    curriculum.call("append", (level,), {})
            worker.give(0, running)
        worker.give(1, later)
        for env in (running, later):
            self.assertEqual([call.args for call in env.append.call_args_list], [(1,), (2,), (3,)])

    def test_the_maze_of_the_manual_is_solved(self):
        page = (Path(__file__).parents[2] / "docs/sparse-rewards.md").read_text()
        script = page.split("## Curricula")[1].split("```")[1].removeprefix("python")
        subprocess.run([sys.executable, "-c", script], cwd=self.folder, env={**os.environ, "HOME": str(self.folder)}, check=True)

    def test_a_continued_run_keeps_them_and_evaluation_does_not(self):
        def raise_prizes(now):
            now.set_attr("prizes", (7.0, 7.0))
            return now.return_mean != 70

        call, seen = {"data_dir": self.folder, "processes": 2, "verbose": False}, []
        grapevine.train(Coin, 10**6, callback=raise_prizes, **call)
        policy = grapevine.train(Coin, 2_000, callback=seen.append, **call)
        self.assertEqual({now.return_mean for now in seen}, {70})
        self.assertLessEqual(policy.evaluate(episodes=1).mean, 10)
        self.assertRaisesRegex(RuntimeError, "inside the callback", seen[0].set_attr, "prizes", 1)
