"""A run from a trained policy matches the parts of the observation by name, so a robot that gains a sensor acts as before."""

import tempfile
import unittest
from pathlib import Path

import grapevine
import gymnasium as gym
import numpy as np


class Arm(gym.Env):
    """The joints read the same for a seed, with a barometer or without."""

    action_space = gym.spaces.Box(-1, 1, (2,), np.float32)

    def __init__(self, barometer=False):
        sizes = {"joints": 2} | ({"barometer": 1} if barometer else {})
        self.observation_space = gym.spaces.Dict({name: gym.spaces.Box(-np.inf, np.inf, (n,), np.float32) for name, n in sizes.items()})

    def look(self):
        values = np.float32(self.np_random.normal([5, -30, 1_000], [1, 10, 20]))
        return {name: values[:2] if name == "joints" else values[2:] for name in self.observation_space}

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.look(), {}

    def step(self, action):
        self.steps += 1
        return self.look(), -float(np.abs(action - 0.3).sum()), self.steps == 8, False, {}


def actions_of(policy, env):
    observations = [env.reset(seed=3)[0], *(env.look() for _ in range(7))]
    return np.array([policy.predict(observation, deterministic=True)[0] for observation in observations])


class Sensors(unittest.TestCase):
    def test_a_new_sensor_keeps_the_stack_and_the_actions_and_is_normalised_at_once(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        common = {"seed": 1, "cores": 1, "verbose": False, "eval_every": 0}
        old = grapevine.train(Arm, steps=2_000, frame_stack=4, data_dir=folder / "old", **common)
        with self.assertLogs("grapevine") as logs:
            grapevine.train(Arm, env_kwargs={"barometer": True}, steps=64, data_dir=folder / "new", init_from=folder / "old", **common)
        self.assertIn("barometer is new", str(logs.output))
        start = grapevine.load_policy(next(folder.glob("new/checkpoints/start-*")), Arm(True))
        self.assertEqual(start.facts["network"]["input"], [12])
        expected = actions_of(old, Arm())
        # The starting policy's statistics already include the first observations of the new run.
        np.testing.assert_allclose(actions_of(start, Arm(True)), expected, atol=0.02 * np.ptp(expected, axis=0).min())
        (stage,) = (one for one in start.facts["observe"] if one["kind"] == "normalise")
        self.assertAlmostEqual(stage["mean"][0], 1_000, delta=30)
