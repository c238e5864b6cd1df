"""Whether an AEC environment takes turns although it declares `is_parallelizable`, from seeded random moves.

Agents that act at once keep their order, and nothing changes for them within a cycle. A changed order, end or action mask shows turns. A changed
observation alone does so only in a zero-sum game of two, since simulations often move each agent at once and still train well in parallel.
"""

from __future__ import annotations

import contextlib
import pickle
import time
from random import Random
from typing import Any

from .games import GameWorld, NotZeroSum
from .random_play import LONGEST_GAME_MOVES, TRIAL_LONG_S, TRIAL_MOVES, TRIAL_S, random_actions

# Where nothing hints at turns, the trial ends after so many moves and seconds: every start of such an environment pays for it.
QUIET_MOVES = 8
QUIET_S = 0.2


class TurnTrial:
    def __init__(self, world: GameWorld, form: Any) -> None:
        self._world, self._form = world, form
        self.breaks_cycles = False
        self._sees_moves = self._pays = False
        self._may_be_game = world.players == 2
        self._moves = self._games = 0
        self._began = time.monotonic()

    @property
    def is_game(self) -> bool:
        """Whether self-play suits it."""
        return self._may_be_game and (self.breaks_cycles or (self._sees_moves and self._pays))

    def run(self) -> None:
        # A step that fails is reported where it is learned from.
        with contextlib.suppress(Exception):
            while self._goes_on():
                self._play(Random(self._games))
                self._games += 1

    def _goes_on(self) -> bool:
        seconds = time.monotonic() - self._began
        if not (self._may_be_game and (self.breaks_cycles or self._sees_moves)):
            return self._moves < QUIET_MOVES or (self._moves < TRIAL_MOVES and seconds < QUIET_S)
        moves, patience = (TRIAL_MOVES, TRIAL_S) if self._pays else (LONGEST_GAME_MOVES, TRIAL_LONG_S)
        return self._moves < moves and seconds < patience

    def _play(self, random: Random) -> None:
        world, env = self._world, self._world.env
        (observation,), (info,) = world.reset(self._games, None)
        waiting: list[Any] = []
        over = False
        while not over and self._goes_on():
            due, *waiting = waiting or env.agents
            self.breaks_cycles |= due != env.agent_selection
            before = self._view(waiting[0]) if waiting else None
            self._moves += 1
            try:
                observation, reward, terminated, truncated, info = world.step(random_actions(world, self._form, [observation], [info], random)[0])
            except NotZeroSum:
                self._may_be_game = False
                self.breaks_cycles |= any(name not in env.agents for name in waiting)
                return
            over = terminated or truncated
            self._pays |= reward != 0
            if waiting and (over or waiting[0] not in env.agents):
                self.breaks_cycles = True
            elif before is not None and (after := self._view(waiting[0])) == self._view(waiting[0]):
                # Looked at twice, so that noise is not taken for a move.
                self._sees_moves |= after[0] != before[0]
                self.breaks_cycles |= after[1] != before[1]

    def _view(self, name: Any) -> tuple[bytes, list[bool] | None]:
        """An agent's observation and mask. Out of turn, it may have neither."""
        world, seat = self._world, self._world.names.index(name)
        try:
            observation = world.env.observe(name)
            flags = self._form.role_of[seat].allowed(world, seat, observation, world.env.infos.get(name) or {})
            return pickle.dumps(observation), list(map(bool, flags))
        except Exception:  # noqa: BLE001
            return b"", None
