"""`predict` and `evaluate` with what users give them: tables, NaN, no mask, no environment, test sets and other arguments."""

import json
import pickle
import random
import subprocess
import sys
import tempfile
import types
import unittest
from collections import OrderedDict

import grapevine
import gymnasium
import numpy as np
import pandas as pd
from grapevine._inputs import is_plain, without_tables
from grapevine._spaces import Spaces, bridge, spaces_in_file
from gymnasium.spaces import Box, Dict, Discrete, MultiBinary, MultiDiscrete, Tuple

ROWS = np.float32([[1, 1, 1], [-1, 1, 1], [-1, 1, 1]])
ALL = [1, 1, 1]


def market():
    """Local, so that workers get the class itself and do not import this file with pandas."""

    class Market(gymnasium.Env):
        """Pays for the sign of the first number, or with `days` the number of the episode for each day."""

        observation_space, action_space = Box(-9, 9, (3,)), Discrete(3, start=-1)

        def __init__(self, fee, days=0):
            self.fee, self.days, self.episode = fee, days, -1

        def action_masks(self):
            return ALL

        def reset(self, seed=None, options=None):
            super().reset(seed=seed)
            self.episode, self.day = self.episode + 1, 0
            self.seen = ROWS[0] if self.days else self.np_random.normal(size=3).astype(np.float32)
            return self.seen, {}

        def step(self, action):
            self.day += 1
            reward = self.episode if self.days else float(action == np.sign(self.seen[0]))
            return self.seen, reward - self.fee, self.day >= self.days, False, {"fee": self.fee}

    return Market


