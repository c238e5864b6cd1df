"""An AEC environment that declares `is_parallelizable`, as a parallel one: a step is a cycle in which every agent moves once."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..refusal import Trouble
from .payments import Payments


class Cycles:
    """Raises Trouble where a cycle shows that the declaration is wrong. Other members are the environment's."""

    def __init__(self, aec: Any) -> None:
        self.aec_env = aec

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "aec_env"), name)

    def reset(self, seed: int | None = None, options: Any = None) -> tuple[dict[Any, Any], dict[Any, Any]]:
        aec = self.aec_env
        aec.reset(seed=seed, options=options)
        self._payments = Payments(aec, is_game=False)
        return {name: aec.observe(name) for name in aec.agents if not self._is_out(name)}, dict(aec.infos)

    def step(self, actions: Mapping[Any, Any]) -> tuple[dict[Any, Any], ...]:
        aec = self.aec_env
        paid = [self._move(name, actions[name]) for name in list(aec.agents)]
        rewards = dict(zip(aec.possible_agents, map(sum, zip(*paid))))
        result = {name: aec.observe(name) for name in aec.agents}, rewards, dict(aec.terminations), dict(aec.truncations), dict(aec.infos)
        while aec.agents and self._is_out(aec.agent_selection):
            aec.step(None)
        return result

    def _move(self, name: Any, action: Any) -> list[float]:
        wrong = 'although its metadata["is_parallelizable"] says that all agents act at once (set it to False for a game in turns)'
        if name != self.aec_env.agent_selection:
            raise Trouble(f"gave the turn of {name} to {self.aec_env.agent_selection}, {wrong}")
        was_out = self._is_out(name)
        try:
            return self._payments.step(action)
        except (ValueError, AssertionError):
            if was_out:
                raise Trouble(f"ended the episode of {name} before its move, {wrong}") from None
            raise

    def _is_out(self, name: Any) -> bool:
        return bool(self.aec_env.terminations[name] or self.aec_env.truncations[name])
