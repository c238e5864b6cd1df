"""The workers' environment is the user's: what is carried, what is reported, and which environments are the same."""

import array
import collections
import contextlib
import ctypes
import importlib.util
import mmap
import os
import pickle
import subprocess
import sys
import unittest
import warnings
from pathlib import Path
from random import uniform
from unittest import mock

import grapevine
import gymnasium as gym
import numpy as np
import shop
from grapevine._spaces import bridge
from grapevine._training.environment import environment_of
from gymnasium.envs.classic_control import pendulum
from test_environments import made
from test_train import InHome

SHORT = {"steps": 64, "n_envs": 2, "n_steps": 32, "horizon_steps": 1_000, "processes": 1, "verbose": False}


def needs(package):
    return unittest.skipUnless(os.environ.get("CI") or importlib.util.find_spec(package), f"needs {package}")


def digest(env, **arguments):
    return environment_of(env, arguments).source.digest


def played(env):
    env.reset(seed=1)
    env.action_space.seed(1)
    return [env.step(env.action_space.sample())[0].tolist() for _ in range(3)]


class Carried(InHome):
    def assert_carried(self, name, change):
        env = gym.make(name)
        before, usual = digest(env), played(env)
        self.assertEqual(digest(env), before)
        change(env.unwrapped)
        self.assertNotEqual(digest(env), before)
        copies = made(environment_of(env, None))
        own = played(env)
        self.assertNotEqual(own, usual)
        for copy in copies:
            np.testing.assert_allclose(played(copy), own, atol=1e-5)

    @needs("mujoco")
    def test_changes_to_mujoco(self):
        self.assert_carried("InvertedPendulum-v5", lambda env: env.model.actuator_gear.__imul__(-1))
        self.assert_carried("Hopper-v5", lambda env: setattr(env.model.opt, "timestep", 0.001))
        self.assert_carried("Reacher-v5", lambda env: setattr(env, "frame_skip", 5))

    @needs("Box2D")
    def test_changes_to_box2d_and_to_plain_attributes(self):
        with warnings.catch_warnings():
            # Box2D's import crashes where its own warnings are errors.
            warnings.simplefilter("ignore")
            importlib.import_module("gymnasium.envs.box2d")
        self.assert_carried("LunarLander-v3", lambda env: setattr(env, "gravity", -3.0))
        self.assert_carried("BipedalWalker-v3", lambda env: setattr(env.world, "gravity", (0, -2)))
        # Its contact listener holds one of SWIG's pointers, whose class has no module.
        self.assert_carried("CarRacing-v3", lambda env: setattr(env, "domain_randomize", True))
        self.assert_carried("Pendulum-v1", lambda env: setattr(env, "m", 3))

    def test_values_of_modules_and_classes_and_registrations(self):
        with (
            mock.patch.multiple(shop, FEE=3.0, PRICES=np.array([0, 100.0])),
            mock.patch.object(shop.Shop, "tax", 20.0),
            mock.patch.dict(shop.RULES, bonus=0.5),
            mock.patch.dict(gym.registry),
        ):
            gym.register("Shop-v0", "shop:Shop")
            environment = environment_of(lambda: gym.wrappers.FlattenObservation(gym.make("Shop-v0")), None)
        self.assertEqual(self.in_worker(environment.env_flag(self.folder), "env.reset(); print(env.step(1)[1])"), "77.5")

    def test_each_copy_draws_its_own_numbers(self):
        shared = np.random.default_rng()

        class Draw(shop.Shop):
            def step(self, action):
                draws = {"member": self.stock["deep"].random(), "shared": shared.random(), "imported": uniform(0, 1)}
                with open(self.stock["log"], "a") as file:
                    print(*draws.values(), file=file)
                return 0, sum(draws.values()), True, False, {}

        log = self.folder / "log"
        with self.assertNoLogs("grapevine"):
            policy = grapevine.train(Draw({"deep": np.random.default_rng(), "log": log}), **{**SHORT, "n_envs": 4, "n_steps": 16, "processes": 2})
        self.assertEqual(len(set(log.read_text().split()[-3 * 64 :])), 3 * 64)
        self.assertEqual(len(set(policy.evaluate(100).returns)), 100)

    @needs("torch")
    def test_torch_is_seeded_before_the_import(self):
        path = self.folder / "goal.py"
        path.write_text("import torch\nGOAL = torch.rand(1).item()\nmake = lambda: GOAL")
        self.assertEqual(self.in_worker(str(path), "print(round(env, 4))"), "0.4963")

    def in_worker(self, file, code):
        root = os.path.dirname(os.path.dirname(bridge("tasks").__file__))
        start = f"from grapevine_bridge import tasks; env = tasks.load({{'file': {file!r}}}).make({{}}, None)"
        return subprocess.check_output([sys.executable, "-Bc", f"{start}; {code}"], cwd=root, text=True).strip()


