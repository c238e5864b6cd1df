"""Images with holes, and frames that the environment has stacked, are read alike in training, by `predict` and by ONNX models."""

import tempfile
import unittest
from pathlib import Path
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np
from test_named_inputs import flat_input, named_input, opened

QUIET: dict[str, Any] = {"seed": 1, "cores": 1, "eval_every": 0, "verbose": False}
SPACES = {
    "depth": gym.spaces.Box(0, np.inf, (12, 16), np.float32),
    "frames": gym.spaces.Box(0, 255, (2, 12, 16, 3), np.uint8),
    "jobs": gym.spaces.Box(-np.inf, np.inf, (20, 12), np.float32),
}


class Robot(gym.Env[Any, Any]):
    """A square drifts before a wall. From the step `breaks_at` of an episode on, the table of jobs has a NaN."""

    action_space = gym.spaces.Box(-1, 1, (1,))

    def __init__(self, parts: str, breaks_at: int = 99) -> None:
        self.parts, self.breaks_at = parts.split(), breaks_at
        own = {name: SPACES[name] for name in self.parts}
        self.observation_space = gym.spaces.Dict(own) if len(own) > 1 else own[parts]

    def square(self, step: int) -> Any:
        mask = np.zeros((12, 16), bool)
        mask[self.row : self.row + 4, max(step, 0) : max(step, 0) + 4] = True
        return mask

    def look(self) -> Any:
        depth = np.where(self.square(self.age), 3800, 4000).astype(np.float32)
        depth.flat[self.np_random.choice(depth.size, 6)] = [np.nan, np.inf, 0] * 2
        frames = [np.where(self.square(self.age - ago)[..., None], [10, 90, 50], [250, 240, 230]) for ago in (1, 0)]
        jobs = self.np_random.normal(size=(20, 12)).astype(np.float32)
        jobs[3, 3] = np.nan if self.age >= self.breaks_at else 0
        seen = {"depth": depth, "frames": np.array(frames, np.uint8), "jobs": jobs}
        return {name: seen[name] for name in self.parts} if len(self.parts) > 1 else seen[self.parts[0]]

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.age, self.row = 0, int(self.np_random.integers(8))
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.age += 1
        return self.look(), -abs(float(action[0]) - self.row / 8), self.age == 6, False, {}


class Images(unittest.TestCase):
    def trained(self, parts: str, **arguments: Any) -> Any:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        return grapevine.train(Robot, 64, env_kwargs={"parts": parts}, data_dir=self.folder / "run", **QUIET, **arguments)

    def check_models(self, policy: Any, env: Robot) -> None:
        """The last observation is far outside what the rehearsal saw."""
        with self.assertLogs("grapevine") if "frameStack" in str(policy.facts["wrappers"]) else self.assertNoLogs("grapevine"):
            policy.save(self.folder / "flat.onnx")
        policy.save(self.folder / "named.onnx", inputs="named")
        (flat, about_flat), (named, about) = opened(self.folder / "flat.onnx"), opened(self.folder / "named.onnx")
        episode = [env.reset(seed=3)[0], *(env.step([0])[0] for _ in range(3))]
        if isinstance(episode[-1], dict):
            episode[-1]["depth"][:6] = 500
        state = {each["name"]: np.zeros((1, *each["shape"]), each["dtype"]) for each in about["state"]}
        policy.reset()
        for step, observation in enumerate(episode):
            inputs = {each["name"]: named_input(each, observation) for each in about["inputs"]}
            outputs = dict(zip((each.name for each in named.get_outputs()), named.run(None, inputs | state), strict=True))
            state = {each["name"]: outputs[each["next"]] for each in about["state"]}
            (mean,) = flat.run(["mean"], {"observation": flat_input(about_flat["inputs"][0], env.observation_space, episode[: step + 1], [])})
            expected = policy.mean_and_std(observation)[0]
            self.assertTrue(np.isfinite(expected).all())
            np.testing.assert_allclose([mean[0], outputs["mean"][0]], [expected] * 2, rtol=1e-3, atol=1e-6)
            policy.predict(observation)

    def test_depth_with_holes_beside_colour_frames(self) -> None:
        shown = grapevine.record(Robot("depth frames"), lambda _: np.float32([0.5]), episodes=4)
        policy = self.trained("depth frames", n_envs=2, demonstrations=shown)
        self.assertEqual(
            [wrapper["options"] for wrapper in policy.facts["wrappers"] if wrapper["id"] == "image"],
            [
                {"part": 0, "height": 12, "width": 16, "centre": 4000, "spread": 200, "fill": 4050},
                {"part": 1, "height": 12, "width": 16, "planes": 2, "frames": 2, "centre": [250, 240, 230], "spread": [240, 150, 180]},
            ],
        )
        self.assertTrue(np.isfinite(policy.evaluate(episodes=2).mean))
        self.check_models(policy, Robot("depth frames"))

    def test_a_single_instance_is_measured_by_its_first_observation(self) -> None:
        policy = self.trained("frames", n_envs=1)
        self.assertEqual(policy.facts["network"]["input"], [12, 16, 6])
        self.assertEqual(policy.facts["wrappers"][0]["options"]["centre"], [250, 240, 230])
        self.check_models(policy, Robot("frames"))

    def test_a_table_must_be_finite(self) -> None:
        policy, broken = self.trained("depth jobs", n_envs=2), Robot("depth jobs", breaks_at=0)
        with self.assertRaisesRegex(ValueError, 'Element 39 in "jobs" .* not a finite number'):
            policy.predict(broken.reset(seed=0)[0])
        with self.assertRaisesRegex((ValueError, grapevine.TrainingError), 'failed in episode.*NaN or infinity in "jobs"'):
            policy.evaluate(env=Robot("depth jobs", breaks_at=3), episodes=2)
        with self.assertRaisesRegex(ValueError, 'NaN or infinity in "jobs".*observation_layout'):
            grapevine.train(Robot, 64, env_kwargs={"parts": "depth jobs", "breaks_at": 3}, data_dir=self.folder / "other", **QUIET)


if __name__ == "__main__":
    unittest.main()
