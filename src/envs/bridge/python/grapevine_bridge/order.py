"""Lists the parts of a Dict in the order that a policy was trained with. envs/fit/order.ts does the same."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from gymnasium import spaces

# As in envs/fit/order.ts: an argument that is Grapevine's own.
PART_ORDER = "part order"


def spaces_in_order(both: tuple[Any, Any], order: Sequence[str]) -> tuple[Any, Any]:
    """`both`: an observation space and an action space, which are not modified. `order`: names such as "observation.jobs[].size"."""
    return (_in_order(both[0], "observation", order), _in_order(both[1], "action", order)) if order else both


def _in_order(space: Any, name: str, order: Sequence[str]) -> Any:
    if isinstance(space, spaces.Sequence):
        return spaces.Sequence(_in_order(space.feature_space, f"{name}[]", order), stack=space.stack)
    if isinstance(space, spaces.Tuple):
        return spaces.Tuple([_in_order(part, f"{name}.{i}", order) for i, part in enumerate(space)])
    if not isinstance(space, spaces.Dict):
        return space

    def place(key: Any) -> int:
        return next((i for i, part in enumerate(order) if f"{part}.".startswith((f"{name}.{key}.", f"{name}.{key}["))), -1)

    # Pairs keep their order, where a dictionary would be sorted.
    return spaces.Dict([(key, _in_order(space[key], f"{name}.{key}", order)) for key in sorted(space.spaces, key=place)])
