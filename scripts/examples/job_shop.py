"""
A job shop whose observation is a table with a row for each unfinished job, and whose action chooses a row.

    grapevine start --env ./scripts/examples/job_shop.py --until steps=30k
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import gymnasium as gym
import numpy as np
from gymnasium.spaces import Box, Dict, Discrete, Sequence

MACHINES, MAX_JOBS, MAX_HOURS = 3, 12, 9


@dataclass
class Job:
    #: The operations that have not started, in order, each as (machine, hours).
    route: list[tuple[int, int]]
    #: What each hour costs until the job is finished.
    cost: float
    busy_until: int = 0


class JobShop(gym.Env[Any, Any]):
    """Every job visits each machine once. Action i starts the next operation of job i, and the return is minus the jobs' mean cost."""

    observation_space = Sequence(
        Dict(machine=Discrete(MACHINES), hours=Box(0, MAX_HOURS, ()), hours_left=Box(0, MACHINES * MAX_HOURS, ()), cost=Box(0, 1, ()))
    )
    action_space = Discrete(MAX_JOBS)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.count = int(self.np_random.integers(MAX_JOBS // 2, MAX_JOBS + 1))
        self.jobs = [self.new_job() for _ in range(self.count)]
        self.now, self.machine_busy_until = 0, [0] * MACHINES
        return self.table(), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        job = self.jobs[action]
        machine, hours = job.route.pop(0)
        job.busy_until = self.machine_busy_until[machine] = self.now + hours
        cost = 0.0
        if not job.route:
            cost += hours * self.jobs.pop(action).cost
        while self.jobs and not any(map(self.can_start, self.jobs)):
            self.now += 1
            cost += sum(job.cost for job in self.jobs)
        return self.table(), -cost / self.count, not self.jobs, False, {}

    def action_masks(self) -> Any:
        return np.array([self.can_start(job) for job in self.jobs] + [False] * (MAX_JOBS - len(self.jobs)))

    def can_start(self, job: Job) -> bool:
        machine, _ = job.route[0]
        return max(job.busy_until, self.machine_busy_until[machine]) <= self.now

    def new_job(self) -> Job:
        machines, hours = self.np_random.permutation(MACHINES), self.np_random.integers(1, MAX_HOURS + 1, MACHINES)
        return Job(list(zip(machines.tolist(), hours.tolist(), strict=True)), self.np_random.random())

    def table(self) -> tuple[dict[str, Any], ...]:
        return tuple(
            {
                "machine": job.route[0][0],
                "hours": np.array(job.route[0][1], np.float32),
                "hours_left": np.array(sum(hours for _, hours in job.route), np.float32),
                "cost": np.array(job.cost, np.float32),
            }
            for job in self.jobs
        )
