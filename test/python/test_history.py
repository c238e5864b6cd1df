"""A policy with `action_history` learns from its last actions, and carries them in `predict`, in `evaluate` and into a new run."""

import tempfile
import unittest
from pathlib import Path
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np


class Alternate(gym.Env[Any, Any]):
    """Pays for an action that differs from the last one, which no observation shows. A constant action returns 0, and the best policy 7."""

    observation_space = gym.spaces.Dict({name: gym.spaces.Box(0, 1, (1,), np.float32) for name in ("joints", "light")})
    action_space = gym.spaces.Discrete(2, start=5)

    def look(self) -> dict[str, Any]:
        return {"joints": np.ones(1, np.float32), "light": np.zeros(1, np.float32)}

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.actions: list[int] = []
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.actions.append(int(action))
        return self.look(), float(len(set(self.actions[-2:])) == 2), False, len(self.actions) == 8, {}


class History(unittest.TestCase):
    def test_the_last_actions_are_learned_from_and_carried(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        common: dict[str, Any] = {"algo": "dqn", "seed": 1, "cores": 1, "verbose": False, "eval_every": 0}
        policy = grapevine.train(Alternate, steps=3_000, action_history=2, frame_stack={"joints": 3}, data_dir=folder / "old", **common)
        self.assertEqual(policy.facts["network"]["input"], [3 + 1 + 2 * 2])
        self.assertEqual(policy.evaluate(episodes=2).mean, 7)

        # The second row begins a new episode after one step, so from then on it lags one step behind the first.
        batch = {name: np.stack([value] * 2) for name, value in Alternate().look().items()}
        state, rows = None, []
        for step in range(5):
            actions, state = policy.predict(batch, state, np.array([False, step == 1]), deterministic=True)
            rows.append(actions.tolist())
        first, other = rows[0][0], 11 - rows[0][0]
        self.assertEqual(rows, [[first, first], [other, first], [first, other], [other, first], [first, other]])

        grapevine.train(Alternate, steps=64, action_history=3, init_from=folder / "old", data_dir=folder / "new", **common)
        start = grapevine.load_policy(next(folder.glob("new/checkpoints/start-*")), Alternate())
        self.assertEqual(start.facts["network"]["input"], [3 + 1 + 3 * 2])
        self.assertEqual([start.predict(Alternate().look(), deterministic=True)[0] for _ in range(3)], [first, other, first])


if __name__ == "__main__":
    unittest.main()
