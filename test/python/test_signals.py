"""Action bounds that ClipAction hides, and observations that float32 would round, from the environment to an export."""

import tempfile
import unittest
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np
import onnxruntime  # type: ignore[import-untyped]
from grapevine._spaces import bridge
from gymnasium import wrappers

NORTH = 5_334_000.1
SHORT: dict[str, Any] = {"seed": 1, "cores": 1, "eval_every": 0, "verbose": False}


class Room(gym.Env[Any, Any]):
    observation_space, action_space = gym.spaces.Box(-1, 1, (1,)), gym.spaces.Box(15, 30, (1,))

    def reset(self, *, seed: int | None = None, options: Any = None) -> Any:
        super().reset(seed=seed)
        return np.zeros(1, np.float32), {}

    def step(self, action: Any) -> Any:
        return np.zeros(1, np.float32), float(action[0]), True, False, {}


class Counted(gym.Wrapper[Any, Any, Any, Any]):
    def step(self, action: Any) -> Any:
        *rest, info = super().step(action)
        return *rest, {**info, "step": float(action[0])}


class Scaled(gym.Wrapper[Any, Any, Any, Any]):
    def step(self, action: Any) -> Any:
        action = 22.5 + 7.5 * action
        return self.env.step(action)


def clipped() -> Any:
    return wrappers.ClipAction(Room())


class Lane(gym.Env[Any, Any]):
    """The right action is the side on which the position lies. With `apart`, half of the episodes play that much further north."""

    action_space = gym.spaces.Discrete(2)
    observation_space = gym.spaces.Box(-np.inf, np.inf, (1,), np.float64)

    def __init__(self, north: float = NORTH, apart: float = 0) -> None:
        self.north, self.apart = north, apart

    def reset(self, *, seed: int | None = None, options: Any = None) -> Any:
        super().reset(seed=seed)
        self.steps, self.middle = 0, self.north + self.apart * self.np_random.integers(2)
        return self.observe(), {}

    def observe(self) -> Any:
        self.side = self.np_random.uniform(-0.1, 0.1)
        return np.array([self.middle + self.side])

    def step(self, action: Any) -> Any:
        self.steps, reward = self.steps + 1, float(action == (self.side > 0))
        return self.observe(), reward, self.steps == 10, False, {}


class Convoy(Lane):
    observation_space: Any = gym.spaces.Dict(cars=gym.spaces.Sequence(Lane.observation_space, stack=True), own=Lane.observation_space)

    def observe(self) -> Any:
        own = super().observe()
        return {"cars": np.array([own] * (1 + self.steps % 2)), "own": own}


