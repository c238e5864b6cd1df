"""Evaluations and the summary are measured in `eval_env`. Rewards ignore the actions, so each return says where it was earned."""

import tempfile
import unittest
from typing import Any

import grapevine
import gymnasium as gym


class Wage(gym.Env[Any, Any]):
    action_space = gym.spaces.Discrete(2)

    def __init__(self, pay: int = 1, days: int = 5, signs: int = 2) -> None:
        self.pay, self.days, self.observation_space = pay, days, gym.spaces.Discrete(signs)

    def reset(self, *, seed: int | None = None, options: Any = None) -> Any:
        super().reset(seed=seed)
        self.day = 0
        return 0, {}

    def step(self, action: Any) -> Any:
        if self.pay < 0:
            raise RuntimeError("bankrupt")
        self.day += 1
        return 0, float(self.pay), self.day == self.days, False, {}


class EvalEnv(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)

    def summary(self, env: Any, **keywords: Any) -> Any:
        return grapevine.train(env, 2_000, seed=1, cores=1, verbose=False, data_dir=self.folder.name, **keywords).summary

    def test_an_instance_of_the_same_class_with_far_longer_episodes(self) -> None:
        summary = self.summary(Wage(), eval_env=Wage(pay=2, days=1_100), n_envs=1)
        self.assertEqual((summary.mean, summary.random_mean, summary.training_mean), (2_200, 2_200, 5))
        with self.assertRaisesRegex(ValueError, "give eval_env= again"):
            self.summary(Wage(), n_envs=1)

    def test_arguments_alone_override_those_of_training_and_are_remembered(self) -> None:
        for keywords in ({"eval_env_kwargs": {"pay": 3}}, {}):
            summary = self.summary(Wage, env_kwargs={"days": 4}, **keywords)
            self.assertEqual((summary.mean, summary.training_mean), (12, 4))

    def test_two_lambdas_on_one_line_stay_apart(self) -> None:
        summary = self.summary(lambda: Wage(pay=1), eval_env=lambda: Wage(pay=2))
        self.assertEqual((summary.mean, summary.training_mean), (10, 5))

    def test_a_vector_of_another_size(self) -> None:
        vector = gym.vector.SyncVectorEnv([lambda: Wage(pay=2)] * 3)
        self.assertEqual(self.summary(Wage, env_kwargs={"days": 4}, eval_env=vector, keep="best").mean, 10)

    def test_other_spaces_are_refused(self) -> None:
        with self.assertRaisesRegex(ValueError, r"observation is Discrete\(3\) here and was Discrete\(2\) in training"):
            self.summary(Wage, eval_env=lambda: Wage(signs=3))

    def test_a_later_failure_costs_a_warning(self) -> None:
        with self.assertLogs("grapevine", "WARNING") as logs:
            summary = self.summary(Wage, eval_env=lambda: Wage(pay=-1))
        self.assertIn("bankrupt", "".join(logs.output))
        self.assertEqual((summary.source, summary.reason), ("training", "steps"))
