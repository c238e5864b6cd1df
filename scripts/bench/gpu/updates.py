"""`python updates.py WORK` times one update in eager PyTorch, with its default precision. WORK is the UpdateWork of updates.ts as JSON."""

from __future__ import annotations

import json
import sys
import time
from typing import Any

import torch
from torch import nn
from torch_device import chosen_device, say

LEARNING_RATE, MAX_GRADIENT_NORM, LEAST_UPDATES = 1e-6, 0.5, 3


def network_of(work: dict[str, Any]) -> nn.Module:
    """The layers take their input sizes from the first batch."""
    convolutions = [nn.LazyConv2d(layer["filters"], layer["kernel"], layer["stride"]) for layer in work["convolutions"]]
    dense = [nn.LazyLinear(units) for units in work["layers"]]
    before, after = ([module for layer in layers for module in (layer, nn.ReLU())] for layers in (convolutions, dense))
    return nn.Sequential(*before, nn.Flatten(), *after, nn.LazyLinear(work["outputs"]))


def milliseconds_of(work: dict[str, Any], device: torch.device) -> float:
    count, (*sides, channels) = work["batch"] * work["minibatches"], work["input"]
    seen = (torch.randint(256, (count, channels, *sides), dtype=torch.uint8) if sides else torch.rand(count, channels)).to(device)
    order = torch.randint(count, (work["minibatches"], work["batch"])).to(device)
    network = network_of(work).to(device)
    network(seen[:1].float())
    optimiser = torch.optim.Adam(network.parameters(), LEARNING_RATE)

    def time_for(seconds: float) -> float:
        began, updates = time.perf_counter(), 0
        while updates < LEAST_UPDATES or time.perf_counter() - began < seconds:
            observations = seen[order[updates % len(order)]]
            optimiser.zero_grad()
            network(observations / 255 if sides else observations).square().mean().backward()
            norm = nn.utils.clip_grad_norm_(network.parameters(), MAX_GRADIENT_NORM)
            optimiser.step()
            updates += 1
        # Reading the norm waits for the device, so all queued work is within the time.
        if not 0 < norm.item() < float("inf"):
            raise SystemExit(f"The gradient's norm is {norm.item()}.")
        return (time.perf_counter() - began) * 1_000 / updates

    time_for(work["seconds"] / 2)
    return time_for(work["seconds"])


if __name__ == "__main__":
    given = json.loads(sys.argv[1])
    torch.manual_seed(given["seed"])
    say("timed", milliseconds=milliseconds_of(given, chosen_device(given["onGpu"])))