class Bounds(unittest.TestCase):
    def bounds(self, env: Any) -> list[float]:
        self.addCleanup(env.close)
        space = bridge("clipped").enforced_space(env, getattr(env, "single_action_space", env.action_space))
        return [space.low.item(), space.high.item()]

    def test_the_bounds_inside_clip_action_count(self) -> None:
        for env in (
            clipped(),
            wrappers.ClipAction(clipped()),
            Counted(wrappers.RecordEpisodeStatistics(wrappers.ClipReward(wrappers.TimeLimit(wrappers.FlattenObservation(clipped()), 5), 0, 1))),
            wrappers.vector.RecordEpisodeStatistics(wrappers.vector.ClipAction(gym.vector.SyncVectorEnv([Room]))),
            gym.vector.SyncVectorEnv([clipped]),
            gym.vector.AsyncVectorEnv([clipped]),
        ):
            self.assertEqual(self.bounds(env), [15, 30], env)
        self.assertEqual(self.bounds(wrappers.ClipAction(wrappers.RescaleAction(Room(), np.float32(-2), np.float32(2)))), [-2, 2])

    def test_they_do_not_count_behind_a_wrapper_that_changes_the_action(self) -> None:
        for env in (Scaled(clipped()), wrappers.TransformAction(clipped(), lambda action: 22.5 + action, None)):
            self.assertEqual(self.bounds(env), [-np.inf, np.inf], env)

    def test_ppo_and_sac_act_within_them(self) -> None:
        for algo in ("ppo", "sac"):
            with tempfile.TemporaryDirectory() as folder:
                policy = grapevine.train(clipped, algo=algo, steps=64, data_dir=folder, **SHORT)
                with self.assertNoLogs("grapevine"):
                    policy.play_in(clipped())
                self.assertAlmostEqual(policy.predict(np.zeros(1), deterministic=True)[0].item(), 22.5, delta=5)

    def test_a_policy_that_was_trained_on_the_infinite_bounds_keeps_them(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            grapevine.train(lambda: Scaled(clipped()), steps=64, data_dir=f"{folder}/a", **SHORT)
            policy = grapevine.train(clipped, steps=64, data_dir=f"{folder}/b", init_from=f"{folder}/a", **SHORT)
        self.assertEqual(policy.facts["environment"]["spaces"]["actionRange"], "-inf to inf")

    def test_demonstrated_actions_are_clipped_as_the_environment_clips_them(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            shown = grapevine.record(clipped, lambda _: np.float32([100]), episodes=40)
            policy = grapevine.train(clipped, demonstrations=shown, steps=64, data_dir=folder, **SHORT)
        self.assertGreater(policy.predict(np.zeros(1), deterministic=True)[0].item(), 28)


class Offsets(unittest.TestCase):
    def assert_knows_the_side(self, policy: Any, north: float = NORTH) -> None:
        self.assertEqual(policy.predict(north + np.array([[-0.07], [0.07]]), deterministic=True)[0].tolist(), [0, 1])

    def test_the_signal_reaches_training_evaluations_exports_and_a_further_run(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            grapevine.train(Lane, steps=4_000, data_dir=f"{folder}/a", **SHORT).save(f"{folder}/a.safetensors")
            policy = grapevine.load_policy(f"{folder}/a.safetensors")
            self.assert_knows_the_side(policy)
            self.assertGreater(policy.evaluate(20, env=Lane).mean, 9)
            policy.save(f"{folder}/a.onnx")
            (actions,) = onnxruntime.InferenceSession(f"{folder}/a.onnx").run(["action"], {"observation": NORTH + np.array([[-0.07], [0.07]])})
            self.assertEqual(actions.ravel().tolist(), [0, 1])

            further = {**SHORT, "steps": 64, "init_from": f"{folder}/a.safetensors"}
            self.assert_knows_the_side(grapevine.train(Lane, data_dir=f"{folder}/b", **further))
            with self.assertRaisesRegex(Exception, "far from these.*precision_lost"):
                grapevine.train(Lane, env_kwargs={"north": 9e6 + 0.1}, data_dir=f"{folder}/c", **further)

    def test_demonstrations_keep_it_also_in_a_sequence(self) -> None:
        shown = grapevine.record(Convoy, lambda seen: int(seen["own"][0] > NORTH), episodes=30)
        with tempfile.TemporaryDirectory() as folder:
            policy = grapevine.train(Convoy, demonstrations=shown, steps=64, data_dir=folder, **SHORT)
            policy.save(f"{folder}/a.onnx")
            model = onnxruntime.InferenceSession(f"{folder}/a.onnx")
        self.assertEqual([number for number, _ in policy.facts["offsets"]], [0, 1])
        for action, side in enumerate((-0.07, 0.07)):
            own, cars = np.full(1, NORTH + side), np.full((40, 1), NORTH + side)
            self.assertEqual(policy.predict({"cars": cars[:2], "own": own}, deterministic=True)[0], action)
            (logits,) = model.run(["logits"], {"observation": own[None], "observation.cars": cars[None]})
            np.testing.assert_allclose(np.exp(logits[0]) / np.exp(logits).sum(), policy.probabilities({"cars": cars, "own": own}), atol=1e-4)

    def test_a_single_instance_gets_its_offset_from_its_first_observation(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            far, near = (grapevine.train(Lane, env_kwargs={"north": north}, n_envs=1, steps=64, data_dir=f"{folder}/{north}", **SHORT) for north in (NORTH, 9))
        np.testing.assert_allclose(far.facts["offsets"], [[0, NORTH]], rtol=0, atol=0.1)
        self.assertNotIn("offsets", near.facts)

    def test_a_signal_that_no_offset_keeps_is_refused(self) -> None:
        with tempfile.TemporaryDirectory() as folder, self.assertRaisesRegex(Exception, "too far apart.*precision_lost"):
            grapevine.train(Lane, env_kwargs={"apart": 3e6}, steps=64, data_dir=folder, **SHORT)
