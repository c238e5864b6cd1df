"""What one step of an AEC environment pays each agent: its `rewards` or, in an episode that leaves those at zero, what `last()` gains."""

from __future__ import annotations

from typing import Any

from ..rewards import reward_of

# As ZERO_SUM_TOLERANCE in envs/javascript/adapting/turns.ts, which says why.
ZERO_SUM_TOLERANCE = 1e-5


def is_zero_sum(rewards: list[float]) -> bool:
    return abs(sum(rewards)) <= ZERO_SUM_TOLERANCE * max(1, abs(rewards[0]))


class Payments:
    """Of one episode, made after its reset. Lists are in the order of `possible_agents`. `is_game`: rewards are known to sum to zero."""

    def __init__(self, env: Any, is_game: bool) -> None:
        self._env, self._is_game = env, is_game
        self._raw = getattr(env, "unwrapped", env)
        self._names = list(env.possible_agents)
        self._has_own_last = not type(self._raw).last.__module__.startswith("pettingzoo.") if hasattr(type(self._raw), "last") else False
        self.uses_rewards = False
        self._totals = [0.0] * len(self._names)

    def step(self, action: Any) -> list[float]:
        """Steps the selected agent; `action` is None for one that is out."""
        mover = None if action is None else self._env.agent_selection
        standing = self._rewards() if action is None else None
        self._env.step(action)
        rewards = self._rewards()
        if standing is not None:
            # One that stands as it stood was not cleared.
            rewards = [0.0 if now == before else now for now, before in zip(rewards, standing)]
        self.uses_rewards = self.uses_rewards or any(rewards)
        return rewards if self.uses_rewards else self._gains(mover)

    def _rewards(self) -> list[float]:
        given = getattr(self._env, "rewards", {})
        return [reward_of(given.get(name, 0)) for name in self._names]

    def _gains(self, mover: Any) -> list[float]:
        before, self._totals = self._totals, [reward_of(self._last(name)) for name in self._names]
        added = [now - earlier for now, earlier in zip(self._totals, before)]
        if mover is None:
            return [gain if now else 0.0 for gain, now in zip(added, self._totals)]
        # PettingZoo's rule restarts the mover's total. Some games restart none, or all.
        by_rule = [now if name == mover else gain for name, now, gain in zip(self._names, self._totals, added)]
        return next(filter(is_zero_sum, (by_rule, added, list(self._totals))), by_rule) if self._is_game else by_rule

    def _last(self, name: Any) -> Any:
        """The reward that `last()` would give this agent."""
        raw = self._raw
        if not self._has_own_last or name not in raw.agents:
            return getattr(self._env, "_cumulative_rewards", {}).get(name, 0)
        selected, raw.agent_selection = raw.agent_selection, name
        try:
            return raw.last()[1] or 0
        finally:
            raw.agent_selection = selected
