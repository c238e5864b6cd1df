"""
For generated observation spaces, training's engine, `predict`, the saved file and the ONNX model take the same action. The ONNX model is fed as
docs/policies.md says. GRAPEVINE_SPACES=N tries N seeds in place of the usual few.
"""

import os
import tempfile
import unittest
from pathlib import Path

import grapevine
import gymnasium
import numpy as np
import onnxruntime
from gymnasium import spaces

SEEDS = range(int(os.environ.get("GRAPEVINE_SPACES", "4")))
STEPS = 6


def generated_leaves(random):
    """One of each kind, as (space, the axis of its channels or None), in random sizes."""

    def number(least, most):
        return int(random.integers(least, most + 1))

    def layouts(least, most, low, high, dtype):
        height = number(least, most)
        width, channels = height + number(0, 2), number(1, 3)
        shapes = [((channels, height, width), 0), ((height, width, channels), 2), ((height, width), 2)]
        return [(spaces.Box(low, high, shape, dtype), axis) for shape, axis in shapes]

    vectors = [
        spaces.Box(-50, 200, (number(1, 4),)),
        spaces.Box(-np.inf, np.inf, (2, number(1, 3)), np.float64),
        spaces.Discrete(number(2, 5), start=number(-2, 2)),
        spaces.MultiDiscrete([number(2, 4), number(2, 4)]),
        spaces.MultiBinary(number(1, 4)),
    ]
    grids = [*layouts(6, 8, 0, 1, np.int8), *layouts(8, 9, -30, 70, np.float32)]
    return [*layouts(8, 18, 0, 255, np.uint8), *grids, *((space, None) for space in vectors)]


def generated_case(seed):
    """The space, its leaves in flattened order, and the arguments of `train`. Every fourth space is a single leaf."""
    random = np.random.default_rng(seed)
    leaves = generated_leaves(random)
    # The first three are images.
    leaves = leaves[3:] if seed % 4 == 2 else leaves
    leaves = [leaves[i] for i in random.permutation(len(leaves))[: 1 if seed % 4 == 3 else None]]
    parts = [space for space, _ in leaves]
    nested = [(f"part{9 - i}", part) for i, part in enumerate(parts[2:])]
    space = parts[0] if len(parts) == 1 else spaces.Dict([("pair", spaces.Tuple(parts[:2])), *nested])
    algo = "ppo" if seed < 4 or seed % 3 == 0 else ["a2c", "sac"][seed % 2]
    return space, leaves, {"algo": algo, "frame_stack": 1 if seed % 4 == 0 else int(random.integers(2, 4))}


def environment_with(space):
    class Shown(gymnasium.Env):
        """Every episode shows the same observations, and an action is its own reward."""

        observation_space, action_space = space, spaces.Box(-1, 1, (1,))

        def reset(self, *, seed=None, options=None):
            self.observation_space.seed(1)
            self.age = 0
            return self.observation_space.sample(), {}

        def step(self, action):
            self.age += 1
            return self.observation_space.sample(), float(action[0]), self.age == STEPS, False, {}

    return Shown


def onnx_input(policy, shape, space, leaves, observations):
    """Of the last of an episode's `observations`."""
    wrappers = policy.facts["wrappers"]
    frames = next((wrapper["options"].get("frames") or max(wrapper["options"]["parts"].values()) for wrapper in wrappers if wrapper["id"] == "frameStack"), 1)
    grids = {wrapper["options"]["part"] for wrapper in wrappers if wrapper["id"] == "grid"}
    tables = {wrapper["options"]["part"] for wrapper in wrappers if wrapper["id"] == "table"}
    images = {i for i, (leaf, _) in enumerate(leaves) if leaf.dtype == np.uint8}
    ends = np.cumsum([spaces.flatdim(leaf) for leaf, _ in leaves])[:-1]
    history = [np.split(spaces.flatten(space, seen), ends) for seen in ([observations[0]] * frames + observations)[-frames:]]
    row = []
    for i, (leaf, axis) in enumerate(leaves):
        own = [parts[i] for parts in (history[-1:] if i in tables else history)]
        if i in images | grids or (len(shape) == 3 and len(leaf.shape) == 3):
            axis = axis if i in images | grids else 2
            joined = np.concatenate([np.atleast_3d(frame.reshape(leaf.shape)) for frame in own], axis=axis)
            own = [np.moveaxis(joined, axis, 2) if len(shape) == 3 else joined]
        row.extend(frame.reshape(-1) for frame in own)
    return np.float32(np.concatenate(row)).reshape(1, *shape)


