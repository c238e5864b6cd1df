"""Sequence observations: their flat form, what is refused, vector environments, demonstrations, and a run that outgrows `max_rows`."""

from __future__ import annotations

import re
import unittest
from typing import Any

import grapevine
import gymnasium as gym
import numpy as np
from grapevine._spaces import bridge
from gymnasium.spaces import Box, Dict, Discrete, Graph, Sequence, Tuple
from test_train import InHome

Observations, refusal = bridge("observations").Observations, bridge("refusal")
JOB = Dict(at=Box(0, 9, (2,)), kind=Discrete(2))


class Queue(gym.Env[Any, Any]):
    """Gains a job in each of `length` steps. After `late` steps in all it has 40."""

    def __init__(self, length: int = 3, late: int = 10**9) -> None:
        self.observation_space = Dict(jobs=Sequence(Box(1, 99, ()), stack=True), time=Box(0, 99, (1,)))
        self.action_space = Discrete(2)
        self.length, self.late, self.time, self.steps = length, late, 0, 0

    def look(self) -> dict[str, Any]:
        return {"jobs": np.arange(1, 1 + (40 if self.steps > self.late else self.time), dtype=np.float32), "time": np.float32([self.time])}

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.time = 0
        return self.look(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.time, self.steps = self.time + 1, self.steps + 1
        return self.look(), float(action), self.time == self.length, False, {}


def flat(space: Any, value: Any, max_rows: int = 2) -> Any:
    form = Observations(space, max_rows)
    out = np.full((1, form.width), 7, np.float32)
    form.writer(out)(0, value)
    return out[0].tolist()


class Form(unittest.TestCase):
    def test_rows_come_first_with_a_flag(self) -> None:
        one = [3, 4, 0, 1, 1, 0, 0, 0, 0, 0]
        self.assertEqual(flat(Sequence(JOB), ({"at": np.float32([3, 4]), "kind": 1},)), one)
        self.assertEqual(flat(Sequence(JOB, stack=True), {"at": np.float32([[3, 4]]), "kind": np.array([1])}), one)
        pair = Tuple([Box(0, 9, (2,)), Discrete(2)])
        self.assertEqual(flat(Sequence(pair), [([3, 4], 1)]), one)
        self.assertEqual(flat(Sequence(pair, stack=True), ([[3, 4]], [1])), one)
        self.assertEqual(flat(Tuple([Sequence(Discrete(2)), Sequence(Box(0, 9, (1, 2)))]), ((1, 0), [[[5, 6]]])), [0, 1, 1, 1, 0, 1, 5, 6, 1, 0, 0, 0])
        described = Observations(Sequence(JOB), 2).described()
        self.assertEqual((described["type"], described["parts"][0]["columns"]), ("f32", ["at[0]", "at[1]", "kind[0]", "kind[1]"]))

    def test_empty_in_any_form(self) -> None:
        empties: list[Any] = [(), [], np.zeros(0), np.zeros((0, 5))]
        for empty in empties:
            self.assertEqual(flat(Sequence(Box(1, 9, (2,)), stack=True), empty), [0] * 6)
            self.assertEqual(flat(Sequence(JOB, stack=True), {"at": empty, "kind": empty}), [0] * 10)

    def test_bad_rows_are_named(self) -> None:
        pairs = Dict(jobs=Sequence(Box(0, 9, (2,))))
        for space, value, text in [
            (pairs, {"jobs": ([1, 2], [1, 2, 3])}, 'row 1 of "jobs" with shape [3] where its space says [2]'),
            (pairs, {"jobs": np.ones((2, 3))}, 'row 0 of "jobs" with shape [3] where its space says [2]'),
            (pairs, {"jobs": None}, 'NoneType as "jobs"'),
            (Sequence(JOB), ({"at": [1, 2]},), 'row 0 of "observation" without "kind"'),
            (Sequence(JOB), ({"at": [1, 2], "kind": 2},), '2 as "kind" in row 0 of "observation"'),
            (Sequence(JOB, stack=True), {"at": np.ones((2, 2)), "kind": [1]}, '2 rows of "at" and 1 rows of "kind"'),
        ]:
            with self.assertRaisesRegex(refusal.Trouble, re.escape(text)):
                flat(space, value)

    def test_refusals(self) -> None:
        for why, create in [
            ("nested", lambda: Observations(Sequence(Dict(inner=Sequence(JOB))))),
            ("images", lambda: Observations(Sequence(Box(0, 255, (8, 8), np.uint8)))),
            ("graph", lambda: Observations(Graph(Box(0, 1, (2,)), None))),
            ("sequence", lambda: bridge("actions").Actions(Sequence(Discrete(2)))),
        ]:
            with self.assertRaises(refusal.Refusal) as caught:
                create()
            self.assertEqual(caught.exception.json["why"], why)

    def test_stored_spaces(self) -> None:
        stored, space = bridge("stored_spaces"), Dict(jobs=Sequence(JOB, stack=True))
        self.assertEqual(stored.restored(stored.stored(space, bounded=True)), space)


class Workers(unittest.TestCase):
    def opened(self, mode: str | None, **arguments: Any) -> Any:
        def vector(size: int, **own: Any) -> Any:
            return gym.vector.SyncVectorEnv([lambda i=i: Queue(own["length"] + i) for i in range(size)], autoreset_mode=mode)

        task = bridge("vectors.task").VectorTask(vector, None) if mode else bridge("tasks").Task(lambda own, _: Queue(**own))
        request = {"arguments": arguments, "count": 2, "indexed": [{}] * 2, "maxEpisodeSteps": None, "autoreset": True, "mask": None}
        rows = bridge("vectors.rows" if mode else "rows").Rows(task, request, 0)
        rows.reset(b"\1\1", [0, 1], None)
        return rows

    def test_steps_final_observations_and_too_many_rows(self) -> None:
        for mode in (None, "NextStep", "SameStep", "Disabled"):
            with self.subTest(mode):
                rows = self.opened(mode, length=2, sequenceMaxRows=2)
                rows.step(bytes(8))
                self.assertEqual(rows.observations.tolist(), [[1, 1, 0, 0, 1]] * 2)
                rows.step(bytes(8))
                self.assertEqual((rows.finals[0].tolist(), rows.observations[0].tolist()), ([1, 1, 2, 1, 2], [0] * 5))
                rows = self.opened(mode, length=2, sequenceMaxRows=1)
                rows.step(bytes(8))
                with self.assertRaises(refusal.Refusal) as caught:
                    rows.step(bytes(8))
                self.assertEqual(caught.exception.json, {"code": "rows", "part": "jobs", "rows": 2, "limit": 1})


class Training(InHome):
    def test_a_run_that_outgrows_its_rows_continues_as_it_says(self) -> None:
        recorded = grapevine.record(Queue(2), lambda _: 1, episodes=2)
        recorded.save(self.folder / "expert.npz")
        self.assertEqual(np.load(self.folder / "expert.npz")["observations/jobs"][:3].tolist(), [[[0, 0], [0, 0]], [[1, 1], [0, 0]], [[1, 1], [2, 1]]])
        common: dict[str, Any] = {"env_kwargs": {"late": 1100}, "verbose": False, "cores": 1, "n_envs": 1, "eval_every": 0, "seed": 1}
        with self.assertRaisesRegex(grapevine.TrainingError, '40 rows in "jobs", where max_rows is 32') as caught:
            grapevine.train(Queue, steps=5000, demonstrations=recorded, **common)
        advice = eval(f"dict({str(caught.exception).split('`')[1]})")
        self.assertEqual(advice["max_rows"], 256)
        policy = grapevine.train(Queue, steps=64, **common, **advice)
        self.assertEqual(list(policy.evaluate(env=Queue(300), episodes=1).lengths), [300])
