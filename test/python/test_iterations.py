"""Training loops whose every call of `updated` ends an iteration."""

import time

import numpy as np
from peers import MIXING_SECONDS, WithPeers

ITERATION_SECONDS = 0.1


class Iterations(WithPeers):
    def test_loops_that_take_turns_in_one_thread_average_in_a_run_with_outer_rounds(self) -> None:
        weights = [np.ones(100, np.float32) for _ in range(2)]
        first = self.swarm({"w": weights[0]}, "a", flags=["--outer", "rounds"])
        second = self.swarm({"w": weights[1]}, "b", join=first.invitation)
        end = time.monotonic() + MIXING_SECONDS
        while min(first.mixes, second.mixes) < 5 and time.monotonic() < end:
            time.sleep(ITERATION_SECONDS)
            for index, swarm in enumerate((first, second)):
                weights[index][index] += 0.01
                swarm.updated(steps=64)
        self.assertGreaterEqual(min(first.mixes, second.mixes), 5)
        self.assertGreater(min(weights[0][1], weights[1][0]), 1)
