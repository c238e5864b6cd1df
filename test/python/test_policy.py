"""grapevine.load_policy, beside what the TypeScript loader did with the same files: policy.test.ts writes them to GRAPEVINE_POLICIES."""

import importlib.util
import json
import os
import types
import unittest
from pathlib import Path

import numpy as np

from grapevine.policy import BadPolicy, Policy, load_policy

FOLDER = Path(os.environ["GRAPEVINE_POLICIES"])
CASES = json.loads((FOLDER / "cases.json").read_text())
LOOKS = {"probabilities", "mean_and_std", "value", "q_values"}


def column(steps, name):
    return np.array([step[name] for step in steps]) if name in steps[0] else None


def side_by_side(steps, facts):
    """The observations as a batch. A vector of Gymnasium gives a tuple with one Sequence for each environment."""
    if "sequences" not in facts:
        return column(steps, "observation").reshape(2, *facts["observationShape"])
    space, both = facts["spaces"][0]["observation"], tuple(step["observation"] for step in steps)
    if space["kind"] == "Sequence":
        return both
    return tuple(values if part["kind"] == "Sequence" else np.array(values) for part, values in zip(space["parts"], zip(*both)))


def case(name, env=None):
    return load_policy(FOLDER / next(case["file"] for case in CASES if case["name"] == name), env, seed=1)


class SameActions(unittest.TestCase):
    def test_one_by_one(self):
        for each in CASES:
            policy = load_policy(FOLDER / each["file"])
            for episode in each["episodes"]:
                policy.reset()
                for step in episode:
                    for name in step.keys() & LOOKS:
                        found = getattr(policy, name)(step["observation"], step.get("mask"), episode_start=step.get("episodeStart"), reward=step.get("reward"))
                        np.testing.assert_allclose(found, step[name], rtol=1e-4, atol=1e-5, err_msg=each["name"])
                    action, _ = policy.predict(
                        step["observation"], episode_start=step.get("episodeStart"), deterministic=True, action_masks=step.get("mask"), reward=step.get("reward")
                    )
                    np.testing.assert_allclose(action, step["action"], rtol=1e-5, atol=1e-5, err_msg=each["name"])

    def test_side_by_side_as_evaluate_policy_calls_it(self):
        for each in CASES:
            policy = load_policy(FOLDER / each["file"])
            state, starts = None, np.ones(2, bool)
            for steps in [*zip(*each["episodes"]), *zip(*each["episodes"])]:
                observations = side_by_side(steps, policy.facts)
                starts = column(steps, "episodeStart") if "reward" in steps[0] else starts
                for name in steps[0].keys() & LOOKS:
                    found = getattr(policy, name)(observations, column(steps, "mask"), state=state, episode_start=starts, reward=column(steps, "reward"))
                    found = np.stack(found, axis=1) if name == "mean_and_std" else found
                    np.testing.assert_allclose(found, column(steps, name), rtol=1e-4, atol=1e-5, err_msg=each["name"])
                actions, state = policy.predict(observations, state, starts, True, column(steps, "mask"), column(steps, "reward"))
                np.testing.assert_allclose(actions, column(steps, "action"), rtol=1e-5, atol=1e-5, err_msg=each["name"])
                # Both episodes are as long as each other and begin anew after their last step.
                starts = np.full(2, steps[0] is each["episodes"][0][-1])
            self.assertEqual(state is not None, "frames" in each["name"] or "memory" in each["name"])

    def test_a_state_of_none_begins_anew_and_each_caller_has_its_own(self):
        for each in CASES:
            policy = load_policy(FOLDER / each["file"])
            # Two callers take turns, and each plays its episode twice without a reset.
            for _ in range(2):
                states = [None, None]
                for steps in zip(*each["episodes"]):
                    for i, step in enumerate(steps):
                        given = {"state": states[i], "episode_start": step.get("episodeStart"), "reward": step.get("reward"), "action_masks": step.get("mask")}
                        for name in step.keys() & LOOKS:
                            found = getattr(policy, name)(step["observation"], **given)
                            np.testing.assert_allclose(found, step[name], rtol=1e-4, atol=1e-5, err_msg=each["name"])
                        action, states[i] = policy.predict(step["observation"], deterministic=True, **given)
                        np.testing.assert_allclose(action, step["action"], rtol=1e-5, atol=1e-5, err_msg=each["name"])

    def test_a_trial_needs_the_last_reward(self):
        policy = case("a memory over trials of a choice")
        policy.predict(np.zeros(3))
        with self.assertRaisesRegex(ValueError, "needs the reward of its last action"):
            policy.predict(np.zeros(3))


