"""The table of differences in test/vectors/fit.json, in Python. test/envs/fit.test.ts explains it, and runs it against the daemon's entry points."""

import json
import tempfile
import unittest
from pathlib import Path
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np
from grapevine._fit import fitted
from grapevine._spaces import bridge

TABLE = json.loads((Path(__file__).parents[1] / "vectors/fit.json").read_text())
USUAL = TABLE["usual"]


def space_of(sketch: Any, high: int = 1) -> Any:
    if isinstance(sketch, int):
        return gym.spaces.Discrete(sketch)
    if isinstance(sketch, list):
        return gym.spaces.Box(0, high, sketch)
    return gym.spaces.Sequence(space_of(sketch["*"])) if "*" in sketch else gym.spaces.Dict([(key, space_of(one)) for key, one in sketch.items()])


def spaces_of(shop: Any) -> Any:
    return space_of(shop["observation"]), space_of(shop["action"], shop["most"])


class Shop(gym.Env[Any, Any]):
    """The reward is an action, so it changes with anything that the policy sees."""

    def __init__(self, step: int = 1) -> None:
        row = dict([("due", [1]), ("size", [1])][::step])
        self.observation_space = space_of(dict([("bid", [1]), ("cost", [1]), ("jobs", {"*": row})][::step]))
        self.action_space = space_of(dict([("buy", [1]), ("sell", [1])][::step]))

    def reset(self, *, seed: int | None = None, options: Any = None) -> Any:
        super().reset(seed=seed)
        bid, cost, due, size = self.np_random.random((4, 1), np.float32)
        self.seen = {"bid": bid, "cost": cost, "jobs": ({"due": due, "size": size},)}
        return self.seen, {}

    def step(self, action: Any) -> Any:
        return self.seen, float(action["buy"][0]), True, False, {}


class Fit(unittest.TestCase):
    def test_the_rows_about_spaces(self) -> None:
        stored = bridge("stored_spaces").stored
        for row in TABLE["rows"]:
            if not row["here"].keys() <= {"observation", "action", "most"}:
                continue
            trained = {**USUAL, **row.get("trained", {})}
            seen, done = spaces_of(trained)
            asked = spaces_of({**trained, **row["here"]}), {"observation": stored(seen, False), "action": stored(done, True)}, trained["masked"]
            with self.subTest(row["name"]):
                if row["answer"] == "same":
                    with self.assertNoLogs("grapevine"):
                        self.assertEqual(repr(fitted(*asked)), repr((seen, done)))
                    continue
                with self.assertRaises(ValueError) if row["answer"] == "misfit" else self.assertLogs("grapevine") as said:
                    fitted(*asked)
                self.assertIn(row["says"], str(getattr(said, "exception", said)))

    def test_parts_columns_and_actions_are_put_in_order(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            short = {"steps": 128, "seed": 1, "cores": 1, "eval_every": 0, "verbose": False}
            policy = grapevine.train(Shop, data_dir=f"{folder}/a", **short)
            self.assertEqual(policy.evaluate(2, env=Shop(-1)).returns, policy.evaluate(2).returns)
            seen = Shop().reset(seed=1)[0]
            loaded = grapevine.load_policy(policy.data_dir, Shop(-1))
            self.assertEqual(loaded.predict(seen, deterministic=True), policy.predict(seen, deterministic=True))
            later = grapevine.train(Shop(-1), data_dir=f"{folder}/b", init_from=policy.data_dir, **short)
            self.assertEqual(later.facts["spaces"], policy.facts["spaces"])