def acting_in(space):
    class Acting(gymnasium.Env):
        observation_space, action_space = spaces.Box(-9, 9, (3,)), space

        def reset(self, *, seed=None, options=None):
            return self.observation_space.sample(), {}

        def step(self, action):
            return self.observation_space.sample(), 0.0, True, False, {}

    return Acting


class Actions(unittest.TestCase):
    def test_the_output_action_is_that_of_predict(self):
        grid = spaces.MultiDiscrete([[2, 3], [4, 5]], start=[[1, -1], [0, 7]])
        boxes = spaces.Box(15, 25, (2, 1)), spaces.Box(-np.inf, np.inf, (1,)), spaces.Box(0, 5_000, (1,), int), spaces.Box(3, 6, (2,), int)
        observations = np.random.default_rng(0).uniform(-9, 9, (20, 3)).astype("f4")
        for space in (grid, spaces.Tuple([*boxes, spaces.Discrete(3, start=-1), spaces.MultiBinary(2)])):
            with self.subTest(space=space), tempfile.TemporaryDirectory() as folder:
                policy = grapevine.train(acting_in(space), 64, data_dir=Path(folder, "run"), seed=1, n_envs=1, verbose=False)
                policy.save(f"{folder}/policy.onnx")
                (actions,) = onnxruntime.InferenceSession(f"{folder}/policy.onnx").run(["action"], {"observation": observations})
                self.assertEqual(actions.dtype, np.int64 if space is grid else np.float32)
                for action, observation in zip(actions, observations):
                    predicted = policy.predict(observation, deterministic=True)[0]
                    np.testing.assert_allclose(action, predicted if space is grid else np.concatenate(predicted, axis=None), rtol=1e-5, atol=1e-5)


class GeneratedSpaces(unittest.TestCase):
    def test_every_export_acts_as_training_does(self):
        for seed in SEEDS:
            space, leaves, arguments = generated_case(seed)
            with self.subTest(seed=seed, space=space, **arguments), tempfile.TemporaryDirectory() as folder:
                self.check(Path(folder), space, leaves, arguments)

    def check(self, folder, space, leaves, arguments):
        shown = environment_with(space)
        policy = grapevine.train(shown, 64, data_dir=folder / "run", seed=1, n_envs=1, verbose=False, **arguments)
        for name in ("policy.onnx", "policy.safetensors"):
            policy.save(folder / name)
        loaded = grapevine.load_policy(folder / "policy.safetensors")
        session = onnxruntime.InferenceSession(str(folder / "policy.onnx"))
        shape = session.get_inputs()[0].shape[1:]

        env = shown()
        observations, actions = [env.reset()[0]], []
        for _ in range(STEPS):
            mean, _ = policy.mean_and_std(observations[-1])
            (of_onnx,) = session.run(["mean"], {"observation": onnx_input(policy, shape, space, leaves, observations)})
            np.testing.assert_allclose(of_onnx[0], mean, rtol=1e-4, atol=1e-6)
            actions.append(policy.predict(observations[-1], deterministic=True)[0])
            np.testing.assert_array_equal(loaded.predict(observations[-1], deterministic=True)[0], actions[-1])
            observations.append(env.step(actions[-1])[0])
        self.assertAlmostEqual(policy.evaluate(episodes=1).mean, float(np.sum(actions)), delta=1e-5)
