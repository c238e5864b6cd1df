"""
Trains on one year of prices, chooses the policy on a second, and tests it on a third. The prices are generated, not market data.

    python prices.py            trains here
    python prices.py a b        trains on the hosts a and b, detached: they go on if this program ends
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
from typing import Any

import gymnasium as gym
import numpy as np

FOLDER = "prices-run"
DAYS, EPISODE_DAYS = 250, 20


class Market(gym.Env[Any, Any]):
    """The observation is yesterday's price change in percent, and the action is a position: short, none or long."""

    observation_space = gym.spaces.Box(-np.inf, np.inf, (1,))
    action_space = gym.spaces.Discrete(3)

    def __init__(self, year: int = 2019) -> None:
        self.changes = np.random.default_rng(year).normal(size=DAYS).astype(np.float32)
        # A change tends to continue, which is what there is to learn.
        for day in range(1, DAYS):
            self.changes[day] += 0.5 * self.changes[day - 1]

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        self.first = self.day = int(self.np_random.integers(DAYS - EPISODE_DAYS))
        return self.changes[[self.day]], {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        self.day += 1
        return self.changes[[self.day]], float((action - 1) * self.changes[self.day]), False, self.day == self.first + EPISODE_DAYS, {}


def command(*words: str) -> str:
    return subprocess.run([sys.executable, "-m", "grapevine", *words, "--data-dir", FOLDER], check=True, stdout=subprocess.PIPE, text=True).stdout


def train_detached(hosts: list[str]) -> None:
    years = ["--set", "env.year=2019", "--set", "evalEnv.year=2020"]
    print(command("start", "--env", __file__, *years, "--until", "steps=10000", "--hosts", ",".join(hosts), "--detach"))
    while not (summary := json.loads(command("status", "--json")).get("summary", {})).get("reason"):
        time.sleep(5)
    print(summary["lines"][0])


if __name__ == "__main__":
    # Hosts import this file for its environment, and need no Grapevine package.
    import grapevine

    if sys.argv[1:]:
        train_detached(sys.argv[1:])
    else:
        grapevine.train(__file__, 10_000, env_kwargs={"year": 2019}, eval_env_kwargs={"year": 2020}, keep="best", data_dir=FOLDER)
    policy = grapevine.load_policy(FOLDER, __file__, keep="best")
    test = policy.evaluate(env_kwargs={"year": 2021}, episodes=200, deterministic=True)
    print(f"Return on the generated prices of 2021: {test.mean:.1f}")
