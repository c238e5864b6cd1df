"""A game in turns (PettingZoo's AEC interface) as a world of one row, which is the view of the player to move.

The reward of a step is the mover's. Raises NotZeroSum for a move.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from typing import Any

from ..mask_sources import METHOD
from ..refusal import Refusal, Trouble
from ..signatures import signature
from .payments import Payments, is_zero_sum


class NotZeroSum(Trouble):
    """In training it costs the game. `refusal`: for one that is found before."""

    def __init__(self, names: list[str], rewards: list[float], mover: int, ended: bool) -> None:
        super().__init__(f"gave the rewards {rewards[0]:g} to {names[0]} and {rewards[1]:g} to {names[1]} for one move, which do not sum to zero")
        self.refusal = Refusal("sum", names=names, rewards=rewards, mover=mover, ended=ended)


class GameWorld:
    """Cut after `limit` moves. With one player it is an ordinary environment."""

    agents = 1
    present = (True,)
    lives = False

    def __init__(self, env: Any, limit: int | None) -> None:
        self.env = env
        self.names = list(env.possible_agents)
        self.players = len(self.names)
        self.spaces = [(env.observation_space(name), env.action_space(name)) for name in self.names]
        #: Of its one row: who is to move.
        self.seats = [0]
        self._limit = limit
        self._moves = 0
        self._observation: Any = None

    def masker(self) -> Callable[[int], Any] | None:
        """As of SoloWorld. The method takes a player's name, or nothing and gives the mover's mask or the masks of both by name."""
        found = getattr(self.env, METHOD, None) or getattr(getattr(self.env, "unwrapped", None), METHOD, None)
        if not callable(found):
            return None
        takes_name = bool(signature(found).parameters)

        def mask_of(seat: int) -> Any:
            name = self.names[seat]
            if name not in self.env.agents:
                return None
            mask = found(name) if takes_name else found()
            return mask[name] if isinstance(mask, Mapping) and name in mask else mask

        return mask_of

    def reset(self, seed: int | None, options: Any) -> tuple[list[Any], list[Any]]:
        self._moves = 0
        self.env.reset(seed=seed, options=options)
        self._payments = Payments(self.env, is_game=self.players == 2)
        if not self._is_playing(self.env.agent_selection):
            raise Trouble("left no player to move")
        info = self._look(self.env.agent_selection, False)
        return [self._observation], [info]

    def step(self, action: Any) -> tuple[Any, float, bool, bool, Any]:
        """As Gymnasium's."""
        env, mover = self.env, self.seats[0]
        rewards = self._payments.step(action)
        self._moves += 1
        if all(map(self._is_playing, self.names)):
            info = self._look(env.agent_selection, False)
            terminated = truncated = False
        else:
            terminated, truncated, info = self._end(rewards)
        if self.players == 2 and not is_zero_sum(rewards):
            raise NotZeroSum(list(map(str, self.names)), rewards, mover, terminated or truncated)
        return self._observation, rewards[mover], terminated, truncated or self._moves == self._limit, info

    def play(self, actions: list[Any]) -> tuple[list[Any], list[Any], bool]:
        """As of SoloWorld."""
        observation, _, terminated, truncated, info = self.step(actions[0])
        return [observation], [info], terminated or truncated

    def _end(self, rewards: list[float]) -> tuple[bool, bool, Any]:
        """A player is out: takes the steps without an action that remove it, and adds what they pay to `rewards`. The other may play on."""
        env = self.env
        terminated = any(env.terminations.values()) or not any(env.truncations.values())
        is_over = not any(map(self._is_playing, self.names))
        # `_deads_step_first` selects a player that is out, and keeps there whose turn it was.
        next_name = getattr(getattr(env, "unwrapped", env), "_skip_agent_selection", None)
        next_name = env.agent_selection if next_name is None else next_name
        info = self._look(next_name, True) if next_name in env.agents else {}
        # Nothing is lost with a game that is decided and knows no such steps.
        with contextlib.suppress(Exception) if is_over else contextlib.nullcontext():
            for _ in self.names:
                if env.agent_selection not in env.agents or self._is_playing(env.agent_selection):
                    break
                for seat, reward in enumerate(self._payments.step(None)):
                    rewards[seat] += reward
        if is_over or not any(map(self._is_playing, self.names)):
            return terminated, not terminated, info
        if not self._is_playing(env.agent_selection):
            raise Trouble(f"kept the player {env.agent_selection}, whose game is over, as its agent_selection")
        return False, False, self._look(env.agent_selection, False)

    def _look(self, name: Any, is_out: bool) -> Any:
        """Takes the view of a player, and returns its info. One that is out may have none, and the last one stays."""
        if name not in self.names:
            raise Trouble(f"has the agent_selection {name!r}, which is not in its possible_agents")
        observation = self.env.observe(name)
        if observation is not None:
            self.seats[0], self._observation = self.names.index(name), observation
        elif not is_out:
            raise Trouble(f"returned no observation for {name}, who is to move")
        return self.env.infos.get(name) or {}

    def _is_playing(self, name: Any) -> bool:
        env = self.env
        return name in env.agents and not (env.terminations.get(name) or env.truncations.get(name))
