"""One observation space and one action space for several roles, by the rules of envs/javascript/adapting/padding.ts, which does the same for modules."""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Sequence
from typing import Any

import numpy
from numpy.typing import NDArray

from ..masks import Flags
from ..observations import NUMBERS_MAX, bounds, refuse
from .roles import Role

Part = dict[str, Any]


class PaddedObservations:
    """Parts of the same name share their inputs, and the role follows them as a one-hot part."""

    def __init__(self, roles: Sequence[Role]) -> None:
        self._roles = roles
        for role in roles:
            if role.observations.sequences:
                raise refuse("observation", role.observation_space, "roles")
        own = [role.observations.described()["parts"] for role in roles]
        slots: dict[tuple[Any, ...], list[Part]] = {}
        for part in itertools.chain(*own):
            slots.setdefault(_key(part), []).append(part)
        self._parts = [_widest(alike, len(roles)) for alike in slots.values()]
        self._parts.append({"name": "role", "kind": "vector", "shape": [len(roles)], "low": 0, "high": 1})
        *firsts, self.width = itertools.accumulate(map(_size, self._parts), initial=0)
        if self.width > NUMBERS_MAX:
            raise refuse("observation", "of all agents together", "large", size=self.width, limit=NUMBERS_MAX)
        places = dict(zip(slots, firsts))
        #: Of each role: where its parts lie.
        self.inputs = [[{"from": places[_key(part)], "size": _size(part)} for part in parts] for parts in own]
        self.is_byte = all(role.observations.is_byte for role in roles)

    def described(self) -> dict[str, Any]:
        return {"type": "u8" if self.is_byte else "f32", "shape": None, "parts": self._parts}

    def writer(self, array: NDArray[Any], role: Role) -> Callable[[int, Any], None]:
        """As of Observations, for the agents of one role."""
        index = self._roles.index(role)
        write_own = role.observations.writer(array, [place["from"] for place in self.inputs[index]])
        blank = numpy.zeros(self.width, array.dtype)
        blank[index - len(self._roles)] = 1

        def write(row: int, observation: Any) -> None:
            array[row] = blank
            write_own(row, observation)

        return write


def _key(part: Part) -> tuple[Any, ...]:
    return (part["name"], *(part["shape"] if part["kind"] == "picture" else ()))


def _size(part: Part) -> int:
    return int(math.prod(part["shape"]))


def _widest(parts: Sequence[Part], roles: int) -> Part:
    """With bounds that hold the values of all, and the zeros of padding."""
    widest = max(parts, key=_size)
    low, high = numpy.zeros((2, roles, _size(widest)))
    for i, part in enumerate(parts):
        low[i, : _size(part)], high[i, : _size(part)] = (numpy.array(part[side], float) for side in ("low", "high"))
    return {**widest, **bounds(low.min(axis=0), high.max(axis=0))}


class PaddedActions:
    """The n-th choices of all roles are one, as large as the largest. Numbers share a column where their bounds are the same."""

    def __init__(self, roles: Sequence[Role]) -> None:
        self._roles = roles
        self.choices = [max(counts) for counts in itertools.zip_longest(*(role.actions.choices for role in roles), fillvalue=1)]
        self._bounds: list[tuple[float, float]] = []
        #: Of each role: the columns of its numbers.
        self.numbers = [self._columns(role) for role in roles]
        self._width = len(self.choices) + len(self._bounds)
        self.is_discrete = self._width == 1 and len(self.choices) == 1
        self.needs_masks = any(role.actions.choices != self.choices for role in roles)

    def _columns(self, role: Role) -> list[int]:
        free = dict(enumerate(self._bounds))
        columns = []
        for pair in itertools.chain(*(zip(leaf.low, leaf.high) for leaf in role.actions.numbers)):
            column = next((column for column, other in free.items() if other == pair), len(self._bounds))
            if free.pop(column, None) is None:
                self._bounds.append(pair)
            columns.append(column)
        return columns

    def described(self) -> dict[str, Any]:
        if self.is_discrete:
            return {"kind": "discrete", "n": self.choices[0]}
        numbers = {"size": len(self._bounds), **(bounds(*zip(*self._bounds)) if self._bounds else {"low": 0, "high": 0})}
        return {"kind": "composite", "choices": self.choices, **numbers} if self.choices else {"kind": "box", **numbers}

    def read(self, payload: bytes, roles: Sequence[Role]) -> list[Any]:
        """As of Actions, for rows that have these `roles`."""
        shared = numpy.frombuffer(payload, "<i4" if self.is_discrete else "<f4").reshape((len(roles), self._width))
        actions: list[Any] = [None] * len(roles)
        for role, numbers in zip(self._roles, self.numbers):
            rows = [row for row, other in enumerate(roles) if other is role]
            if not rows:
                continue
            counts = numpy.array(role.actions.choices, int)
            # No mask keeps an absent agent among its own choices.
            own = numpy.hstack([numpy.minimum(shared[rows, : len(counts)], counts - 1), shared[rows, len(self.choices) :][:, numbers]])
            for row, action in zip(rows, role.actions.read(own.astype("<i4" if role.actions.is_discrete else "<f4").tobytes(), len(rows))):
                actions[row] = action
        return actions

    def flags(self, role: Role, own: Flags) -> Flags:
        """The mask of an agent among the choices of all."""
        flags = numpy.zeros(sum(self.choices), numpy.uint8)
        at = 0
        for shared, count in itertools.zip_longest(self.choices, role.actions.choices, fillvalue=0):
            flags[at : at + max(1, count)] = own[:count] if count > 0 else 1
            at, own = at + shared, own[count:]
        return flags

    def own_flags(self, role: Role, flags: NDArray[Any]) -> NDArray[Any]:
        """The other way round."""
        firsts = itertools.accumulate(self.choices, initial=0)
        return flags[[first + value for first, count in zip(firsts, role.actions.choices) for value in range(count)]]

    def row(self, role: Role, choices: Sequence[float], numbers: Sequence[float]) -> list[float]:
        """An agent's own choices and numbers as an action of all."""
        row = [*choices, *[0.0] * (self._width - len(choices))]
        for column, number in zip(self.numbers[self._roles.index(role)], numbers):
            row[len(self.choices) + column] = number
        return row


def described_roles(roles: Sequence[Role], observations: PaddedObservations, actions: PaddedActions) -> list[dict[str, Any]]:
    """As `Role` of ports/policy.ts."""
    return [
        {"agents": role.agents, "inputs": inputs, "choices": role.actions.choices, "numbers": numbers}
        for role, inputs, numbers in zip(roles, observations.inputs, actions.numbers)
    ]
