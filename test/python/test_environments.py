"""What `grapevine.train` makes of an environment before any daemon starts, and which environments it takes for the same."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import gymnasium as gym
from coins import Coin
from grapevine._spaces import find_bridge
from grapevine._training.environment import environment_of
from grapevine._training.errors import with_class_names

SCRIPT = """
import dataclasses, enum, functools, json, pathlib, sys
import gymnasium as gym, numpy as np
from grapevine._training.environment import environment_of

SIZE, WORDS, LEVEL, RANDOM = 5, {"a", "b", "c", "d"}, pathlib.Path(__file__).parent / "level.txt", np.random.default_rng()

class Move(enum.Enum):
    LEFT = 0

@dataclasses.dataclass
class Rules:
    cost: float = 0.5

class Walk(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 1, (2,)), gym.spaces.Discrete(2)
    def __init__(self, length=3):
        self.end, self.at = length, 0
    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.at = RANDOM.integers(SIZE)
        return self.observation_space.sample(), {"words": [word for word in WORDS], "rest": (LEVEL, Move.LEFT, Rules().cost)}

walk = gym.wrappers.TimeLimit(Walk(4), 9)
USE
print(json.dumps([environment_of(env, None).source.digest for env in (Walk, lambda: Walk(2), functools.partial(Walk, 2), walk)]))
"""


def digests(text, hash_seed):
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, f"script{hash_seed}.py")
        path.write_text(text)
        return json.loads(subprocess.check_output([sys.executable, path], env={**os.environ, "PYTHONHASHSEED": str(hash_seed)}))


def made(environment):
    """Two instances, as a worker creates them."""
    find_bridge()
    from grapevine_bridge import tasks

    with tempfile.TemporaryDirectory() as folder, mock.patch.object(sys, "path", list(sys.path)), mock.patch.object(sys, "argv", []):
        task = tasks.load({"file": environment.env_flag(Path(folder))})
        return [task.make(dict(environment.options), None) for _ in range(2)]


class Digests(unittest.TestCase):
    def test_only_another_environment_has_another_digest(self):
        first = digests(SCRIPT.replace("USE", ""), 1)
        self.assertEqual(len(set(first)), 4)
        moved = SCRIPT.replace("class Walk", "# A remark.\n\nclass Walk").replace("USE", "walk.reset(); walk.action_space.sample()")
        self.assertEqual(digests(moved, 2), first)
        for old, new, changed in [
            ("= 5,", "= 6,", [True] * 4),
            ("integers(SIZE)", "integers(SIZE + 1)", [True] * 4),
            ("Walk(4)", "Walk(5)", [False, False, False, True]),
        ]:
            other = digests(SCRIPT.replace("USE", "").replace(old, new), 1)
            self.assertEqual([one != before for one, before in zip(other, first)], changed, new)

    def test_an_instance_of_gymnasium_is_known_by_its_arguments(self):
        lakes = [gym.make("FrozenLake-v1", is_slippery=slippery) for slippery in (True, True, False)]
        lakes[1].reset()
        first, used, other = (environment_of(lake, None).source.digest for lake in lakes)
        self.assertEqual(first, used)
        self.assertNotEqual(first, other)


class Kinds(unittest.TestCase):
    def register(self, name, *arguments, **options):
        patch = mock.patch.dict(gym.registry)
        patch.start()
        self.addCleanup(patch.stop)
        gym.registry.pop(name, None)
        gym.register(name, *arguments, **options)

    def test_an_id_is_built_in_only_where_that_is_the_same_environment(self):
        for typed, arguments, source in [
            ("CartPole-v1", None, "CartPole-v1"),
            ("gym:CartPole-v1", None, "gym:CartPole-v1"),
            ("Pendulum-v1", {"g": 2.0}, "gym:Pendulum-v1"),
            ("LunarLander-v3", None, "gym:LunarLander-v3"),
            ("FrozenLake", {"map_name": "8x8"}, "gym:FrozenLake-v1"),
            ("ALE/Pong-v5", None, "gym:ALE/Pong-v5"),
            ("PongNoFrameskip-v4", None, "gym:PongNoFrameskip-v4"),
            ("MinAtar/Breakout-v0", None, "MinAtar/Breakout-v0"),
        ]:
            self.assertEqual(environment_of(typed, arguments).source, source)
        self.register("CartPole-v1", gym.spec("CartPole-v1").entry_point, max_episode_steps=7)
        self.assertEqual(made(environment_of("CartPole-v1", None))[0].spec.max_episode_steps, 7)

    def test_an_id_of_this_process_brings_its_arguments_and_threshold(self):
        self.register("lab/Coin-v2", Coin, reward_threshold=9, kwargs={"breaks": 70})
        environment = environment_of("lab/Coin-v2", {"prizes": (3.0, 0.0)})
        coin = made(environment)[0].unwrapped
        self.assertEqual((environment.name, environment.threshold, coin.breaks, coin.prizes), ("lab-Coin-v2", 9, 70, (3.0, 0.0)))

    def test_arguments_arrive_unchanged_also_in_a_file(self):
        arguments = {"prizes": (3.0, 0.0), "breaks": 70}
        for env in (Coin, Path(__file__).with_name("coins.py")):
            environment = environment_of(env, arguments)
            self.assertEqual(environment.sets(), ["env.breaks=70", f"env.python={json.dumps(sys.executable)}"])
            coin = made(environment)[1]
            self.assertEqual((coin.prizes, coin.breaks), ((3.0, 0.0), 70))

    def test_instances_are_never_shared(self):
        coin = Coin(breaks=70)
        for env in (coin, lambda: coin):
            first, second = made(environment_of(env, None))
            self.assertIsNot(first, second)
            self.assertEqual(second.breaks, 70)


class Sentences(unittest.TestCase):
    def test_a_pickle_is_called_by_its_class_but_not_in_a_command(self):
        file = "run/environments/0123456789abcdef/Coin-env.py"
        self.assertEqual(with_class_names(f"gym:Coin-env-v0 of {file}: grapevine eval --env {file}"), f"Coin of Coin: grapevine eval --env {file}")
        self.assertEqual(with_class_names(f'name it with env="/data/{file}".'), 'name it with env="Coin".')


class IncompletePackage(unittest.TestCase):
    def test_a_missing_daemon_is_named_with_its_remedy(self):
        with tempfile.TemporaryDirectory() as folder, mock.patch("grapevine._spaces.BRIDGES", [Path(folder) / "absent"]):
            self.assertRaisesRegex(FileNotFoundError, "daemon.* is not in .*install the package again with pip", find_bridge)
