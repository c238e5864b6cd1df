"""An environment whose simulator is another process, which holds 200 MB and computes for 20 ms a step."""

import subprocess
import sys

import gymnasium

SIMULATOR = """
import sys, time
world = b"x" * 200_000_000
for line in sys.stdin:
    end = time.process_time() + 0.02
    while time.process_time() < end: pass
    print(flush=True)
"""


class HeavySimulator(gymnasium.Env):
    observation_space = action_space = gymnasium.spaces.Discrete(2)

    def __init__(self):
        self.simulator = subprocess.Popen([sys.executable, "-S", "-c", SIMULATOR], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.step(0)

    def reset(self, *, seed=None, options=None):
        return 0, {}

    def step(self, action):
        self.simulator.stdin.write(b"\n")
        self.simulator.stdout.readline()
        return 0, 0.0, False, False, {}

    def close(self):
        self.simulator.kill()
        self.simulator.wait()
