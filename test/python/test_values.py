"""An environment gets what it was meant to get: its script's names, its arguments, its seeds, and its data after a move."""

import os
import subprocess
import sys

from test_train import InHome

SOLVERS = """
import functools, multiprocessing, sys
import grapevine, gymnasium as gym, numpy as np

class Flow(float):
    pass

def doubled(function):
    @functools.wraps(function)
    def wrapper(load):
        return Flow(2 * function(load))
    return wrapper

# The worker's own program has a function of this name.
@doubled
def work(load):
    return load / 4

class Plant(gym.Env):
    observation_space, action_space = gym.spaces.Box(-1, 1, (1,)), gym.spaces.Discrete(2)
    def __init__(self):
        self.pools = [multiprocessing.get_context(method).Pool(1) for method in multiprocessing.get_all_start_methods()]
    def reset(self, *, seed=None, options=None):
        return np.float32([0]), {}
    def step(self, action):
        flows = [pool.apply(work, (Flow(3),)) for pool in self.pools]
        assert all(type(flow) is Flow for flow in flows)
        return np.float32([0]), min(flows), True, False, {}
    def close(self):
        for pool in self.pools:
            pool.terminate()

if __name__ == "__main__":
    seen = []
    grapevine.train(Plant, steps=64, n_envs=1, n_steps=32, cores=1, data_dir="run", callback=seen.append, verbose=False)
    print(seen[-1].return_mean)
"""

SHOP = """
from pathlib import Path
import grapevine, gymnasium as gym, numpy as np

class Shop(gym.Env):
    observation_space, action_space = gym.spaces.Box(-1, 1, (1,)), gym.spaces.Discrete(2)
    def __init__(self, folder):
        self.fee = float(Path(folder, "fee.txt").read_text())
    def reset(self, *, seed=None, options=None):
        assert seed is None or seed < 2**31
        return np.float32([0]), {}
    def step(self, action):
        return np.float32([0]), self.fee, True, False, {}

here = Path(__file__).resolve().parent
policy = grapevine.train(Shop, 64, env_kwargs={"folder": str(here / "data")}, n_envs=2, n_steps=32, seed=1, cores=1, data_dir=here / "run", verbose=False)
print(policy.facts["steps"], policy.evaluate(episodes=2, seed=2**31 - 1).mean)
"""

KINDS = """
import gymnasium as gym

class Kinds(gym.Env):
    observation_space, action_space = gym.spaces.Discrete(2), gym.spaces.Discrete(2)
    def __init__(self, **given):
        assert repr(sorted(given.items())) == "[('cash', 100.0), ('count', 100), ('fees', {0: 5.0, (1, 2): None}), ('size', (3, [4.0])), ('store', '007')]", given
    def reset(self, *, seed=None, options=None):
        return 0, {}
    def step(self, action):
        return 0, 1.0, True, False, {}
"""


class Values(InHome):
    def run_script(self, path, *words):
        paths = os.pathsep.join(os.path.abspath(one) for one in sys.path)
        command = [sys.executable, str(path), *words]
        return subprocess.run(command, cwd=self.folder, env={**os.environ, "PYTHONPATH": paths}, capture_output=True, text=True, timeout=200, check=False)

    def test_a_scripts_functions_and_classes_reach_the_children_of_every_start_method(self):
        (self.folder / "plant.py").write_text(SOLVERS)
        done = self.run_script(self.folder / "plant.py")
        self.assertEqual((done.returncode, done.stdout), (0, "1.5\n"), done.stderr)
        self.assertNotIn("leaked", done.stderr)

    def test_a_moved_project_continues_with_its_own_data_only(self):
        laptop, moved = self.folder / "laptop", self.folder / "workstation"
        (laptop / "data").mkdir(parents=True)
        (laptop / "data/fee.txt").write_text("0.25")
        (laptop / "train.py").write_text(SHOP)
        self.assertEqual(self.run_script(laptop / "train.py").stdout, "64 0.25\n")
        laptop.rename(moved)
        for steps in (128, 192):
            done = self.run_script(moved / "train.py")
            self.assertEqual((done.stdout, "differ" in done.stderr), (f"{steps} 0.25\n", False), done.stderr)
        (moved / "data/fee.txt").write_text("0.5")
        self.assertIn("data/fee.txt", self.run_script(moved / "train.py").stderr)

    def test_arguments_keep_their_kinds_when_a_run_is_resumed_and_evaluated(self):
        (self.folder / "kinds.py").write_text(KINDS)
        sets = [f"--set=env.{one}" for one in ("cash=100.0", "count=100", "fees={0:5.0,(1,2):None}", "size=(3,[4.0])", 'store="007"')]
        start = ["start", "--env=./kinds.py", "--cores=1", "--no-http", "--data-dir=run"]
        for words in ([*start, *sets, "--until=steps=100"], [*start, "--resume", "--until=steps=4k"], ["eval", "run", "--env=./kinds.py", "--episodes=2"]):
            done = self.run_script("-m", "grapevine", *words)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
