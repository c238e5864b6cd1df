"""Action masks in Python, by the vectors that test/envs/masks.test.ts reads. masks.test.ts writes a policy for each to GRAPEVINE_POLICIES."""

import json
import os
import types
import unittest
from pathlib import Path

import gymnasium
import numpy as np
from grapevine._spaces import find_bridge
from grapevine.policy import load_policy
from gymnasium import spaces

VECTORS = json.loads((Path(__file__).parent.parent / "vectors/masks.json").read_text())
FOLDER = Path(os.environ["GRAPEVINE_POLICIES"])
# The chance to miss one of three allowed values is 1e-10.
SAMPLES = 60
SEEN = spaces.Box(0, 1, (1,))


def space_of(declared):
    kind = declared["kind"]
    if kind == "tuple":
        return spaces.Tuple(map(space_of, declared["spaces"]))
    if kind == "dict":
        return spaces.Dict({key: space_of(inner) for key, inner in declared["spaces"].items()})
    if kind == "discrete":
        return spaces.Discrete(declared["n"], start=declared.get("start", 0))
    if kind == "box":
        return spaces.Box(declared["low"], declared["high"], tuple(declared["shape"]))
    return {"multiDiscrete": spaces.MultiDiscrete, "multiBinary": spaces.MultiBinary}[kind](declared["n"])


def native(space, mask):
    """In the types that Gymnasium insists on."""
    if mask is None:
        return None
    if isinstance(space, spaces.Dict):
        return {key: native(space[key], inner) for key, inner in mask.items()}
    if isinstance(space, spaces.Tuple):
        return tuple(map(native, space, mask))
    if isinstance(space, spaces.MultiDiscrete):
        return tuple(native(space[i], inner) for i, inner in enumerate(mask))
    return np.array(mask, np.int8)


def taken(space, action):
    """One flag for each choice: whether `action` takes it."""
    if isinstance(space, (spaces.Dict, spaces.Tuple)):
        keys = space.keys() if isinstance(space, spaces.Dict) else range(len(space))
        return [flag for key in keys for flag in taken(space[key], action[key])]
    if isinstance(space, spaces.MultiBinary):
        return [flag for bit in np.ravel(action) for flag in (1 - bit, bit)]
    return [] if isinstance(space, spaces.Box) else list(spaces.flatten(space, action))


def seen_flags(space, actions):
    return "".join(str(int(flag)) for flag in np.max([taken(space, action) for action in actions], axis=0))


def layout_of(space):
    find_bridge()
    from grapevine_bridge.actions import mask_layout

    return mask_layout(space)


def policy_for(name, observation_space=SEEN, **more):
    """One whose choices are all equally likely, and its action space."""
    index, vector = next((i, vector) for i, vector in enumerate(VECTORS["gymnasium"]) if vector["name"] == name)
    space = space_of(vector["space"])
    env = types.SimpleNamespace(observation_space=observation_space, action_space=space, **more)
    return load_policy(FOLDER / f"{index}.safetensors", env, seed=1), space


class Vectors(unittest.TestCase):
    def test_gymnasium_samples_what_the_flags_say(self):
        for vector in VECTORS["gymnasium"]:
            space = space_of(vector["space"])
            space.seed(1)
            samples = [space.sample(mask=native(space, vector["mask"])) for _ in range(SAMPLES)]
            self.assertEqual(seen_flags(space, samples), vector["flags"].replace(" ", ""), vector["name"])

    def test_the_bridge_reads_them(self):
        for vector in VECTORS["gymnasium"] + VECTORS["other"]:
            space = space_of(vector["space"])
            for mask in [vector["mask"], *([native(space, vector["mask"])] if vector in VECTORS["gymnasium"] else [])]:
                self.assertEqual("".join(map(str, layout_of(space).allowed(mask))), vector["flags"].replace(" ", ""), vector["name"])

    def test_the_bridge_refuses_the_others(self):
        for vector in VECTORS["refused"]:
            with self.assertRaisesRegex(Exception, "^returned an action mask ", msg=vector["name"]):
                layout_of(space_of(vector["space"])).allowed(vector["mask"])

    def test_a_policy_samples_what_the_flags_say(self):
        for vector in VECTORS["gymnasium"]:
            policy, space = policy_for(vector["name"])
            actions = [policy.predict(np.zeros(1), action_masks=native(space, vector["mask"]))[0] for _ in range(SAMPLES)]
            self.assertEqual(seen_flags(space, actions), vector["flags"].replace(" ", ""), vector["name"])


class Described(unittest.TestCase):
    def test_a_single_instance_has_late_masks_only_if_its_methods_or_its_run_say_so(self):
        """This file mentions action_mask, which is no reason to ask for masks."""
        find_bridge()
        from grapevine_bridge.form import Form, found_mask
        from grapevine_bridge.worlds import world_of

        class Plain(gymnasium.Env):
            observation_space, action_space = SEEN, spaces.Discrete(2)

            def reset(self, *, seed=None, options=None):
                return np.zeros(1, SEEN.dtype), {}

        class Late(Plain):
            def step(self, action):
                return np.zeros(1, SEEN.dtype), 0.0, False, False, {"action_mask": [1, 0]}

        for env, single, source in (Plain(), {}, None), (Plain(), {"masked": True}, "info"), (Late(), {}, "info"):
            world = world_of(env, None, False)
            self.assertEqual(found_mask(world, Form(world, None), single), source)


class Policies(unittest.TestCase):
    def test_a_mask_in_the_observation_is_used_and_is_no_input(self):
        policy, _ = policy_for("discrete", spaces.Dict(observation=SEEN, action_mask=spaces.MultiBinary(3)))
        observation = {"observation": np.zeros(1), "action_mask": np.int8([0, 0, 1])}
        self.assertEqual(policy.predict(observation, deterministic=True)[0], 2)
        self.assertEqual(policy.predict(observation, deterministic=True, action_masks=[0, 1, 0])[0], 1)

    def test_batches_as_vector_environments_give_them(self):
        policy, _ = policy_for("dict by key", num_envs=2)
        attack, move = np.int8([[0, 1, 0], [0, 0, 1]]), np.int8([[0, 0, 1], [0, 1, 0]])
        batched = {"move": move, "_move": np.ones(2, bool), "attack": attack}
        listed = tuple({"move": move[i], "attack": attack[i]} for i in range(2))
        for masks in (batched, listed, np.hstack([attack, move])):
            actions, _ = policy.predict(np.zeros((2, 1)), action_masks=masks)
            self.assertEqual(actions, [{"attack": 1, "move": 2}, {"attack": 2, "move": 1}])
        actions, _ = policy.predict(np.zeros((2, 1)), action_masks=listed[0])
        self.assertEqual(actions, [{"attack": 1, "move": 2}] * 2)

    def test_without_an_environment_lists_and_bits_are_read(self):
        for index, vector in enumerate(VECTORS["gymnasium"]):
            if vector["name"] in ("multiBinary", "tuple with a box", "tuple with a free part", "multiDiscrete of two dimensions"):
                policy = load_policy(FOLDER / f"{index}.safetensors")
                action, _ = policy.predict(np.zeros(1), deterministic=True, action_masks=vector["mask"])
                firsts = [flags.index("1") for flags in vector["flags"].split()]
                self.assertEqual(list(action[: len(firsts)]), firsts, vector["name"])