class Trained(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.policy = grapevine.train(market(), 6_000, env_kwargs={"fee": 0.1}, n_envs=8, seed=1, data_dir=folder.name, verbose=False)

    def test_a_pickled_policy_acts_in_a_new_process(self):
        policy = grapevine.load_policy(self.policy.data_dir)
        code = f"import pickle, sys; print(pickle.load(sys.stdin.buffer).predict({ROWS.tolist()}, deterministic=True, action_masks={ALL})[0].tolist())"
        printed = subprocess.run([sys.executable, "-c", code], input=pickle.dumps(policy), capture_output=True, check=True).stdout
        self.assertEqual(json.loads(printed), [1, -1, -1])

    def test_tables_are_read_by_rows_and_nan_is_refused_also_without_the_environment(self):
        named = pd.DataFrame(ROWS, columns=list("abc"), index=[7, 8, 9])
        for policy in (self.policy, grapevine.load_policy(self.policy.data_dir)):
            for rows in (ROWS, pd.DataFrame(ROWS), named, named.convert_dtypes()):
                self.assertEqual(policy.predict(rows, deterministic=True, action_masks=ALL)[0].tolist(), [1, -1, -1])
            self.assertEqual(policy.predict(named.loc[8], action_masks=pd.Series([0, 1, 0], list("xyz")))[0], 0)
            for bad in ([1, np.nan, 1], [1, None, 1], ROWS * np.inf, named.shift(), named.convert_dtypes().shift(), [1, 1]):
                with self.assertRaises(ValueError):
                    policy.predict(bad, action_masks=ALL)

    def test_a_missing_mask_is_warned_of_once(self):
        with self.assertNoLogs("grapevine"):
            policy = grapevine.load_policy(self.policy.data_dir)
            policy.predict(ROWS, action_masks=ALL)
        with self.assertLogs("grapevine") as logs:
            policy.predict(ROWS)
            policy.predict(ROWS)
        self.assertEqual(["trained with action masks and got none" in line for line in logs.output], [True])

    def test_a_test_set_is_played_in_order_and_repeats_are_reported(self):
        make = market()
        with self.assertLogs("grapevine") as logs:
            self.assertEqual(self.policy.evaluate(40, env=make(0.0, 1), n_envs=1, seed=2).returns, list(range(40)))
            self.assertNotIn("episodes", str(logs.output))
            self.assertEqual(self.policy.evaluate(40, env=lambda: make(0.0, 1)).mean, 19.5)
            self.assertEqual(self.policy.evaluate(40, env=lambda: make(0.0, 1), n_envs=8).mean, 2)
        self.assertRegex(str(logs.output), r"7 of 8 copies .*n_envs=1")

    def test_a_long_episode_with_other_arguments_is_played_whole(self):
        with self.assertLogs("grapevine"):
            result = self.policy.evaluate(1, env_kwargs={"fee": -1.0, "days": 130_000})
        self.assertEqual((result.mean, result.info), (130_000, {"fee": -1}))


def spaces_of(seen, done):
    return Spaces(types.SimpleNamespace(observation_space=seen, action_space=done))


class OtherSpaces(unittest.TestCase):
    def test_those_of_a_file_read_and_give_what_the_originals_do(self):
        leaves = [Discrete(3, start=-1), MultiDiscrete([[2, 3]], start=[[4, -4]]), MultiBinary([2, 2]), Box(0, 1, (2,), bool)]
        leaves += [Box(-np.inf, 0.1, (2, 2), np.float64), Box(-2, 2, (2,), np.int8), Box(0, 255, (3, 8, 9), np.uint8), Box(0, 9, (3, 8, 9), np.uint8)]
        for space in (*leaves, Box(-1, 1, ()), Tuple(leaves), Dict(OrderedDict(z=leaves[0], a=Dict({2: leaves[1], 1: leaves[4]})))):
            original = spaces_of(space, space)
            from grapevine_bridge.stored_spaces import stored

            loaded = spaces_in_file(json.loads(json.dumps({"observation": stored(space, False), "action": stored(space, True)}, allow_nan=False)))
            space.seed(1)
            seen, done = space.sample(), np.ones((1, original._actions.width))
            np.testing.assert_equal(loaded.rows(seen), original.rows(seen))
            self.assertEqual((loaded.action_space, repr(loaded.actions(done))), (space, repr(original.actions(done))))
            self.assertFalse(is_plain(seen, space, (original.width,)), space)

    def test_plain_arrays_are_still_told_from_observations(self):
        for value, space, shape, expected in [
            ([0.0, 1.0, 0.0], Discrete(3), (3,), True),
            (np.eye(3, dtype=int), Discrete(3), (3,), True),
            ([0, 1, 0], Discrete(3), (3,), False),
            (np.zeros((8, 9, 3)), Box(0, 255, (3, 8, 9)), (8, 9, 3), True),
            (np.zeros(2), Dict(a=Discrete(2)), (2,), True),
            (pd.DataFrame({"a": [0.5]}), Dict(a=Box(0, 1)), (1,), False),
        ]:
            self.assertEqual(is_plain(value, space, shape), expected, (value, space))

    def test_columns_are_the_parts_of_a_dict_or_tuple(self):
        table = pd.DataFrame({"side": [1, 0], "price": [0.5, 0.25]}, index=[1, 0])
        both = Dict(price=Box(0, 1), side=Discrete(2))
        for value, space, rows in [
            (table, both, [[0.5, 0, 1], [0.25, 1, 0]]),
            (table.iloc[0], both, [[0.5, 0, 1]]),
            ({"price": table[["price"]], "side": table["side"]}, both, [[0.5, 0, 1], [0.25, 1, 0]]),
            (table, Tuple([Discrete(2), Box(0, 1)]), [[0, 1, 0.5], [1, 0, 0.25]]),
            (table[["side"]], Discrete(2), [[0, 1], [1, 0]]),
            (table, Box(0, 1, (2, 2)), [[1, 0.5, 0, 0.25]]),
        ]:
            self.assertEqual(spaces_of(space, Discrete(2)).rows(without_tables(value, space))[0].tolist(), rows)


class Batches(unittest.TestCase):
    def test_parts_with_different_numbers_of_rows_are_refused(self):
        spaces = spaces_of(Dict(a=Box(0, 9, (2,)), b=Discrete(3)), Discrete(2))
        self.assertEqual(spaces.rows({"a": np.ones((2, 2)), "b": np.array([2, 0])})[0].tolist(), [[1, 1, 0, 0, 1], [1, 1, 1, 0, 0]])
        for b, count in (([2, 0, 1], 3), ([1], 1), (1, "no")):
            with self.assertRaisesRegex(ValueError, f"has 2 rows, but its part b has {count};"):
                spaces.rows({"a": np.ones((2, 2)), "b": b})


class Misfits(unittest.TestCase):
    def test_a_fraction_is_no_discrete_observation(self):
        spaces = spaces_of(Dict(a=Discrete(2), b=MultiDiscrete([2, 2])), Discrete(2))
        self.assertEqual(spaces.rows({"a": 1.0, "b": [0.0, 1.0]})[0].tolist(), [[0, 1, 1, 0, 0, 1]])
        for a, b in ((0.5, [0, 1]), (-0.5, [0, 1]), (0, [0, 1.5]), ([0, 0.5], [[0, 1], [0, 1]])):
            with self.assertRaisesRegex(ValueError, "which is not in"):
                spaces.rows({"a": a, "b": b})

    def test_a_huge_action_space_is_refused_with_its_size(self):
        for space in (Discrete(10**9), MultiDiscrete([10**8] * 10), MultiBinary(5 * 10**8)):
            with self.assertRaises(bridge("refusal").Refusal) as caught:
                bridge("actions").Actions(space)
            self.assertEqual(caught.exception.json["size"], 10**9)


class Generators(unittest.TestCase):
    def test_each_instance_draws_from_the_global_generators_as_it_would_alone(self):
        draws = [lambda: 0, lambda: random.gauss(0, 1), np.random.randn, lambda: random.getrandbits(32 * 311), lambda: np.random.rand(311)[0], lambda: 0]
        turns = np.random.default_rng(1).integers([3, len(draws)], size=(3_000, 2))
        separate = bridge("life.separate").SeparateGlobals([5, 6, 7])
        together = [(at, (separate(at), draws[kind]())[1]) for at, kind in turns]
        for instance in range(3):
            random.seed(5 + instance)
            np.random.seed(5 + instance)
            self.assertEqual([value for at, value in together if at == instance], [draws[kind]() for at, kind in turns if at == instance])
