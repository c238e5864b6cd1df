"""Between what one agent sees and does and the rows of a policy that agents with different spaces share; envs/javascript/adapting/roles.ts does the same."""

from __future__ import annotations

import itertools
import math
from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray


def counts_of(action: Mapping[str, Any]) -> list[int]:
    """How many values each choice has, by the `action` of a policy's facts."""
    return [action["n"]] if action["kind"] == "discrete" else list(action.get("choices", ()))


class Role:
    """`width`: numbers of its own observation. `counts`: values of each of its own choices. `flags`: their places in a shared mask. `numbers`: the places of its continuous actions."""

    def __init__(self, facts: Mapping[str, Any], index: int) -> None:
        own = facts["roles"][index]
        self.agents: list[str] = own["agents"]
        self.counts: list[int] = own["choices"]
        self.numbers: list[int] = own["numbers"]
        self._inputs = np.concatenate([np.arange(part["from"], part["from"] + part["size"]) for part in own["inputs"]])
        self.width = len(self._inputs)
        self._blank = np.zeros(math.prod(facts["observationShape"]), np.float32)
        self._blank[index - len(facts["roles"])] = 1
        shared = counts_of(facts["action"])
        *firsts, flags = itertools.accumulate(shared, initial=0)
        self.flags = [first + value for first, count in zip(firsts, self.counts) for value in range(count)]
        self._unused = np.zeros(flags, bool)
        self._unused[firsts[len(self.counts) :]] = True
        self._columns = [*range(len(self.counts)), *(len(shared) + column for column in self.numbers)]

    def padded(self, observations: NDArray[np.float32]) -> NDArray[np.float32]:
        """Its own [rows, width] as rows of the network."""
        rows = np.tile(self._blank, (len(observations), 1))
        rows[:, self._inputs] = observations
        return rows

    def allowed(self, own: NDArray[np.bool_] | None, rows: int) -> NDArray[np.bool_]:
        """The flags of its own choices (None: all are allowed) among those of all."""
        flags = np.tile(self._unused, (rows, 1))
        flags[:, self.flags] = True if own is None else own
        return flags

    def actions(self, shared: NDArray[Any]) -> NDArray[Any]:
        """Its own columns: [rows] where that is one choice, else its choices and then its numbers."""
        own = shared.reshape(len(shared), -1)[:, self._columns]
        if len(self._columns) > len(self.counts):
            return own
        return own.astype(np.int64)[:, 0] if len(self.counts) == 1 else own.astype(np.int64)


def roles_by_agent(facts: Mapping[str, Any]) -> dict[str, Role]:
    """Empty where all agents have the same spaces."""
    roles = [Role(facts, index) for index in range(len(facts.get("roles", ())))]
    return {agent: role for role in roles for agent in role.agents}