@unittest.skipUnless(sys.platform == "linux", "forks")
class Reported(InHome):
    def test_a_copy_that_differs(self):
        env = pendulum.PendulumEnv()
        with mock.patch.object(pendulum, "DEFAULT_X", 0.1), self.assertRaises(ValueError) as raised:
            grapevine.train(env, **SHORT)
        evidence = r"differs from yours: .* first observation\[0\] in episode 1 is 0.99\d+ here and 0.65\d+ there"
        self.assertRegex(str(raised.exception), evidence + r'.*make_env.* add accept="copy_differs"\.$')
        self.assertFalse(hasattr(env, "state"))
        self.assertEqual(list(Path.home().glob(".grapevine/**/checkpoints")), [])

    def test_a_set_that_only_orders_draws_is_not_refused_and_one_that_numbers_the_goods_is(self):
        script = """import sys, grapevine, gymnasium as gym
BINS = {"apple": 0, "pear": 1, "plum": 2, "fig": 3, "lime": 4}
SHOWS_PLACE = sys.argv[1] == "place"
class Sorter(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(5)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        place = int(self.np_random.integers(5))
        self.bin = BINS[list(set(BINS))[place]]
        return place if SHOWS_PLACE else self.bin, {}
    def step(self, action):
        return 0, float(action == self.bin), True, False, {}
grapevine.train(Sorter, 64, eval_every=0, verbose=False)
"""
        (self.folder / "sorting.py").write_text(script)
        variables = {name: value for name, value in os.environ.items() if name != "PYTHONHASHSEED"}
        sound, faulty = (
            subprocess.run([sys.executable, self.folder / "sorting.py", shown], env=variables, capture_output=True, text=True, check=False)
            for shown in ("bin", "place")
        )
        self.assertEqual(sound.returncode, 0, sound.stderr)
        self.assertIn('add accept="hash_order"', faulty.stderr)

    def test_an_id_whose_class_this_process_changed(self):
        for env_id in ("Pendulum-v1", "gym:Pendulum-v1"):
            with self.subTest(env_id), mock.patch.object(pendulum, "DEFAULT_X", 0.1), self.assertLogs("grapevine") as logs:
                grapevine.train(env_id, **{**SHORT, "processes": None}, accept="copy_differs")
                self.assertRegex(logs.output[0], r"copy of Pendulum-v1 differs from yours: .* first observation\[0\] in episode 1")

    def test_an_unchanged_id(self):
        with self.assertNoLogs("grapevine"):
            grapevine.train("Pendulum-v1", **{**SHORT, "processes": None})
            grapevine.train("Pendulum-v1", env_kwargs={"g": 9.5, "max_episode_steps": 5}, **SHORT)

    def test_copies_with_identical_episodes(self):
        class Fixed(shop.Shop):
            def __init__(self):
                self.rng = np.random.default_rng(0)

            def step(self, action):
                return 0, self.rng.random(), True, False, {}

        with self.assertLogs("grapevine") as logs:
            grapevine.train(Fixed, **SHORT)
        (warning,) = logs.output
        self.assertRegex(warning, "Copies of Fixed play identical episodes")

    @unittest.skipUnless(sys.platform == "linux", "needs posix_spawnp and /proc")
    def test_a_simulator_that_native_code_starts_ends_with_the_fork(self):
        child = ctypes.c_int.from_buffer(mmap.mmap(-1, 4))

        def start():
            words = (ctypes.c_char_p * 3)(b"sleep", b"60", None)
            ctypes.CDLL(None).posix_spawnp(ctypes.byref(child), b"sleep", None, None, words, None)

        bridge("life.rehearsal").rehearse(start, 0, None, True, 60)
        self.assertGreater(child.value, 0)
        end = shop.time.monotonic() + 20
        # A process that has ended has no command line, also before it is reaped.
        with contextlib.suppress(OSError):
            while Path(f"/proc/{child.value}/cmdline").read_bytes():
                self.assertLess(shop.time.monotonic(), end)
                shop.time.sleep(0.01)

    def test_no_second_simulator_is_started_or_waited_for(self):
        rehearse, marker = bridge("life.rehearsal").rehearse, self.folder / "started"
        self.assertEqual(rehearse(lambda: subprocess.call(["touch", marker]), 0, None, True, 60), "it uses a socket or another process")
        self.assertEqual(rehearse(marker.touch, 0, None, True, 60), "it writes files")
        self.assertFalse(marker.exists())
        self.assertEqual(rehearse(lambda: shop.time.sleep(60), 0, None, True, 0.05), "another instance takes too long")


