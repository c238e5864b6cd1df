"""
Plain PPO in PyTorch with the table layers of src/engines/layout/tables.ts, with and without one self-attention layer between the rows,
at equal CPU time on one thread. `python attention.py SECONDS SEEDS` prints one line of JSON for each run.
"""

from __future__ import annotations

import itertools
import json
import sys
import time
from collections.abc import Callable

import torch
from torch import Tensor, nn
from torch.distributions import Categorical

UNITS, CONTEXT_UNITS, HEADS = 32, 64, 4
ROWS = 12
#: Steps that PPO collects for one update, whatever the length of an episode.
ROLLOUT_STEPS = 1_024
EPOCHS, MINIBATCHES = 4, 4
LEARNING_RATE, GAE_LAMBDA, CLIP, VALUE_WEIGHT, ENTROPY_WEIGHT, MAX_GRADIENT_NORM = 3e-3, 0.8, 0.2, 0.5, 0.01, 0.5
EVALUATION_EPISODES, EVALUATION_SEED = 4_096, 1_000_000


class Tour:
    """A travelling salesman from city 0. A row is a city: its offsets from the current city and from city 0, and whether it is open."""

    columns, length = 5, ROWS - 1

    def __init__(self, count: int, random: torch.Generator) -> None:
        self.cities = torch.rand(count, ROWS, 2, generator=random)
        self.here = self.cities[:, :1]
        self.allowed = (torch.arange(ROWS) > 0).repeat(count, 1)

    def observe(self) -> Tensor:
        return torch.cat([2.5 * (self.cities - self.here), 2.5 * (self.cities - self.cities[:, :1]), 2.0 * self.allowed[..., None] - 1], 2)

    def step(self, action: Tensor) -> Tensor:
        before, self.here = self.here, self.cities.take_along_dim(action[:, None, None], 1)
        self.allowed = self.allowed.scatter(1, action[:, None], False)
        home = ~self.allowed.any(1, keepdim=True) * (self.here - self.cities[:, :1]).norm(dim=2)
        return -((self.here - before).norm(dim=2) + home)[:, 0]

    def rule(self) -> Tensor:
        """The nearest open city."""
        return (self.cities - self.here).norm(dim=2).masked_fill(~self.allowed, torch.inf).argmin(1)


class Neighbour:
    """A row is a point in the plane and a value. Choosing a row pays the value of the nearest other row, and ends the episode."""

    columns, length = 3, 1

    def __init__(self, count: int, random: torch.Generator) -> None:
        self.rows = torch.randn(count, ROWS, 3, generator=random)
        self.allowed = torch.ones(count, ROWS, dtype=torch.bool)
        distances = torch.cdist(self.rows[..., :2], self.rows[..., :2]).masked_fill(torch.eye(ROWS, dtype=torch.bool), torch.inf)
        self.worth = self.rows[..., 2].gather(1, distances.argmin(2))

    def observe(self) -> Tensor:
        return self.rows

    def step(self, action: Tensor) -> Tensor:
        return self.worth.gather(1, action[:, None])[:, 0]

    def rule(self) -> Tensor:
        """The best row."""
        return self.worth.argmax(1)


Task = Tour | Neighbour


class Network(nn.Module):
    """Row layers, mean and max pooling, a context for the value and the ordinary head, and one output for each row."""

    def __init__(self, columns: int, attends: bool) -> None:
        super().__init__()
        self.first, self.second = nn.Linear(columns, UNITS), nn.Linear(UNITS, UNITS)
        self.hidden = nn.Sequential(nn.Linear(2 * UNITS, CONTEXT_UNITS), nn.ReLU(), nn.Linear(CONTEXT_UNITS, CONTEXT_UNITS), nn.ReLU())
        self.context, self.output = nn.Linear(CONTEXT_UNITS, UNITS), nn.Linear(UNITS, 1)
        self.ordinary, self.value = nn.Linear(CONTEXT_UNITS, ROWS), nn.Linear(CONTEXT_UNITS, 1)
        for parameter in self.ordinary.parameters():
            nn.init.zeros_(parameter)
        self.attention = nn.MultiheadAttention(UNITS, HEADS, batch_first=True) if attends else None

    def forward(self, table: Tensor, allowed: Tensor) -> tuple[Categorical, Tensor]:
        rows = self.first(table).relu()
        if self.attention is not None:
            rows = rows + self.attention(rows, rows, rows, need_weights=False)[0]
        rows = self.second(rows)
        active = rows.relu()
        hidden = self.hidden(torch.cat([active.mean(1), active.amax(1)], 1))
        logits = self.output((rows + self.context(hidden)[:, None]).relu())[..., 0] + self.ordinary(hidden)
        return Categorical(logits=logits.masked_fill(~allowed, -1e9), validate_args=False), self.value(hidden)[:, 0]


