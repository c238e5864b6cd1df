"""An ONNX model, fed only as its metadata says, plays whole episodes as `predict` does."""

import functools
import json
import operator
import tempfile
import unittest
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import grapevine
import gymnasium
import numpy as np
import onnxruntime
from gymnasium import spaces

STEPS = 6
QUIET: dict[str, Any] = {"seed": 1, "n_envs": 1, "cores": 1, "eval_every": 0, "verbose": False}
TORQUE = spaces.Box(100, 300, (2,))
# Each space with the axes of its rows and columns.
CAMERAS = {
    "colour": (spaces.Box(0, 255, (18, 20, 3), np.uint8), (0, 1)),
    "planes": (spaces.Box(0, 255, (3, 18, 20), np.uint8), (1, 2)),
    "float_planes": (spaces.Box(0, 1, (4, 18, 20)), (1, 2)),
    "frames": (spaces.Box(0, 255, (2, 18, 20, 3), np.uint8), (1, 2)),
    "frames_of_planes": (spaces.Box(0, 255, (2, 3, 18, 20), np.uint8), (2, 3)),
    "depth": (spaces.Box(0, 65_535, (18, 20), np.uint16), (0, 1)),
    "range": (spaces.Box(0, np.inf, (18, 20)), (0, 1)),
}
HOLES = {"depth": [0, 0, 0], "range": [0, np.inf, np.nan]}


class Shown(gymnasium.Env[Any, Any]):
    """Shows random observations. The part `position` lies far from the origin, and `cameras` show smooth images."""

    def look(self) -> Any:
        seen = self.observation_space.sample()
        if isinstance(seen, dict) and "position" in seen:
            seen["position"] = 5_334_000 + self.np_random.uniform(-0.1, 0.1, 2)
        if isinstance(seen, dict) and "cameras" in seen:
            seen["cameras"] = {name: self.image(name) for name in CAMERAS}
        return seen

    def image(self, name: str) -> Any:
        """A depth image has holes."""
        space, (rows, columns) = CAMERAS[name]
        places = np.indices(space.shape)
        phases = self.np_random.uniform(0, 6, [1 if axis in (rows, columns) else length for axis, length in enumerate(space.shape)])
        image = (0.5 + 0.4 * np.sin(0.2 * places[rows] + 0.15 * places[columns] + phases)) * min(space.high.max(), 4_000)
        if name in HOLES:
            image[self.np_random.integers(4), :3] = HOLES[name]
        return image.astype(space.dtype)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.observation_space.seed(int(self.np_random.integers(1_000)))
        self.age = 0
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.age += 1
        return self.look(), self.np_random.random(), self.age == STEPS, False, {}


def shown(observations: Any, actions: Any) -> type[Shown]:
    class WithSpaces(Shown):
        def __init__(self, token: str = "") -> None:
            self.observation_space, self.action_space = observations, actions

    return WithSpaces


def at(value: Any, key: Sequence[Any]) -> Any:
    return functools.reduce(operator.getitem, key, value)


def named_input(described: dict[str, Any], observation: Any) -> Any:
    """No cast is made, so ONNX Runtime checks that the model takes the environment's own type."""
    value = at(observation, described["key"])
    if not described["shape"] or not isinstance(described["shape"][0], str):
        return np.asarray(value)[None]
    rows = [at(row, described.get("column", ())) for row in value]
    return np.array(rows, described["dtype"]).reshape(1, len(rows), *described["shape"][1:])


def flat_input(described: dict[str, Any], space: Any, episode: list[Any], actions: list[Any]) -> Any:
    """The input `observation` at the last step of `episode`, as docs/onnx.md builds it."""
    row = []
    for part in described["parts"]:
        if "action" in part:
            low, high = np.transpose(part["action"]["bounds"])
            scaled = [0 * low] * part["frames"] + [(2 * action - low - high) / (high - low) for action in actions]
            row.append(np.ravel(scaled[-part["frames"] :]))
            continue
        last = ([episode[0]] * part["frames"] + episode)[-part["frames"] :]
        frames = [np.reshape(spaces.flatten(at(space, part["key"]), at(seen, part["key"])), part["shape"]) for seen in last]
        row.append(np.concatenate(frames, part["axis"]).transpose(part.get("transpose") or range(len(part["shape"]))).ravel())
    return np.concatenate(row).astype(described["dtype"]).reshape(1, *described["shape"])


