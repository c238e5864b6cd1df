"""Lists only the parts that a policy reads, in the order that it was trained with. envs/contract/options/order.ts does the same."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from gymnasium import spaces

# As in envs/contract/options/order.ts: arguments that are Grapevine's own.
PART_ORDER = "part order"
PARTS_LEFT_OUT = "parts left out"


def without_parts(space: Any, left_out: Sequence[str]) -> Any:
    """The observation space without the parts `left_out`, such as "observation.state"."""
    rest = _without(space, "observation", left_out) if left_out else None
    return space if rest is None else rest


def _without(space: Any, name: str, left_out: Sequence[str]) -> Any:
    """None if nothing is left. A Tuple gets an empty Box for each part that it loses before its last, so that the others keep their indices."""
    if name in left_out:
        return None
    if not isinstance(space, (spaces.Dict, spaces.Tuple)) or not any(other.startswith(f"{name}.") for other in left_out):
        return space
    parts = space.items() if isinstance(space, spaces.Dict) else enumerate(space)
    kept: dict[Any, Any] = {key: rest for key, part in parts if (rest := _without(part, f"{name}.{key}", left_out)) is not None}
    if not kept:
        return None
    if isinstance(space, spaces.Dict):
        return spaces.Dict(list(kept.items()))
    return spaces.Tuple([kept[i] if i in kept else spaces.Box(0, 1, (0,)) for i in range(max(kept) + 1)])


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
