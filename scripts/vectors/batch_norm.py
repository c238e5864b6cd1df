"""
Known answers for critics with batch normalisation, from PyTorch: `python scripts/vectors/batch_norm.py > test/vectors/batch_norm.json`.
Everything is computed in float64 from inputs that float32 holds. Parameters are in canonical order: kernel, bias and gain of each layer.
"""

import json

import torch
from torch.nn.functional import batch_norm, normalize

ROWS, HELD_ROWS, OBSERVATION, ACTION = 14, 7, 3, 2
LAYERS = ((9, torch.relu), (11, torch.tanh))
EPSILON, LEARNING_RATE = 1e-5, 0.01


def drawn(*shape):
    return torch.randn(*shape).float().double().requires_grad_()


def critic(weights, x, statistics=None):
    """Q of each row, and the statistics that it was computed with: those given, or the batch's."""
    used = []
    for index, (_, activation) in enumerate(LAYERS):
        kernel, bias, gain = weights[3 * index : 3 * index + 3]
        product = x @ kernel
        if statistics is None:
            used.append((product.mean(0).detach(), product.var(0, correction=0).detach()))
            x = activation(batch_norm(product, None, None, gain, bias, training=True, eps=EPSILON))
        else:
            x = activation(batch_norm(product, *statistics[index], gain, bias, training=False, eps=EPSILON))
    return (x @ weights[-2] + weights[-1])[:, 0], used


def flat(tensors):
    return torch.cat([tensor.detach().flatten() for tensor in tensors]).tolist()


torch.manual_seed(1)
weights, width = [], OBSERVATION + ACTION
for units, _ in LAYERS:
    weights += [drawn(width, units), drawn(units), drawn(units)]
    width = units
weights += [drawn(width, 1), drawn(1)]
inputs, by_q, held_inputs, by_held_q = drawn(ROWS, OBSERVATION + ACTION), drawn(ROWS), drawn(HELD_ROWS, OBSERVATION + ACTION), drawn(HELD_ROWS)

q, statistics = critic(weights, inputs)
(q * by_q).sum().backward()
held_q, _ = critic(weights, held_inputs, statistics)
(by_input,) = torch.autograd.grad((held_q * by_held_q).sum(), held_inputs)
vectors = {
    "parameters": weights,
    "inputs": [inputs],
    "byQ": [by_q],
    "q": [q],
    "gradient": [weight.grad for weight in weights],
    "heldInputs": [held_inputs],
    "byHeldQ": [by_held_q],
    "heldQ": [held_q],
    "byActions": [by_input[:, OBSERVATION:]],
}
vectors = {name: flat(tensors) for name, tensors in vectors.items()}

# The bias of a unit that is always active has a gradient of 0, whose rounding a small epsilon would make a whole step.
torch.optim.Adam(weights, lr=LEARNING_RATE, eps=0.01).step()
kernels = range(0, 3 * len(LAYERS), 3)
vectors["stepped"] = flat(normalize(weight, dim=0) if index in kernels else weight for index, weight in enumerate(weights))
print(json.dumps(vectors))
