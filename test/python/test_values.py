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
    print(seen[-1].mean_return)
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
