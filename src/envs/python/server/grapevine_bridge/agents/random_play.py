"""Random actions among those that the masks allow, for the instance that is described."""

from __future__ import annotations

import time
from collections.abc import Sequence
from random import Random
from typing import Any

import numpy

from .games import NotZeroSum

# Moves in which a game may show that it is not zero-sum: dozens of small games. They end early after TRIAL_S, and where no game is over by then, go on
# for up to TRIAL_LONG_S.
TRIAL_MOVES = 300
TRIAL_S = 1.0
TRIAL_LONG_S = 5.0
# Moves after which a game that never ends counts as played: twice a random game of Go.
LONGEST_GAME_MOVES = 1_500


def random_actions(world: Any, form: Any, observations: Sequence[Any], infos: Sequence[Any], random: Random) -> list[Any]:
    """One for each row, in the types that the environment knows."""
    actions = []
    for seat, present, observation, info in zip(world.seats, world.present, observations, infos):
        role = form.role_of[seat]
        flags = role.allowed(world, seat, observation, info) if present else role.layout.allowed(None)
        row: list[float] = []
        for count in role.actions.choices:
            row.append(random.choice(numpy.flatnonzero(flags[:count]).tolist()))
            flags = flags[count:]
        for leaf in role.actions.numbers:
            row.extend(numpy.clip([random.uniform(-1, 1) for _ in range(leaf.size)], leaf.low, leaf.high))
        actions.append(role.actions.read(numpy.array(row, "<i4" if role.actions.is_discrete else "<f4").tobytes(), 1)[0])
    return actions


def try_game(world: Any, form: Any) -> None:
    """Raises the Refusal of a game that is not zero-sum, if random moves show it, before a run is created."""
    random, began, moves, games, over = Random(0), time.monotonic(), 0, 0, True
    try:
        while (games == 0 or moves < TRIAL_MOVES) and time.monotonic() - began < (TRIAL_S if games else TRIAL_LONG_S):
            if over:
                observations, infos = world.reset(None, None)
            observations, infos, over = world.play(random_actions(world, form, observations, infos, random))
            moves, games = moves + 1, games + (over or moves == LONGEST_GAME_MOVES)
    except NotZeroSum as trouble:
        raise trouble.refusal from None
    except Exception:  # noqa: BLE001, S110
        # A step that fails is reported where it is learned from.
        pass
