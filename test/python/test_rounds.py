"""Training loops that take rounds with a common start."""

import threading
import time

import numpy as np
from grapevine import SharedMoments
from peers import MIXING_SECONDS, WithPeers

ITERATION_SECONDS = 0.1


class Rounds(WithPeers):
    def test_loops_that_mark_their_iterations_begin_them_with_the_same_bits(self) -> None:
        began: list[set[bytes]] = [set(), set()]
        end = time.monotonic() + MIXING_SECONDS

        def loop(index: int, swarm, weights: np.ndarray, moments: SharedMoments) -> None:
            random = np.random.default_rng(index)
            while len(began[0] & began[1]) < 5 and time.monotonic() < end:
                time.sleep(ITERATION_SECONDS)
                weights += random.normal(size=weights.shape).astype(np.float32)
                moments.update(random.normal(index, size=(64, 2)))
                swarm.updated(steps=64)
                began[index].add(weights.tobytes() + moments.mean.tobytes() + moments.var.tobytes())

        threads, invitation = [], None
        for index, name in enumerate("ab"):
            weights, moments = np.ones(100, np.float32), SharedMoments((2,))
            swarm = self.swarm({"w": weights}, name, join=invitation, normalisers=[moments])
            invitation = swarm.invitation
            threads.append(threading.Thread(target=loop, args=(index, swarm, weights, moments)))
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertGreaterEqual(len(began[0] & began[1]), 5)
