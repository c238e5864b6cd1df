"""An environment whose steps take virtual time: it replaces the clocks of the bridge's stopwatch, so that the measured cost is exact."""

import time
from types import SimpleNamespace

import gymnasium
from grapevine_bridge import timing

spent_s = {"computing": 0.0, "waiting": 0.0, "queued": 0.0}

timing.time = SimpleNamespace(monotonic=time.monotonic, perf_counter=lambda: sum(spent_s.values()), process_time=lambda: spent_s["computing"])
timing.queued_s = lambda: spent_s["queued"]


class Timed(gymnasium.Env):
    observation_space = action_space = gymnasium.spaces.Discrete(2)

    def __init__(self, **step_ms):
        """The milliseconds that each step spends `computing`, `waiting`, and `queued` for a free core."""
        self.step_ms = step_ms

    def reset(self, *, seed=None, options=None):
        return 0, {}

    def step(self, action):
        for kind, ms in self.step_ms.items():
            spent_s[kind] += ms / 1000
        return 0, 0.0, False, False, {}