def opened(path: Path) -> tuple[Any, dict[str, Any]]:
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    model = onnxruntime.InferenceSession(path, options)
    return model, json.loads(model.get_modelmeta().custom_metadata_map["grapevine"])


class NamedInputs(unittest.TestCase):
    def played(self, observations: Any, actions: Any = TORQUE, **arguments: Any) -> dict[str, Any]:
        """Compares the named model with `predict` over three episodes, and returns its description."""
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = shown(observations, actions)()
        self.policy = grapevine.train(type(self.env), 64, data_dir=self.folder / "run", **QUIET, **arguments)
        self.policy.save(self.folder / "named.onnx", inputs="named")
        model, about = opened(self.folder / "named.onnx")
        # A barely trained policy may have done better with sampled actions, and then the greedy ones are among the other outputs.
        greedy = [each for each in about["actions"] + about["outputs"] if "key" in each and not each["name"].startswith("sampled_action")]
        self.assertEqual(len(greedy), len(about["actions"]))
        for seed in range(3):
            observation, _ = self.env.reset(seed=seed)
            self.policy.reset()
            state = {each["name"]: np.zeros((1, *each["shape"]), each["dtype"]) for each in about["state"]}
            for _ in range(STEPS):
                inputs = {each["name"]: named_input(each, observation) for each in about["inputs"]}
                outputs = dict(zip((each.name for each in model.get_outputs()), model.run(None, inputs | state), strict=True))
                state = {each["name"]: outputs[each["next"]] for each in about["state"]}
                if "mean" in outputs and isinstance(actions, spaces.Box) and actions.shape == (1,):
                    np.testing.assert_allclose(outputs["mean"][0], self.policy.mean_and_std(observation)[0], rtol=1e-4, atol=1e-6)
                action = self.policy.predict(observation, deterministic=True)[0]
                for each in greedy:
                    got, space = outputs[each["name"]][0], at(actions, each["key"])
                    self.assertEqual((got.dtype, got.shape), (space.dtype, space.shape))
                    np.testing.assert_allclose(got, at(action, each["key"]), rtol=1e-6, atol=1e-6)
                observation = self.env.step(action)[0]
        return about

    def check_flat(self) -> None:
        """The flat model of the last policy, which has one continuous action, is told apart by a warning and laid out as it says."""
        with self.assertLogs("grapevine") as logs:
            self.policy.save(self.folder / "flat.onnx")
        self.assertIn('With inputs="named", the model', logs.output[0])
        model, about = opened(self.folder / "flat.onnx")
        self.policy.reset()
        episode, actions = [self.env.reset(seed=5)[0]], []
        for _ in range(STEPS):
            (mean,) = model.run(["mean"], {"observation": flat_input(about["inputs"][0], self.env.observation_space, episode, actions)})
            np.testing.assert_allclose(mean[0], self.policy.mean_and_std(episode[-1])[0], rtol=1e-4, atol=1e-6)
            actions.append(self.policy.predict(episode[-1], deterministic=True)[0])
            episode.append(self.env.step(actions[-1])[0])

    def test_cameras_beside_readings(self) -> None:
        cameras = {name: space for name, (space, _) in CAMERAS.items()}
        arm = spaces.Tuple([spaces.Box(-50, 200, (3,)), spaces.Discrete(3, start=-1)])
        observations = spaces.Dict(cameras=spaces.Dict(cameras), arm=arm, position=spaces.Box(-np.inf, np.inf, (2,), np.float64))
        about = self.played(observations, spaces.Box(-1, 1, (1,)), frame_stack=3, action_history=2, env_kwargs={"token": "hunter2"})
        self.assertIn("offsets", self.policy.facts)
        self.assertEqual([stage["kind"] for stage in self.policy.facts["observe"]].count("image"), len(CAMERAS))
        self.assertIn({"name": "cameras.depth", "dtype": "uint16", "shape": [18, 20], "key": ["cameras", "depth"]}, about["inputs"])
        self.assertEqual(
            [(each["name"], each["next"]) for each in about["state"]], [("history", "next_history"), ("last_action", "next_last_action")]
        )
        self.check_flat()
        for name in ("named.onnx", "flat.onnx"):
            self.assertNotRegex((self.folder / name).read_bytes(), b"hunter2|token")

    def test_a_single_camera_with_its_channels_first(self) -> None:
        about = self.played(spaces.Box(0, 255, (3, 10, 12), np.uint8), spaces.Box(-1, 1, (1,)), frame_stack=2)
        self.assertEqual(about["inputs"], [{"name": "observation", "dtype": "uint8", "shape": [3, 10, 12], "key": []}])
        self.check_flat()

    def test_no_model_asks_for_the_parts_of_the_critic(self) -> None:
        parts = {
            "a_state": spaces.Box(-9, 9, (4,)),
            "camera": CAMERAS["planes"][0],
            "position": spaces.Box(-np.inf, np.inf, (2,), np.float64),
        }
        stack = {"camera": 2, "position": 3}
        about = self.played(spaces.Dict(parts), spaces.Box(-1, 1, (1,)), critic_only=["a_state"], frame_stack=stack, action_history=1)
        self.assertEqual([each["name"] for each in about["inputs"]], ["camera", "position"])
        self.check_flat()

    def test_a_stack_of_readings_for_sac(self) -> None:
        discrete = {"gears": spaces.MultiDiscrete([[2, 3], [4, 2]], start=[[1, -1], [0, 7]]), "switches": spaces.MultiBinary(3)}
        boxes = {
            "joints": spaces.Box(-9, 9, (2, 3), np.float16),
            "contact": spaces.Box(0, 1, (2,), np.bool_),
            "speed": spaces.Box(0, 9, ()),
        }
        self.played(spaces.Dict(discrete | boxes), spaces.Box(-1, 1, (1,)), algo="sac", frame_stack=4)
        self.check_flat()

    def test_parts_keep_names_that_the_model_uses_itself(self) -> None:
        names = ["memory", "next_memory", "history", "action", "mean", "logStd", "value", "t0", "t9", "c1"]
        about = self.played(spaces.Dict({name: spaces.Box(-9, 9, (2,)) for name in names}), memory=8, frame_stack=2)
        self.assertCountEqual([each["name"] for each in about["inputs"]], names)
        self.assertEqual([each["name"] for each in about["state"]], ["history_", "memory_"])

    def test_sequences_and_a_mask(self) -> None:
        jobs = spaces.Sequence(spaces.Dict(size=spaces.Box(0, 50, (2,)), kind=spaces.Discrete(3)))
        parts = {"jobs": jobs, "cars": spaces.Sequence(spaces.Box(-9, 9, (3,)), stack=True), "clock": spaces.Box(0, 24, (1,))}
        about = self.played(spaces.Dict(parts | {"action_mask": spaces.MultiBinary(5)}), spaces.Discrete(5, start=2), max_rows=64)
        self.assertCountEqual([each["name"] for each in about["inputs"]], ["jobs.size", "jobs.kind", "cars", "clock", "action_mask"])

    def test_each_part_of_an_action_is_an_output(self) -> None:
        wheels = spaces.Tuple([spaces.Box(0.1, 0.3, (2, 1), np.float64), spaces.Box(0, 5_000, (1,), np.int32)])
        actions = spaces.Dict(wheels=wheels, gear=spaces.Discrete(3, start=-1), lamps=spaces.MultiBinary(2))
        about = self.played(spaces.Discrete(7, start=3), actions)
        self.assertCountEqual([each["key"] for each in about["actions"]], [["wheels", 0], ["wheels", 1], ["gear"], ["lamps"]])
        model, _ = opened(self.folder / "named.onnx")
        for outside in (2, 10):
            with self.assertRaisesRegex(Exception, "the input observation has a value outside its space"):
                model.run(None, {each["name"]: named_input(each, outside) for each in about["inputs"]})
        with self.assertRaisesRegex(ValueError, "Only an ONNX model has named inputs"):
            self.policy.save(self.folder / "policy.safetensors", inputs="named")
