"""
What a loop in PyTorch loses to its daemon. `loop.py` alone prints its address and learns a little, as somebody to average with; `loop.py ADDRESS ROUNDS SECONDS`
trains alone and beside it in turn, and prints steps of its optimiser a second for each round.
"""

import json
import sys
import time
from pathlib import Path

import torch
from torch import nn

sys.path.insert(0, str(Path(__file__).parents[3] / "src/python"))
import grapevine  # noqa: E402

# In which both have averaged on a machine with much else to do.
FINDING_SECONDS = 60
OPTIONS = {"task": "python bench", "flags": ["--no-http"]}

torch.set_num_threads(1)
torch.manual_seed(len(sys.argv))
# 100,149 parameters.
net = nn.Sequential(nn.Linear(8, 312), nn.Tanh(), nn.Linear(312, 310), nn.Tanh(), nn.Linear(310, 1))
optimizer = torch.optim.Adam(net.parameters(), lr=1e-4)
x = torch.randn(4096, 8)
y = torch.sin(x.sum(1, keepdim=True))


def step():
    rows = torch.randint(len(x), (64,))
    optimizer.zero_grad()
    ((net(x[rows]) - y[rows]) ** 2).mean().backward()
    optimizer.step()


def speed(seconds, after=lambda: None):
    """Steps a second."""
    began, steps = time.perf_counter(), 0
    while time.perf_counter() - began < seconds:
        step()
        after()
        steps += 1
    return steps / (time.perf_counter() - began)


if len(sys.argv) == 1:
    with grapevine.Swarm(net, **OPTIONS) as swarm:
        print(swarm.address, flush=True)
        while True:
            step()
            swarm.updated(64)
            time.sleep(0.05)
address, rounds, seconds = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])
print(sum(each.numel() for each in net.parameters()), flush=True)
speed(1)
alone, together, mixes = [], [], 0
for _ in range(rounds):
    alone.append(speed(seconds))
    with grapevine.Swarm(net, join=address, **OPTIONS) as swarm:
        # It finds the other one first, and its daemon has compiled what a round needs.
        for _ in range(FINDING_SECONDS):
            if swarm.mixes < 3:
                speed(1, lambda: swarm.updated(64))
        together.append(speed(seconds, lambda: swarm.updated(64)))
        mixes += swarm.mixes
print(json.dumps({"alone": alone, "together": together, "mixes": mixes}), flush=True)
