"""Which policy `train` returns after cloning or fine-tuning, and where a time limit cuts a task that goes on."""

import tempfile
import unittest
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np


class Cart(gym.Env[Any, Any]):
    """Costs the distance from a ball, and is truncated after 25 steps."""

    observation_space = gym.spaces.Box(-np.inf, np.inf, (3,), np.float32)
    action_space = gym.spaces.Box(-1, 1, (1,), np.float32)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.x, self.ball = self.np_random.uniform([-0.3, -0.6], [0.3, 0.6])
        self.v, self.t = 0.0, 0
        return np.array([self.x, self.v, self.ball], np.float32), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.v += 0.05 * (8 * float(np.clip(action[0], -1, 1)) - self.v)
        self.x, self.t = min(max(self.x + 0.05 * self.v, -1.2), 1.2), self.t + 1
        return np.array([self.x, self.v, self.ball], np.float32), -abs(self.x - self.ball), False, self.t == 25, {}


class Machine(gym.Env[Any, Any]):
    """Earns 1 on five working days, and is worn after Friday. A service costs 1 on Sunday, and 7 on other days. An episode is a week."""

    observation_space = gym.spaces.Box(0, 6, (2,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.weekday, self.worn = 0, bool(self.np_random.integers(2))
        return np.array([self.weekday, self.worn], np.float32), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        reward = float(self.weekday < 5 and not self.worn) - action * (1 if self.weekday == 6 else 7)
        self.worn = (self.worn or self.weekday == 4) and action == 0
        self.weekday = (self.weekday + 1) % 7
        return np.array([self.weekday, self.worn], np.float32), float(reward), False, self.weekday == 0, {}


class Best(unittest.TestCase):
    def train(self, env: Any, **keywords: Any) -> Any:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return grapevine.train(env, seed=3, cores=1, verbose=False, data_dir=folder.name, **keywords)

    def test_a_clone_that_a_short_training_spoils_is_returned(self) -> None:
        shown = grapevine.record(Cart, lambda seen: np.clip([4 * (seen[2] - seen[0]) - seen[1]], -1, 1), episodes=40)
        clone = self.train(Cart, steps=1_500, demonstrations=shown, learning_rate=0.3)
        self.assertEqual((clone.summary.start.verdict, clone.summary.start.is_kept, clone.facts["steps"]), ("worse", True, 0))
        self.assertGreater(clone.evaluate(episodes=50, seed=0).mean, -2)
        self.assertNotIn("train for longer", str(clone.summary))

        # Without a final evaluation, the policies are compared when they are loaded.
        tuned = self.train(Cart, steps=1_500, init_from=clone.data_dir, learning_rate=0.3, eval_every=0, keep="best")
        self.assertEqual((tuned.summary.start.is_kept, tuned.facts["steps"]), (True, 0))
        self.assertIn("Training made the policy worse", str(tuned.summary))

    def test_a_policy_that_saves_the_service_does_not_win(self) -> None:
        policy = self.train(Machine, steps=60_000, ent_coef=0.02, keep="best")
        env, total = Machine(), 0.0
        observation, _ = env.reset(seed=0)
        for _ in range(52 * 7):
            observation, reward, *_ = env.step(int(policy.predict(observation, deterministic=True)[0]))
            total += reward
        self.assertGreater(total / 52, 3.8)
