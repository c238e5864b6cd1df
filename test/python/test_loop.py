"""What a loop needs beside `Swarm`, with an optimiser and tensors as PyTorch has them."""

import os
import tempfile
import types
import unittest
import warnings
from unittest import mock

import numpy as np

import grapevine


class Tensor:
    """As much of torch.Tensor as is used: its memory can be had as an array, on this device alone."""

    def __init__(self, values):
        self.values = np.asarray(values, np.float32)
        self.shape, self.dtype, self.device = self.values.shape, "torch.float32", types.SimpleNamespace(type="cpu")

    def detach(self):
        return self

    cpu = detach

    def numpy(self):
        return self.values


class Optimizer:
    """Gradient descent towards 3."""

    def __init__(self, parameters, lr):
        self.parameters, self.param_groups = parameters, [{"lr": lr}]
        self.before, self.after = [], []

    def register_step_pre_hook(self, hook):
        return self._hooked(self.before, hook)

    def register_step_post_hook(self, hook):
        return self._hooked(self.after, hook)

    def step(self):
        for hook in self.before:
            hook(self, (), {})
        for each in self.parameters:
            each.values += self.param_groups[0]["lr"] * (3 - each.values)
        for hook in self.after:
            hook(self, (), {})

    @staticmethod
    def _hooked(hooks, hook):
        hooks.append(hook)
        return types.SimpleNamespace(remove=lambda: hooks.remove(hook))


class Loop(unittest.TestCase):
    def test_every_step_of_the_optimiser_is_an_update(self):
        rates = []
        swarm = types.SimpleNamespace(rate=2.0, updated=lambda: rates.append(optimizer.param_groups[0]["lr"]))
        weight = Tensor([0.0])
        optimizer = Optimizer([weight], 0.25)
        leave = grapevine.follow(swarm, optimizer)
        optimizer.step()
        # Twice the rate for the step, and the old one again for who reads it.
        self.assertEqual((weight.values[0], rates), (1.5, [0.25]))
        leave()
        optimizer.step()
        self.assertEqual((weight.values[0], len(rates)), (1.875, 1))

    def test_a_cell_of_a_notebook_works_twice(self):
        with tempfile.TemporaryDirectory() as home, mock.patch.dict(os.environ, HOME=home), warnings.catch_warnings():
            warnings.simplefilter("error")
            for _ in range(2):
                weights = {"a": Tensor([1, 2])}
                with grapevine.Swarm(weights, flags=["--no-http"]) as swarm:
                    swarm.updated()
                self.assertFalse(swarm.alive)

    def test_a_larger_model_has_rounds_more_seldom(self):
        self.assertEqual([grapevine._swarm._every_for(size) for size in (10, 100_000, 10_000_000)], [0.05, 2.0, 5.0])
