"""Environments whose last info repeats their episode, in the forms that people write numbers in."""

from __future__ import annotations

from typing import Any

import gymnasium
import numpy as np
from pettingzoo import ParallelEnv

SEEN = np.array([1, -1], np.float32)
OBSERVATIONS = gymnasium.spaces.Box(-1, 1, (2,), np.float32)
ACTIONS = gymnasium.spaces.Discrete(3)
FORMS = {
    "flag": np.True_, "whole": np.int8(2), "half": np.float16(0.5), "scalar": np.array(3.0), "one": np.array([[4]]), "listed": [5],
    "array": np.zeros(2), "empty": [], "text": "1", "word": np.str_("1"), "nan": np.nan, "vast": 10**400, "nested": {"a": 1},
    "none": None, "complex": 1j, "x" * 5_000_000: 6, "__proto__": 7,
    (1, 2): 8,
}


class Scored(gymnasium.Env):
    """As scored-env.ts."""

    observation_space, action_space = OBSERVATIONS, ACTIONS

    def __init__(self, extra: dict[Any, Any]) -> None:
        self.info: dict[Any, Any] = {}
        self.extra = extra

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, ...]:
        self.steps = self.profit = 0
        self.info.clear()
        return SEEN, self.info

    def step(self, action: Any) -> tuple[Any, ...]:
        self.steps += 1
        self.profit += int(action == 2)
        self.info.update({"profit": np.float32(self.profit), "steps": self.steps, **self.extra, "is_success": np.array([action == 2])})
        return SEEN, float(action == 2), action == 0 or self.steps == 5, False, self.info


class Relay(ParallelEnv):
    """One agent fails after a step, and the other succeeds after three."""

    possible_agents = ("early", "late")

    def observation_space(self, agent: str) -> Any:
        return OBSERVATIONS

    def action_space(self, agent: str) -> Any:
        return ACTIONS

    def reset(self, seed: int | None = None, options: Any = None) -> tuple[Any, ...]:
        self.steps, self.agents = 0, list(self.possible_agents)
        self.infos: dict[str, dict[str, Any]] = {name: {} for name in self.agents}
        return dict.fromkeys(self.agents, SEEN), self.infos

    def step(self, actions: Any) -> tuple[Any, ...]:
        self.steps += 1
        self.infos["early"].update(is_success=self.steps > 1, steps=self.steps)
        self.infos["late"].update(is_success=self.steps == 3, steps=self.steps, bonus=7)
        over = {name: name == "early" or self.steps == 3 for name in self.agents}
        self.agents = [name for name in self.agents if not over[name]]
        return dict.fromkeys(over, SEEN), dict.fromkeys(over, 0.0), over, dict.fromkeys(over, False), self.infos


def make(kind: str = "plain") -> Any:
    extras: dict[str, dict[Any, Any]] = {"plain": {}, "forms": FORMS, "many": {f"k{i}": i for i in range(1000)}}
    return Relay() if kind == "relay" else Scored(extras[kind])
