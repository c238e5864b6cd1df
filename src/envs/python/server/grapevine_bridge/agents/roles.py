"""Which agents of a world are alike. Where all have the same spaces there is one role, whatever their names are."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from ..actions import Actions
from ..mask_sources import has_flat_mask, has_mask, mask_of, without_flat_mask
from ..masks import Flags, MaskLayout
from ..observations import Observations


class Role:
    """Agents with the same spaces. `mask`: where the environment has masks, as `found_mask` told; a role may have its own in its observations."""

    def __init__(self, observation_space: Any, action_space: Any, mask: str | None, max_rows: int | None) -> None:
        self.agents: list[str] = []
        self.actions = Actions(action_space)
        self.layout: MaskLayout = self.actions.masks
        self.has_flat_mask = has_flat_mask(observation_space, self.layout)
        self.has_mask = has_mask(observation_space, self.layout)
        if mask is not None and (self.has_flat_mask or (mask == "observation" and self.has_mask)):
            self.mask: str | None = "observation"
            observation_space = without_flat_mask(observation_space, self.layout)
        else:
            self.mask = mask if mask in ("info", "method") else None
        #: What the network sees of it.
        self.observation_space = observation_space
        self.observations = Observations(observation_space, max_rows)

    def allowed(self, world: Any, seat: int, observation: Any, info: Any, over: bool = False) -> Flags:
        """A flag for each of its own choices. `seat`: the agent's place among the world's names."""
        return self.layout.allowed(self.mask and mask_of(self.mask, world, seat, observation, info), over)


def roles_of(names: Sequence[Any], spaces: Sequence[tuple[Any, Any]], mask: str | None, max_rows: int | None) -> list[Role]:
    """The role of each agent. Among agents whose spaces differ, the name counts too, without a number at its end: alice_0 is no bob_0."""
    are_alike = all(own == spaces[0] for own in spaces)
    kinds: list[tuple[str, tuple[Any, Any]]] = []
    roles: list[Role] = []
    seats = []
    for name, own in zip(map(str, names), spaces):
        kind = ("", spaces[0]) if are_alike else (re.sub(r"\d+$", "", name), own)
        if kind not in kinds:
            kinds.append(kind)
            roles.append(Role(*own, mask, max_rows))
        seats.append(roles[kinds.index(kind)])
        seats[-1].agents.append(name)
    return seats