class Samples(unittest.TestCase):
    def test_follow_the_probabilities(self):
        policy = case("a choice")
        observation = CASES[0]["episodes"][0][0]["observation"]
        outputs = policy._network(policy._stages[0](np.float32([observation])))
        expected = np.exp(outputs["logits"][0]) / np.exp(outputs["logits"][0]).sum()
        actions, _ = policy.predict(np.tile(np.float32(observation), (20_000, 1)))
        # Five standard errors.
        np.testing.assert_allclose(np.bincount(actions, minlength=2) / 20_000, expected, atol=5 * 0.5 / 20_000**0.5)

    def test_spread_as_the_policy_says_and_stay_in_their_bounds(self):
        policy = case("numbers in their bounds")
        actions, _ = policy.predict(np.zeros((20_000, 17)))
        best, _ = policy.predict(np.zeros(17), deterministic=True)
        self.assertTrue((actions >= np.float32([0.5, 1, 2, 3, -np.inf, 5])).all() and (actions <= np.float32([1.5, 2, 3, 4, np.inf, 9])).all())
        # The fifth has no bounds: half of its way per unit of the network's.
        spread = 0.5 * np.exp(policy._network(np.zeros((1, 17)))["logStd"][4])
        self.assertAlmostEqual(actions[:, 4].mean(), best[4], delta=5 * spread / 20_000**0.5)
        self.assertAlmostEqual(actions[:, 4].std(), spread, delta=0.05 * spread)

    def test_never_take_what_is_forbidden(self):
        policy = case("two choices and a number")
        actions, _ = policy.predict(np.zeros((500, 5)), action_masks=[1, 0, 0, 1, 1])
        self.assertEqual({tuple(row) for row in actions[:, :2]}, {(0, 1), (0, 2)})


@unittest.skipIf(importlib.util.find_spec("gymnasium") is None, "python3 cannot import gymnasium")
class InItsEnvironment(unittest.TestCase):
    """The case "frames of two parts" sees five numbers and chooses among four."""

    def setUp(self):
        from gymnasium import Env, spaces

        self.space = spaces.Dict({"at": spaces.Discrete(3, start=5), "speed": spaces.Box(-1, 1, (2,), np.float64)})
        self.env = Env()
        self.env.observation_space, self.env.action_space = self.space, spaces.Discrete(4, start=-1)

    def test_it_takes_and_gives_what_the_environment_does(self):
        name = "frames of two parts"
        plain, policy = case(name), case(name, self.env)
        for _ in range(10):
            seen = self.space.sample()
            row = [*(seen["at"] == np.arange(5, 8)), *seen["speed"]]
            action, _ = policy.predict(seen, deterministic=True)
            self.assertEqual(action, plain.predict(row, deterministic=True)[0] - 1)
            self.assertIn(action, self.env.action_space)

    def test_vectors_of_environments(self):
        from gymnasium.vector.utils import batch_space

        vector = types.SimpleNamespace(num_envs=2, single_observation_space=self.space, single_action_space=self.env.action_space)
        vector.observation_space, vector.action_space = batch_space(self.space, 2), None
        seen = vector.observation_space.sample()
        actions, _ = case("frames of two parts", vector).predict(seen, deterministic=True)
        for i, action in enumerate(actions):
            one = {key: part[i] for key, part in seen.items()}
            self.assertEqual(action, case("frames of two parts", self.env).predict(one, deterministic=True)[0])

    def test_another_environment_is_refused(self):
        with self.assertRaisesRegex(ValueError, "sees 4 numbers, and this environment shows 5"):
            case("a choice", self.env)