@torch.no_grad()
def collect(network: Network, task: Task) -> list[Tensor]:
    """Whole episodes, undiscounted: tables, masks, actions, their log probabilities, advantages and returns."""
    steps = []
    for _ in range(task.length):
        table, allowed = task.observe(), task.allowed
        policy, value = network(table, allowed)
        action = policy.sample()
        steps.append((table, allowed, action, policy.log_prob(action), value, task.step(action)))
    *kept, values, rewards = (torch.stack(column) for column in zip(*steps, strict=True))
    advantages = rewards - values
    for t in reversed(range(task.length - 1)):
        advantages[t] += values[t + 1] + GAE_LAMBDA * advantages[t + 1]
    return [column.flatten(0, 1) for column in (*kept, (advantages - advantages.mean()) / advantages.std(), advantages + values)]


def train(network: Network, make: type[Task], seconds: float, random: torch.Generator) -> int:
    """Returns the steps taken. The learning rate falls linearly with CPU time."""
    optimizer = torch.optim.Adam(network.parameters(), fused=True)
    began, steps = time.process_time(), 0
    while (spent := (time.process_time() - began) / seconds) < 1:
        optimizer.param_groups[0]["lr"] = LEARNING_RATE * (1 - 0.95 * spent)
        tables, allowed, actions, old, advantages, returns = collect(network, make(ROLLOUT_STEPS // make.length, random))
        steps += len(tables)
        for _ in range(EPOCHS):
            for i in torch.randperm(len(tables)).chunk(MINIBATCHES):
                policy, value = network(tables[i], allowed[i])
                ratio = (policy.log_prob(actions[i]) - old[i]).exp()
                gain = torch.min(ratio * advantages[i], ratio.clamp(1 - CLIP, 1 + CLIP) * advantages[i])
                optimizer.zero_grad()
                (VALUE_WEIGHT * (value - returns[i]).square() - gain - ENTROPY_WEIGHT * policy.entropy()).mean().backward()
                nn.utils.clip_grad_norm_(network.parameters(), MAX_GRADIENT_NORM)
                optimizer.step()
    return steps


@torch.no_grad()
def evaluate(make: type[Task], player: Callable[[Task], Tensor]) -> float:
    task = make(EVALUATION_EPISODES, torch.Generator().manual_seed(EVALUATION_SEED))
    return round(sum(float(task.step(player(task)).mean()) for _ in range(task.length)), 3)


def run(make: type[Task], attends: bool, seconds: float, seed: int) -> dict[str, float]:
    torch.manual_seed(seed)
    network = Network(make.columns, attends)
    steps = train(network, make, seconds, torch.Generator().manual_seed(seed))
    return {
        "steps": steps,
        "greedy": evaluate(make, lambda task: network(task.observe(), task.allowed)[0].mode),
        "random": evaluate(make, lambda task: task.allowed.float().multinomial(1)[:, 0]),
        "rule": evaluate(make, lambda task: task.rule()),
    }


def main(seconds: float, seeds: int) -> None:
    torch.set_num_threads(1)
    for seed, make, attends in itertools.product(range(1, seeds + 1), (Tour, Neighbour), (False, True)):
        print(json.dumps({"task": make.__name__, "attention": attends, "seed": seed, **run(make, attends, seconds, seed)}), flush=True)


if __name__ == "__main__":
    main(float(sys.argv[1]), int(sys.argv[2]))
