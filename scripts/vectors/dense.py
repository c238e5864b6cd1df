"""
Known answers for dense layers with ReLUs, from PyTorch: `python scripts/vectors/dense.py > test/vectors/dense.json` (needs torch; tests do not).
Inputs and parameters follow a formula that the test repeats, and half of the ReLUs are off. Everything is computed in float64. Parameters are in the
canonical order (each layer's kernel [inputs, units], then its bias), and of their gradient every EVERY-th element is recorded.
"""

import json
from itertools import pairwise

import torch

ROWS, WIDTHS, EVERY = 70, (3, 72, 72, 2), 11


def numbers(count: int, salt: int) -> torch.Tensor:
    index = torch.arange(count)
    return ((index * index * 31 + index * salt) % 1009 - 504).double() / 2048


shapes = list(pairwise(WIDTHS))
parameters = numbers(sum((inputs + 1) * units for inputs, units in shapes), 1).requires_grad_()
values, at = 4 * numbers(ROWS * WIDTHS[0], 2).reshape(ROWS, -1), 0
for layer, (inputs, units) in enumerate(shapes):
    block = parameters[at : at + (inputs + 1) * units].reshape(inputs + 1, units)
    at += block.numel()
    values = values @ block[:-1] + block[-1]
    if layer < len(shapes) - 1:
        values = values.relu()
(gradient,) = torch.autograd.grad(values.reshape(-1) @ numbers(values.numel(), 3), parameters)


def plain(value: torch.Tensor) -> list[float]:
    return [round(element, 9) for element in value.detach().reshape(-1).tolist()]


print(json.dumps({"rows": ROWS, "widths": WIDTHS, "every": EVERY, "outputs": plain(values), "gradient": plain(gradient[::EVERY])}))