@unittest.skipIf(importlib.util.find_spec("gymnasium") is None, "python3 cannot import gymnasium")
class Sequences(unittest.TestCase):
    """The case "a Sequence" has room for five rows of two numbers."""

    def test_every_form_of_the_rows_gives_the_same(self):
        from gymnasium import spaces
        from gymnasium.vector.utils import concatenate, create_empty_array

        number, pair = spaces.Box(-2, 2, ()), spaces.Box(-2, 2, (2,))
        named = spaces.Dict(a=number, b=number)
        forms = [
            (spaces.Sequence(pair), tuple),
            (spaces.Sequence(pair, stack=True), np.array),
            (spaces.Sequence(named), lambda rows: tuple({"a": a, "b": b} for a, b in rows)),
            (spaces.Sequence(named, stack=True), lambda rows: {"a": rows[:, 0], "b": rows[:, 1]}),
            (spaces.Dict(jobs=spaces.Sequence(pair)), lambda rows: {"jobs": tuple(rows)}),
        ]
        plain, random = case("a Sequence"), np.random.default_rng(1)
        for space, form in forms:
            policy = case("a Sequence", types.SimpleNamespace(observation_space=space, action_space=spaces.Discrete(7)))
            for counts in [(0, 0), (1, 1), (2, 2), (0, 3), (15, 40)]:
                tables = [random.uniform(-2, 2, (count, 2)) for count in counts]
                expected = [plain.value(rows) for rows in tables]
                np.testing.assert_allclose([policy.value(form(rows)) for rows in tables], expected, rtol=1e-6, err_msg=str(space))
                batch = concatenate(space, [form(rows) for rows in tables], create_empty_array(space, 2))
                self.assertEqual(policy.predict(batch)[0].shape, (2,), (space, counts))
                np.testing.assert_allclose(policy.value(batch), expected, rtol=1e-6, err_msg=str(space))

    def test_bad_rows_are_named(self):
        for rows, message in [([[1, 2], [3]], r"row 1 of .observation. with shape \[1\]"), ([[1, 2]] * 6 + [[np.nan, 0]], "is nan")]:
            with self.assertRaisesRegex(ValueError, message):
                case("a Sequence").predict(rows)

    def test_dense_layers_refuse_more_rows_than_in_training(self):
        facts = {**case("a Sequence").facts, "network": {"input": [15], "torso": [], "heads": [{"name": "logits", "layers": []}], "vectors": []}}
        policy = Policy(facts, {"logits/kernel": np.ones((15, 7)), "logits/bias": np.zeros(7)})
        policy._read_spaces()
        policy.predict(np.ones((5, 2)))
        with self.assertRaisesRegex(ValueError, "has 6 rows, and the dense layers of this policy read at most 5"):
            policy.predict(np.ones((6, 2)))


class Pieces(unittest.TestCase):
    def test_a_batch_of_several_pieces_gives_what_its_rows_give_alone(self):
        policies = [load_policy(FOLDER / each["file"]) for each in CASES]
        plain = [policy for policy in policies if not {"sequences", "trialEpisodes", "roles", "masked", "spaces"} & set(policy.facts)]
        self.assertGreater(sum(policy._has_state for policy in plain), 1)
        for policy in plain:
            first, second = np.random.default_rng(1).random((2, 530, *policy.facts["observationShape"]), np.float32)
            starts = np.arange(530) % 3 == 0
            state = policy.predict(first, None, deterministic=True)[1]
            actions, after = policy.predict(second, state, starts, True)
            for row in (0, 1, 511, 512, 529):
                action, own = policy.predict(second[row], policy.predict(first[row], None, deterministic=True)[1], starts[row : row + 1], True)
                for ours, alone in [(actions[row], action), *((whole[row], part[0]) for whole, part in zip(after or (), own or ()))]:
                    np.testing.assert_allclose(ours, alone, atol=1e-5)


class Refusals(unittest.TestCase):
    def test_observations_and_masks(self):
        policy = case("two choices and a number")
        for arguments, message in [
            ((np.zeros(4),), r"has the shape \[5\], and this one has \[4\]"),
            (([0, 0, np.nan, 0, 0],), "Element 2 of the observation is nan"),
            ((np.zeros(5), None, None, True, [1, 1]), "have 5 flags"),
            ((np.zeros(5), None, None, True, {"a": [1, 1], "b": [1, 1, 1]}), "give the environment"),
        ]:
            with self.assertRaisesRegex(ValueError, message):
                policy.predict(*arguments)

    def test_files(self):
        whole = (FOLDER / CASES[0]["file"]).read_bytes()
        damaged = FOLDER / "damaged"
        for data, message in [
            (b"", "it has 0 bytes"),
            (whole[:-1] + b"\0\0", "damaged"),
            (b"\2\0\0\0\0\0\0\0{}", "of another program"),
            (b"\1\0\0\0\0\0\0\0{}", "header"),
            (whole.replace(b'"sha256"', b'"former"').replace(b'\\"observe\\"', b'\\"observed\\"'[:-2] + b'\\"'), "no policy"),
            (whole.replace(b'"sha256"', b'"former"').replace(b"grapevine policy 1", b"grapevine policy 2"), "so upgrade grapevine-rl"),
        ]:
            damaged.write_bytes(data)
            with self.assertRaisesRegex(BadPolicy, message):
                load_policy(damaged)
