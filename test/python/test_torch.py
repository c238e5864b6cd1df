"""Modules of PyTorch as peers: buffers, tied weights, `torch.compile` and bfloat16."""

import unittest
import warnings

import grapevine
import numpy as np
import torch
from grapevine._parameters import Parameters
from peers import WithPeers
from torch import nn


def normed():
    return nn.Sequential(nn.Linear(2, 3), nn.BatchNorm1d(3))


def compiled(module):
    # What PyTorch imports for it warns of its own deprecations.
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return torch.compile(module, backend="eager")


class Buffers(unittest.TestCase):
    def test_masks_counters_and_caches_are_not_shared_and_a_replaced_buffer_is(self):
        module = nn.Linear(1, 1, bias=False)
        module.register_buffer("mean", torch.zeros(2))
        module.register_buffer("mask", torch.tensor([0, -torch.inf]))
        module.register_buffer("lowest", torch.tensor([torch.finfo().min]))
        module.register_buffer("count", torch.tensor(3))
        module.register_buffer("cache", torch.zeros(2), persistent=False)
        parameters = Parameters(module)
        self.assertEqual(list(parameters.entries), ["weight", "mean"])
        module.mean = module.mean + 2
        parameters.add(np.array([0, 1, 2], np.float32))
        self.assertEqual(module.mean.tolist(), [3, 4])
        module.mean = torch.zeros(5)
        with self.assertLogs("grapevine") as said:
            parameters.add(np.ones(3, np.float32))
            parameters.add(np.ones(3, np.float32))
        self.assertEqual((len(said.output), module.mean.tolist()), (1, [0] * 5))

    def test_tied_weights_of_a_state_dict_move_once(self):
        for dtype in (torch.float32, torch.bfloat16):
            module = nn.Sequential(nn.Embedding(3, 2), nn.Linear(2, 3, bias=False)).to(dtype)
            module[1].weight = nn.init.ones_(module[0].weight)
            Parameters(module.state_dict()).add(np.full(12, 0.5, np.float32))
            self.assertEqual(module[1].weight.unique().tolist(), [1.5])


class Devices(unittest.TestCase):
    """NumPy cannot view bfloat16, so such tensors take the path of those on a GPU."""

    def test_a_pending_backward_survives_averaging(self):
        for dtype in (torch.float32, torch.bfloat16):
            for change, weight in ((Parameters.add, 5), (Parameters.set, 3)):
                with self.subTest(dtype=dtype, change=change.__name__):
                    module = nn.Linear(1, 1, bias=False).to(dtype)
                    nn.init.constant_(module.weight, 2)
                    loss = module(torch.full((1,), 4, dtype=dtype, requires_grad=True)).sum()
                    change(Parameters(module), np.full(1, 3, np.float32))
                    loss.backward()
                    self.assertEqual((module.weight.item(), module.weight.grad.item()), (weight, 4))

    def test_a_buffer_that_was_made_in_inference_mode_is_averaged(self):
        for dtype in (torch.float32, torch.bfloat16):
            for change, mean in ((Parameters.add, 5), (Parameters.set, 3)):
                with self.subTest(dtype=dtype, change=change.__name__):
                    module = nn.Linear(1, 1, bias=False).to(dtype)
                    module.register_buffer("mean", torch.zeros(1, dtype=dtype))
                    with torch.inference_mode():
                        module.mean = module.mean + 2
                    change(Parameters(module), np.full(2, 3, np.float32))
                    self.assertEqual((module.mean.item(), module.weight.is_inference()), (mean, False))


class Modules(WithPeers):
    def test_who_joins_or_loads_has_the_model_with_its_statistics_compiled_or_not(self):
        torch.manual_seed(0)
        creator, joiner, loaded = normed(), normed(), normed()
        x = 50 + 10 * torch.randn(64, 2)
        for _ in range(20):
            creator(x)
        with self.swarm(creator) as first, self.assertLogs("grapevine"):
            self.swarm(compiled(joiner), "b", join=first.address).close()
        grapevine.load_parameters(self.folder / "a", compiled(loaded))
        for each in (joiner, loaded):
            self.assertTrue(torch.equal(each.eval()(x), creator.eval()(x)))

    def test_a_released_run_without_buffers_loads_and_resumes(self):
        """It is of a compiled module whose four parameters hold 1, 2, 3 and 4, with essential={"clip": 10.0, "n": 4}."""
        folder = self.released("batchnorm")
        runs, loaded, resumed = self.runs("batchnorm"), normed(), normed()
        resumed[1].running_mean += 9
        with self.assertLogs("grapevine") as said:
            grapevine.load_parameters(folder, loaded)
            self.swarm(resumed, "batchnorm", essential={"clip": 10, "n": 4.0}).close()
        for each in (loaded, resumed):
            self.assertEqual([values.unique().item() for values in each.parameters()], [1, 2, 3, 4])
        self.assertEqual((resumed[1].running_mean.tolist(), self.runs("batchnorm")), ([9, 9, 9], runs))
        self.assertIn("saved without the buffers 1.running_mean, 1.running_var", said.output[0])
        self.assertIn("created without the buffers 1.running_mean, 1.running_var", said.output[1])

    def test_bfloat16_joins_mixes_and_loads(self):
        one, other, loaded = (nn.Linear(2, 2, bias=False).to(torch.bfloat16) for _ in range(3))
        nn.init.constant_(one.weight, 1.0)
        options = {"flags": ["--no-http", "--robust", "none"]}
        first = self.swarm(one, **options)
        with self.assertLogs("grapevine"):
            second = self.swarm(other, "b", join=first.address)
        self.assertEqual(other.weight.unique().tolist(), [1.0])
        nn.init.constant_(other.weight, 1.25)
        self.until(lambda: one.weight[0, 0] > 1, lambda: (first.updated(), second.updated()))
        self.assertTrue(one.weight.dtype == torch.bfloat16 and one.weight.max() <= 1.25)
        second.close()
        first.close()
        grapevine.load_parameters(self.folder / "a", loaded)
        self.assertTrue(1 < loaded.weight.min() <= loaded.weight.max() <= 1.25)
