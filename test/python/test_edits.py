"""A run of `train` goes on after an edit of its environment that the user accepts."""

import ast
import os
import pathlib
import re
import tempfile
import unittest
from typing import Any
from unittest import mock

import grapevine
from grapevine._training.pickling import pickled

QUIET: dict[str, Any] = {"steps": 200, "cores": 1, "verbose": False}

PAY = """
import gymnasium as gym
import numpy as np

LOG = []
FACTOR = 1


class Pay(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 1, (1,)), gym.spaces.Discrete(2)

    def __init__(self, path=None, prize=0):
        self.prize = prize if path is None else float(open(path).read())

    def reset(self, *, seed=None, options=None):
        return np.zeros(1, np.float32), {}

    def step(self, action):
        LOG.append(action)
        return np.zeros(1, np.float32), float(FACTOR * self.prize), True, False, {}
"""


def cell() -> dict[str, Any]:
    """The globals of code that has no source file, as at Python's prompt."""
    names: dict[str, Any] = {"__name__": "__main__"}
    exec(PAY, names)  # noqa: S102
    return names


class Edits(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, HOME=str(self.folder)))
        self.quiet = {**QUIET, "data_dir": self.folder / "run"}

    def test_a_changed_value_is_refused_with_a_call_that_keeps_the_settings_and_can_be_accepted(self) -> None:
        names = cell()
        first = grapevine.train(names["Pay"], gamma=0.5, seed=4, env_kwargs={"prize": 100}, **self.quiet)
        names["FACTOR"] = 2
        with self.assertRaisesRegex(ValueError, r'is 200 here and 100 .* add accept="environment_differs"\.$') as refusal:
            grapevine.train(names["Pay"], **self.quiet)
        call = ast.parse(f"f({re.findall('`(.*)`', str(refusal.exception))[0]})", mode="eval").body
        assert isinstance(call, ast.Call)
        printed = {keyword.arg: ast.literal_eval(keyword.value) for keyword in call.keywords}
        folders = {"init_from": str(self.folder / "run"), "data_dir": str(self.folder / "run-2")}
        self.assertEqual(printed, {"algo": "ppo", "seed": 4, "gamma": 0.5, "env_kwargs": {"prize": 100}, **folders})
        with self.assertLogs("grapevine"):
            grapevine.train(names["Pay"], accept="environment_differs", **self.quiet)
        again = grapevine.train(names["Pay"], **self.quiet)
        self.assertEqual((again.facts["run"], again.facts["returnMean"]), (first.facts["run"], 200))

    def test_the_file_of_an_argument_may_be_edited(self) -> None:
        env, prize = self.folder / "pay.py", self.folder / "prize.txt"
        env.write_text(PAY)
        prize.write_text("100")
        call: dict[str, Any] = {"env_kwargs": {"path": str(prize)}, **self.quiet}
        first = grapevine.train(env, **call)
        prize.write_text("1")
        with self.assertRaisesRegex(ValueError, "The file of path has changed"):
            grapevine.train(env, **call)
        with self.assertLogs("grapevine"):
            grapevine.train(env, accept="environment_differs", **call)
        again = grapevine.train(env, **call)
        with self.assertNoLogs("grapevine"):
            self.assertEqual((again.facts["run"], again.evaluate(episodes=1).mean), (first.facts["run"], 1))
        prize.write_text("2")
        with self.assertRaisesRegex(ValueError, "since the last edit was accepted"):
            grapevine.train(env, **call)

    def test_an_episode_that_fills_a_log_is_no_edit(self) -> None:
        names = cell()
        before = pickled(names["Pay"]).digest
        names["Pay"]().step(1)
        self.assertEqual((names["LOG"], pickled(names["Pay"]).digest), ([1], before))
        names["FACTOR"] = 2
        self.assertNotEqual(pickled(names["Pay"]).digest, before)


if __name__ == "__main__":
    unittest.main()