class Same(InHome):
    def test_data_counts_and_playing_does_not(self):
        stocks = [None, [1, 0], [-50, 50], np.array([1.0, 0]), np.array([-50.0, 50]), {"a": [1]}, {"a": [2]}, shop.Till(2), shop.Till(3)]
        self.assertEqual(len({digest(shop.Shop(stock)) for stock in stocks}), len(stocks))
        env = shop.Shop()
        first = digest(env)
        env.reset()
        env.step(1)
        with mock.patch.object(shop, "STARTED", 0.0):
            self.assertEqual(digest(env), first)
        for holder, name in [(shop, "FEE"), (shop.Shop, "tax"), (env.till, "rate")]:
            with mock.patch.object(holder, name, 7.0):
                self.assertNotEqual(digest(env), first, name)

    def test_data_counts_beside_what_playing_changes_in_it(self):
        class Busy(shop.Shop):
            def __init__(self, prices):
                self.books, self.deck = {"price": prices[0], "cash": 0}, [prices[1], *range(5, 15)]
                self.cars, self.menu = [{"price": prices[2], "km": 0}], [prices[3]]
                self.rare = collections.UserDict(prices=array.array("d", prices[4:]))

            def step(self, action):
                self.books["cash"] += 1
                self.np_random.shuffle(self.deck)
                for car in self.cars:
                    car["km"] += 1
                menu = self.menu[:]
                menu.pop()

        envs = [Busy(prices) for prices in np.eye(6, 5).tolist()]
        digests = list(map(digest, envs))
        self.assertEqual(len(set(digests)), 6)
        envs[0].step(0)
        self.assertEqual(digest(envs[0]), digests[0])

    def test_a_setting_of_a_librarys_wrapper_counts(self):
        env = gym.wrappers.NormalizeObservation(gym.wrappers.RecordEpisodeStatistics(gym.make("Pendulum-v1")))
        first = digest(env)
        played(env)
        self.assertEqual(digest(env), first)
        env.update_running_mean = False
        self.assertNotEqual(digest(env), first)

    def test_importing_a_registered_module_changes_nothing(self):
        with mock.patch.dict(gym.registry):
            gym.register("Shop-v0", "shop:Shop")
            with mock.patch.dict(sys.modules):
                del sys.modules["shop"]
                first = digest("Shop-v0")
            self.assertEqual(digest("Shop-v0"), first)
            with mock.patch.object(shop, "FEE", 3.0):
                self.assertNotEqual(digest("Shop-v0"), first)

    def test_the_order_of_a_dictionary_counts_where_it_is_used(self):
        class Listed(shop.Shop):
            def step(self, action):
                return 0, list(self.stock.values())[action], True, False, {}

        for kind, count in [(shop.Shop, 1), (Listed, 2)]:
            self.assertEqual(len({digest(kind(stock)) for stock in ({"a": 1, "b": 0}, {"b": 0, "a": 1})}), count)

    @needs("pandas")
    def test_a_table_is_its_labels_and_values(self):
        import pandas as pd

        table = pd.DataFrame({"price": [1.0, 2.0], "name": ["a", None]}, index=pd.date_range("2020", periods=2, tz="UTC"))
        table["volume"], table["kind"] = 3.0, pd.Categorical(["x", "y"])
        first = digest(shop.Shop, given=table)
        str(table), table.iloc[1]
        self.assertEqual({digest(shop.Shop, given=same) for same in (table, table.copy())}, {first})
        for other in (table.assign(price=1.0), table.assign(name="b"), table.shift(freq="D"), table.rename(columns=str.upper)):
            self.assertNotEqual(digest(shop.Shop, given=other), first)

    def test_other_prices_are_refused(self):
        run = self.folder / "run"
        policy = grapevine.train(shop.Shop(np.array([1, 0])), data_dir=run, **SHORT)
        self.assertEqual(pickle.loads(pickle.dumps(policy)).facts, policy.facts)
        with self.assertRaisesRegex(ValueError, "changed since this run"):
            grapevine.train(shop.Shop(np.array([-50, 50])), data_dir=run, **SHORT)

    def test_a_run_of_the_release_keeps_its_digest(self):
        # Version 0.2.0 computed it for this instance.
        released = "01fac26476401748f3af8e1651e66c8f35579156c8a6d34a8a4f42b42bda9106"
        path = self.folder / "environments" / released[:16] / "Shop-env.py"
        path.parent.mkdir(parents=True)
        path.write_text(f"# grapevine-digest: {released}\n")
        for stock, is_same in [([1, 0], True), ([1, 0], True), ([2, 0], False)]:
            environment = environment_of(shop.Shop(stock), None)
            self.assertIn(f"# released: {released}", environment.source.text)
            stored = environment.stored_in(self.folder)
            self.assertEqual((stored.env_flag(self.folder) == str(path), released in stored.source.text), (is_same, is_same))
        self.assertIn(released, path.read_text().splitlines()[0])
