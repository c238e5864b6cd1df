"""Training loops that a scheduler starts all at once."""

import os
import socket
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grapevine
import numpy as np
from peers import WithPeers


class Rendezvous(WithPeers):
    def test_two_loops_under_torchrun_make_one_run(self):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        models = [{"w": np.full(4, value, np.float32)} for value in (1, 2)]
        with mock.patch.dict(os.environ, MASTER_ADDR="localhost", MASTER_PORT=str(port - 1)):
            with ThreadPoolExecutor() as pool:
                first, second = pool.map(lambda model: self.swarm(model, rendezvous="auto", task="walk"), models)
            np.testing.assert_array_equal(models[0]["w"], models[1]["w"])
            self.mix(first, second)
            with self.assertRaisesRegex(grapevine.Refused, r'flags=\["--name", \.\.\.\] is walk there and run here'):
                self.swarm({"w": np.zeros(4, np.float32)}, rendezvous="auto", task="run")
