"""A trained policy where the environment has changed a little: other bounds, a larger demand, an input that no longer is constant."""

import os
import tempfile
import unittest
from unittest import mock

import grapevine
import gymnasium as gym
import numpy as np
import onnxruntime

QUIET = {"seed": 1, "cores": 1, "eval_every": 0, "verbose": False}


class Shop(gym.Env):
    """The best order is the demand, and the room's temperature does not matter."""

    observation_space = gym.spaces.Box(0, np.inf, (2,))

    def __init__(self, demand=50, most=100, room=293.15):
        self.usual, self.room, self.action_space = demand, room, gym.spaces.Box(0.01, most, (1,))

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.seen = np.float32([self.usual * self.np_random.uniform(0.5, 1.5), self.room])
        return self.seen, {}

    def step(self, action):
        return self.seen, -abs(float(action[0] - self.seen[0])), True, False, {}


def orders(policy, *demands, room=293.15):
    return policy.predict(np.float32([[demand, room] for demand in demands]), deterministic=True)[0].ravel()


class Deployed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        home = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.enterClassContext(mock.patch.dict(os.environ, HOME=home))
        cls.policy = grapevine.train(Shop, steps=8_000, **QUIET)

    def test_a_constant_input_has_no_influence_and_is_named_once(self):
        usual = orders(self.policy, 30, 70)
        with self.assertLogs("grapevine") as logs:
            for room in (293.16, 400):
                np.testing.assert_array_equal(orders(self.policy, 30, 70, room=room), usual)
        self.assertEqual(len(logs.output), 1)
        self.assertIn("observation[1] was always 293.15 in training, and is 293.16 now", logs.output[0])

    def test_onnx_agrees_and_stays_inside_the_box(self):
        with tempfile.TemporaryDirectory() as folder:
            self.policy.save(path := os.path.join(folder, "policy.onnx"))
            (actions,) = onnxruntime.InferenceSession(path).run(["action"], {"observation": np.float32([[-500, 300], [50, 300], [500, 300]])})
        np.testing.assert_allclose(actions.ravel(), orders(self.policy, -500, 50, 500), atol=1e-3)
        self.assertTrue(all(map(Shop().action_space.contains, actions)))

    def test_wider_bounds_do_not_stretch_actions_and_narrower_ones_clip_them(self):
        changed = {"most": 200, "room": 293.16}
        means = [self.policy.evaluate(episodes=20, seed=1, env_kwargs=each).mean for each in ({}, changed)]
        self.assertAlmostEqual(*means, places=3)
        tuned = grapevine.train(Shop, steps=128, env_kwargs=changed, init_from=self.policy.data_dir, learning_rate=1e-9, **QUIET)
        np.testing.assert_allclose(orders(tuned, 30, 70, room=293.16), orders(self.policy, 30, 70), atol=1)
        self.assertEqual(orders(grapevine.load_policy(self.policy.data_dir, Shop(most=40)), 70), 40)

    def test_fine_tuning_leaves_a_useful_range_that_no_longer_serves(self):
        small = grapevine.train(Shop, steps=5_000, env_kwargs={"demand": 5, "most": 1_000}, **QUIET)
        self.assertTrue(any("reach" in wrapper["options"] for wrapper in small.facts["wrappers"]))
        tuned = grapevine.train(Shop, steps=30_000, env_kwargs={"demand": 400, "most": 1_000}, init_from=small.data_dir, **QUIET)
        np.testing.assert_allclose(orders(tuned, 300, 500), [300, 500], atol=30)
