"""What a loop shares, joins and loads goes by names, shapes and values. NumPy alone."""

import hashlib
import unittest

import grapevine
import numpy as np
from grapevine._loop.essential import digests
from grapevine._parameters import Parameters
from peers import WithPeers


def tied(value):
    torso = np.full(3, value, np.float32)
    return {"actor.torso": torso, "critic.torso": torso, "head": np.full(2, value, np.float32)}


class Adding(unittest.TestCase):
    def test_memory_with_several_names_moves_once(self):
        whole = np.arange(6, dtype=np.float32).reshape(2, 3)
        apart = np.zeros(2)
        parameters = Parameters({"whole": whole, "apart": apart, "same": whole, "turned": whole.T, "row": whole[1, ::-1]})
        flat = np.zeros(parameters.size, np.float32)
        parameters.copy_to(flat)
        parameters.add(flat + 1)
        self.assertEqual((whole.tolist(), apart.tolist()), ([[1, 3, 5], [7, 9, 11]], [1, 1]))

    def test_a_variance_stays_above_zero_and_a_batch_counter_is_left_out(self):
        state = {"bn.running_var": np.array([0.25, 1]), "bn.num_batches_tracked": np.array(7), "log_std": np.array([0.25])}
        Parameters(state).add(np.full(3, -0.5, np.float32))
        self.assertEqual([each.tolist() for each in state.values()], [[0.25, 0.5], 7, [-0.25]])


class Essential(unittest.TestCase):
    def fits(self, run, own):
        digest, alike = digests(own)
        return digests(run)[0] in [digest, *alike]

    def test_equal_values_match_however_they_are_written(self):
        many = list(range(40))
        for one, other in [
            ({"n": 10, "clip": 5.0}, {"clip": 5, "n": 10.0}),
            ({"n": np.int64(10), "gamma": np.float32(0.99)}, {"n": 10.0, "gamma": 0.99}),
            ({"layers": (64, {"k": 3})}, {"layers": [64.0, {"k": 3.0}]}),
            ({"bins": many}, {"bins": np.array(many, np.float64)}),
            ({"keys": {"a", "b", 1}}, {"keys": frozenset([1.0, "b", "a"])}),
        ]:
            self.assertTrue(self.fits(one, other) and self.fits(other, one), (one, other))

    def test_other_values_do_not(self):
        long = np.zeros(2000)
        for one, other in [(10, 10.5), (1, True), (10, "10"), (long, np.where(np.arange(2000) == 1000, 1, long))]:
            self.assertFalse(self.fits({"n": one}, {"n": other}), (one, other))

    def test_a_stored_run_that_kept_the_spelling_of_its_numbers_matches(self):
        self.assertIn(hashlib.sha256(b'{"clip": 10.0, "n": 4}').hexdigest(), digests({"n": 4.0, "clip": 10})[1])


class Loops(WithPeers):
    def test_a_checkpoint_loads_by_names_and_shapes(self):
        folder = self.released("loop")
        own = {"bias": np.zeros(3), "weight": np.zeros((4, 3))}
        grapevine.load_parameters(folder, own)
        np.testing.assert_allclose(own["weight"], np.arange(12).reshape(4, 3), atol=1e-5)
        np.testing.assert_allclose(own["bias"], -1, atol=1e-5)
        with self.assertRaisesRegex(ValueError, "another model: weight is missing here, bias is missing here, other is missing there"):
            grapevine.load_parameters(folder, {"other": np.zeros(15)})
        turned = {"bias": np.zeros(3), "weight": np.zeros((3, 4))}
        with self.assertRaisesRegex(ValueError, r"weight has shape \(4, 3\) there and \(3, 4\) here"):
            grapevine.load_parameters(folder, turned)
        self.assertFalse(turned["bias"].any())

    def test_tied_weights_of_a_released_run_resume_and_move_as_far_as_others(self):
        self.released("tied")
        one, other = tied(0), dict(reversed(tied(0).items()))
        with self.assertLogs("grapevine") as said:
            first = self.swarm(one, "tied")
            second = self.swarm(other, "b", join=first.address)
        self.assertRegex(said.output[0], r"run \w{16} in .*tied is resumed, and its parameters replaced those of your model")
        self.assertRegex(said.output[1], r"joined run \w{16}, and its parameters replaced")
        self.assertEqual((other["critic.torso"].tolist(), other["head"].tolist()), ([5, 5, 5], [6, 6]))
        for name in ("actor.torso", "head"):
            one[name] += 1 / 64
            other[name] -= 1 / 64
        self.until(lambda: one["head"][0] != 6 + 1 / 64, lambda: (first.updated(), second.updated()))
        self.assertAlmostEqual(one["actor.torso"][0] - 5, one["head"][0] - 6, places=5)

    def test_a_thousand_tensors_join_and_load_with_settings_written_otherwise(self):
        def made(step):
            return {f"model.encoder.layers.{i}.self_attention.output.weight": np.full((2, 3), i * step, np.float32) for i in range(1000)}

        joined, loaded = made(0), made(0)
        first = self.swarm(made(1), essential={"horizon": 10})
        with self.assertLogs("grapevine"):
            second = self.swarm(joined, "b", join=first.address, essential={"horizon": 10.0})
        self.mix(second, first)
        second.close()
        grapevine.load_parameters(self.folder / "b", loaded)
        for each in (joined, loaded):
            # Averaging equal replicas may round the last bit of a float32, where it brings an earlier snapshot forward.
            np.testing.assert_allclose([values[1, 2] for values in each.values()], range(1000), rtol=1e-6)

    def test_the_last_checkpoint_has_the_last_values_and_an_equal_model_is_not_announced(self):
        weights, loaded = {"w": np.zeros(2)}, {"w": np.zeros(2)}
        with self.assertRaisesRegex(FileNotFoundError, "no checkpoint"):
            grapevine.load_parameters(self.folder, loaded)
        swarm = self.swarm(weights, every=0.0)
        # The answer to a call that follows another at once is still owed at the end.
        self.until(lambda: swarm._asked, swarm.updated)
        weights["w"] += 3
        swarm.close()
        grapevine.load_parameters(self.folder / "a", loaded)
        self.assertEqual(loaded["w"].tolist(), [3, 3])
        with self.assertRaisesRegex(ValueError, "has 2 numbers, and these parameters have 4"):
            grapevine.load_parameters(self.folder / "a", {"w": np.zeros(4)})
        with self.assertNoLogs("grapevine"):
            self.swarm(loaded)
