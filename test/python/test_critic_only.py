"""`critic_only` in Python: a policy acts and is evaluated without those keys, and is cloned from demonstrations that lack them."""

from __future__ import annotations

import tempfile
import unittest
from pathlib import Path
from typing import Any

import grapevine
import gymnasium
import numpy as np
from gymnasium import spaces


class Robot(gymnasium.Env[Any, Any]):
    """Moves to 0. The simulator's `state` comes first, and has a large offset. With `as_tuple`, a missing state is None."""

    def __init__(self, simulated: bool = True, as_tuple: bool = False) -> None:
        self.simulated, self.as_tuple = simulated, as_tuple
        state = spaces.Dict({"x": spaces.Box(-np.inf, np.inf, (1,), np.float64), "gear": spaces.Discrete(2)})
        sensor = spaces.Box(-np.inf, np.inf, (1,))
        parts: list[tuple[str, Any]] = [("state", state), ("sensor", sensor)]
        self.observation_space = spaces.Tuple([state, sensor]) if as_tuple else spaces.Dict(parts[not simulated :])
        self.action_space = spaces.Box(-1, 1, (1,))

    def look(self) -> Any:
        state, sensor = {"x": np.array([self.x + 5e6]), "gear": 1}, np.array([self.x], np.float32)
        return (state, sensor) if self.as_tuple else {"state": state, "sensor": sensor} if self.simulated else {"sensor": sensor}

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.x, self.steps = self.np_random.uniform(-1, 1), 0
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.x, self.steps = self.x + 0.2 * float(action[0]), self.steps + 1
        return self.look(), -abs(self.x), False, self.steps == 10, {}


def action_of(policy: Any, observation: Any) -> list[float]:
    return list(policy.predict(observation, state=None, deterministic=True)[0].tolist())


class CriticOnly(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def train(self, **settings: Any) -> Any:
        return grapevine.train(Robot, steps=200, cores=1, seed=1, verbose=False, data_dir=self.folder / "run", **settings)

    def test_a_clone_of_a_real_robot_acts_with_and_without_the_state(self) -> None:
        recorded = grapevine.record(Robot(simulated=False), lambda seen: np.clip(-3 * seen["sensor"], -1, 1), episodes=4)
        policy = self.train(critic_only=["state"], demonstrations=recorded)
        policy.save(self.folder / "policy.safetensors")
        whole, _ = Robot().reset(seed=3)
        sensed = {"sensor": whole["sensor"]}
        expected = action_of(policy, sensed)
        self.assertLess(expected[0] * whole["sensor"][0], -0.2)
        for env in (None, Robot(), Robot(simulated=False)):
            loaded = grapevine.load_policy(self.folder / "policy.safetensors", env)
            self.assertEqual([action_of(loaded, given) for given in (whole, sensed, {**sensed, "state": None})], [expected] * 3)
        self.assertEqual(policy.evaluate(episodes=2, env=Robot(simulated=False)).mean, policy.evaluate(episodes=2).mean)
        with self.assertRaisesRegex(ValueError, "the actor alone"):
            policy.value(whole)

    def test_the_other_parts_of_a_tuple_keep_their_places(self) -> None:
        policy = self.train(critic_only=[0], env_kwargs={"as_tuple": True}, eval_every=0)
        whole, _ = Robot(as_tuple=True).reset(seed=3)
        self.assertEqual(action_of(policy, (None, whole[1])), action_of(policy, whole))
        self.assertEqual(action_of(policy, (None, np.stack([whole[1]] * 2))), [action_of(policy, whole)] * 2)


if __name__ == "__main__":
    unittest.main()
