"""The callback for Stable-Baselines3 with real daemons, and a stand-in for the library itself."""

import contextlib
import copy
import io
import pickle
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
import stand_in

stand_in.install()

from grapevine import sb3  # noqa: E402



class Callback(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def swarm(self, name="a", **options):
        return sb3.Swarm(**{"verbose": 0, "flags": ["--no-http"], "every": 0.0, "data_dir": str(self.folder / name), **options})

    def test_a_model_founds_a_run_and_another_joins(self):
        first, second = stand_in.Model(1), stand_in.Model(2)
        founder, printed = self.swarm(verbose=1), io.StringIO()

        def joins():
            def during(rollout):
                # What is learned, and what it was scaled by, are the founder's now.
                np.testing.assert_allclose(second.weights["a"], first.weights["a"], atol=0.01)
                self.assertGreater(second.env.obs_rms.count, 10)

            second.learn(1, self.swarm("b", join=founder.swarm.address), during)

        def during(rollout):
            if rollout == 3:
                with ThreadPoolExecutor() as other:
                    other.submit(joins).result()

        with contextlib.redirect_stdout(printed):
            first.learn(6, founder, during)
        self.assertIn('callback=grapevine.sb3.Swarm(join="', printed.getvalue())
        self.assertIsNone(founder.swarm)
        self.assertEqual(first.recorded["grapevine/mixes"], 0)

    def test_what_is_saved_loads_without_grapevine(self):
        model, callback = stand_in.Model(1), self.swarm()
        saved = []

        def during(rollout):
            saved.append(pickle.dumps([model.lr_schedule, model.env.obs_rms]))
            self.assertIs(type(copy.deepcopy(model.env.obs_rms)), stand_in.RunningMeanStd)

        model.learn(2, callback, during)
        self.assertNotIn(b"grapevine", saved[1])
        schedule, moments = pickle.loads(saved[1])
        self.assertIs(schedule, float)
        np.testing.assert_allclose(moments.mean, 5, atol=2)
        # Afterwards the model is as it was.
        self.assertIs(model.lr_schedule, float)
        self.assertIs(type(model.env.obs_rms), stand_in.RunningMeanStd)

    def test_rollouts_of_ppo_shrink_down_to_a_minibatch_and_the_model_keeps_its_settings(self):
        model, callback, seen = stand_in.PPO(1), self.swarm(), []

        def during(rollout, length):
            seen.append((length, len(model.rollout_buffer.rewards), model.n_steps))
            callback.swarm.shrink = [4, 8, 1, 2, 2][rollout]

        model.learn(5, callback, during)
        self.assertEqual(seen, [(length, length, 256) for length in (256, 64, 48, 256, 128)])
        self.assertEqual((model.n_steps, model.rollout_buffer.buffer_size), (256, 256))

    def test_one_that_was_interrupted_leaves_when_the_next_begins(self):
        interrupted = self.swarm()

        def during(rollout):
            raise KeyboardInterrupt

        with self.assertRaises(KeyboardInterrupt):
            stand_in.Model(1).learn(2, interrupted, during)
        peer = interrupted.swarm
        self.assertTrue(peer.alive)
        stand_in.Model(1).learn(1, self.swarm("b"))
        self.assertFalse(peer.alive)
