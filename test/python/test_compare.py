"""`grapevine.compare` with a class of this module."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np


class Pay(gym.Env):
    """Each of an episode's four steps pays the sum of `wages`, and 100 more if `rate` has arrived as a float."""

    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def __init__(self, wages: tuple[int, ...] = (0,), rate: float = 1) -> None:
        assert isinstance(wages, tuple)
        self.pay = sum(wages) + 100 * isinstance(rate, float)

    def reset(self, *, seed: int | None = None, options: Any = None) -> Any:
        super().reset(seed=seed)
        self.left = 4
        return self.np_random.random(1, np.float32), {}

    def step(self, action: Any) -> Any:
        self.left -= 1
        return self.np_random.random(1, np.float32), float(self.pay), self.left == 0, False, {}


#: The first episode of the second run's training edits the module that has the wage.
EDITING = """
import pathlib
import grapevine, gymnasium as gym, numpy as np
import wages

class Paid(gym.Env):
    observation_space = gym.spaces.Box(0, 1, (1,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def __init__(self, folder="", role=""):
        self.folder, self.role = pathlib.Path(folder), role

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        if self.role == "train" and (self.folder / "compare.jsonl").stat().st_size > 0:
            (self.folder / "wages.py").write_text("WAGE = 100")
        return np.zeros(1, np.float32), {}

    def step(self, action):
        return np.zeros(1, np.float32), wages.WAGE, True, False, {}

arguments = {"folder": str(pathlib.Path.cwd()), "role": "{role}"}
(ranking,) = grapevine.compare(Paid, steps=128, seeds=2, jobs=1, env_kwargs=arguments, verbose=False).rankings
print([run.score.mean for run in ranking.settings[0].runs], ranking.best.fresh.mean)
"""


class Compare(unittest.TestCase):
    def setUp(self) -> None:
        self.results = Path(self.enterContext(tempfile.TemporaryDirectory()), "night.jsonl")

    def test_values_arrive_as_given_and_the_same_call_resumes(self) -> None:
        def call() -> grapevine.Comparison:
            vary = {"env.wages": [(1, 2), (3, 4)], "env.rate": [2.0]}
            return grapevine.compare(Pay, steps=256, vary=vary, seeds=1, n_steps=16, results=self.results, verbose=False)

        comparison = call()
        (ranking,) = comparison.rankings
        self.assertEqual([(one.values["env.wages"], one.mean) for one in ranking.settings], [("(3, 4)", 428), ("(1, 2)", 412)])
        self.assertEqual((ranking.winner, ranking.settings[1].behind.mean, ranking.best.fresh.mean), (None, 16, 428))
        self.assertIn("give seeds=3 or more", str(comparison))
        self.assertIn(grapevine.load_policy(ranking.best.policy_file).predict(np.zeros(1, np.float32))[0], (0, 1))
        stored = self.results.read_bytes()
        self.assertEqual(call(), comparison)
        self.assertEqual(self.results.read_bytes(), stored)

    def test_runs_use_the_modules_as_they_were_at_the_start(self) -> None:
        folder = self.results.parent
        (folder / "wages.py").write_text("WAGE = 1")
        (folder / "study.py").write_text(EDITING)
        done = subprocess.run([sys.executable, "study.py"], cwd=folder, capture_output=True, text=True, check=False)
        self.assertEqual((done.stdout, (folder / "wages.py").read_text()), ("[1, 1] 1\n", "WAGE = 100"), done.stderr)

    def test_wrong_calls_are_refused_before_any_run(self) -> None:
        cases: list[tuple[dict[str, Any], type[Exception], str]] = [
            ({"vary": {"gamma": 0.9}}, TypeError, "a list of the values"),
            ({"vary": {"gama": [0.9]}}, TypeError, "did you mean gamma"),
            ({"vary": {"gamma": [0.9, 7]}}, ValueError, "from 0 to 1, not 7"),
            ({"vary": {"env.wage": [1, 2]}}, ValueError, "wage"),
            ({"steps": None}, TypeError, "needs an end"),
        ]
        for keywords, kind, text in cases:
            with self.subTest(text), self.assertRaisesRegex(kind, text):
                grapevine.compare(Pay, **{"steps": 256, "results": self.results, **keywords})
        self.assertFalse(os.path.exists(self.results))
