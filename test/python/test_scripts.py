"""A worker's copy of an environment has all that its script defined and set, in whatever way the script is written."""

import os
import subprocess
import sys

from test_train import InHome

ENVIRONMENT = """
class Shop(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(2)
    def __init__(self, seen: ANNOTATION = ()):
        pass
    def reset(self, *, seed=None, options=None):
        return 0, {}
    def step(self, action):
        return 1, float(REWARD), True, False, {}
"""

# Writes the environment as `train` does, and prints its digest and the reward of a copy in a new process.
COPYING = """
import pathlib, subprocess, sys
from grapevine._spaces import bridge
from grapevine._training.environment import environment_of

environment = environment_of(Shop, None)
folder = str(pathlib.Path(bridge("tasks").__file__).parents[1])
code = f"import runpy, sys; sys.path.append({folder!r}); print(runpy.run_path(sys.argv[1])['make']().step(0)[1])"
print(environment.source.digest, flush=True)
subprocess.run([sys.executable, "-c", code, environment.env_flag(pathlib.Path("run").resolve())], check=True)
"""

CACHED = """
import functools

@functools.cache
def toll(cell):
    return 2 if cell == 0 else toll(cell - 1) + 1

class Prices:
    @functools.cached_property
    def fee(self):
        return 10
    @functools.lru_cache(maxsize=2)
    def tax(self):
        return 100
"""

ANNOTATED = """
import dataclasses, typing

if typing.TYPE_CHECKING:
    from collections.abc import Sequence

@dataclasses.dataclass
class Prices:
    each: Sequence[float] = (5.0,)
"""

MODULE = """
import gymnasium as gym
PRICES = [0.0]
def load(prices):
    global PRICES
    PRICES = prices
"""


def environment(reward, annotation="tuple"):
    return ENVIRONMENT.replace("REWARD", reward).replace("ANNOTATION", annotation)


class Scripts(InHome):
    def run_script(self, text):
        (self.folder / "main.py").write_text(f"import gymnasium as gym\n{text}{COPYING}")
        paths = os.pathsep.join(os.path.abspath(one) for one in sys.path)
        env = {**os.environ, "PYTHONPATH": paths}
        return subprocess.run([sys.executable, "main.py"], cwd=self.folder, env=env, capture_output=True, text=True, check=False)

    def assert_pays(self, text, reward):
        """Returns the environment's digest."""
        done = self.run_script(text)
        self.assertEqual((done.returncode, done.stdout.split()[1:]), (0, [str(reward)]), done.stderr)
        return done.stdout.split()[0]

    def with_module(self, setting):
        (self.folder / "shop.py").write_text(MODULE + environment("PRICES[0]"))
        return f"import shop, threading\nfrom shop import Shop\n{setting}\n"

    def test_cached_functions_are_copied_and_their_code_counts(self):
        text = CACHED + environment("toll(3) + Prices().fee + Prices().tax()")
        first = self.assert_pays(text, 115.0)
        self.assertEqual(self.assert_pays(f"{text}toll(5)\n", 115.0), first)
        self.assertNotEqual(self.assert_pays(text.replace("return 2", "return 3"), 116.0), first)

    def test_an_object_that_the_script_set_in_a_module_is_copied(self):
        for setting in ("shop.PRICES = PRICES", "shop.load(PRICES)"):
            prices = "import collections\nPRICES = collections.UserString('5')\n"
            self.assert_pays(prices + self.with_module(setting), 5.0)

    def test_one_that_cannot_be_copied_is_refused_by_its_name(self):
        for setting in ("shop.PRICES = [5.0, threading.Lock()]", "shop.load(threading.Lock())"):
            self.assertRegex(self.run_script(self.with_module(setting)).stderr, r"TypeError: .*shop\.PRICES, which your script has set")

    if sys.version_info >= (3, 14):

        def test_an_annotation_may_name_what_is_not_imported(self):
            self.assert_pays(ANNOTATED + environment("Prices().each[0]", "Sequence[int]"), 5.0)

    if sys.version_info >= (3, 15):

        def test_lazy_imports_are_finished(self):
            imports = "lazy import colorsys\nlazy from math import floor\nlazy import absent\n"
            self.assert_pays(imports + environment("floor(colorsys.rgb_to_hsv(5, 5, 5)[2])"), 5.0)

        def test_a_frozendict_is_copied(self):
            self.assert_pays(self.with_module("shop.PRICES = frozendict({0: 5.0})"), 5.0)

    def test_a_class_learns(self):
        training = "import grapevine\nprint(grapevine.train(Shop, 1000, seed=1, cores=1).evaluate(3).mean)\nraise SystemExit\n"
        done = self.run_script(environment("action") + training)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1:]), (0, ["1.0"]), done.stderr)
