"""The fixed opponents that a game brings: functions of an observation, its action mask and a NumPy generator, in a dictionary `opponents`.

The other side has an observation as a flat row, and wants the action as one. The function sees and returns them as the environment does.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from ..actions import Numbers
from ..demonstrations import leaves
from ..mask_sources import MASK
from ..refusal import Trouble, reason_of
from .roles import Role


def opponents_of(task: Any, world: Any) -> dict[str, Callable[..., Any]]:
    """Those of the environment, and those of its file. A member of that name which is something else is none."""
    holders = [getattr(world.env, "unwrapped", None), world.env, task] if world.players == 2 else []
    given = [getattr(holder, "opponents", None) for holder in holders]
    pairs = [pair for one in given if isinstance(one, Mapping) for pair in one.items()]
    return {name: opponent for name, opponent in pairs if isinstance(name, str) and callable(opponent)}


def move(task: Any, world: Any, form: Any, request: Mapping[str, Any]) -> dict[str, Any]:
    """The `action` of the opponent that `request` names, as a row, or the `reason` why there is none."""
    row, flags = numpy.array(request["observation"], numpy.float32), numpy.array(request["mask"], numpy.int8)
    index = int(row[-len(form.roles) :].argmax())
    role = form.roles[index]
    if form.is_padded:
        row = numpy.concatenate([row[part["from"] : part["from"] + part["size"]] for part in form.observations.inputs[index]])
        flags = form.actions.own_flags(role, flags)
    try:
        action = opponents_of(task, world)[request["name"]](_observation(role, row, flags), flags, numpy.random.default_rng(request["seed"]))
    except Exception as error:  # noqa: BLE001
        return {"reason": reason_of(error)}
    try:
        choices, numbers = _columns(role, action)
    except (KeyError, IndexError, TypeError, ValueError):
        return {"reason": f"returned {action!r}, which is not in {role.actions.space}"}
    return {"action": form.actions.row(role, choices, numbers) if form.is_padded else [*choices, *numbers]}


def _observation(role: Role, row: NDArray[numpy.float32], flags: NDArray[numpy.int8]) -> Any:
    """Gymnasium flattens as the bridge does, except that it leaves the channels of an image where they are."""
    if role.observations.sequences:
        raise Trouble("cannot be given observations with a Sequence; choose the opponent random")
    at = 0
    for _, part in role.observations.parts:
        if getattr(part, "axes", None) == (1, 2, 0):
            row[at : at + part.size] = row[at : at + part.size].reshape(-1, part.shape[0]).T.reshape(-1)
        at += part.size
    observation = spaces.unflatten(role.observation_space, row)
    return {**observation, MASK: flags} if role.has_flat_mask else observation


def _columns(role: Role, action: Any) -> tuple[list[float], list[float]]:
    """The discrete parts of an action, counted from 0, and its continuous parts."""
    choices: list[float] = []
    numbers: list[float] = []
    for leaf, (*_, value) in zip(role.actions.leaves, leaves("action", role.actions.space, action)):
        is_numbers = isinstance(leaf, Numbers)
        flat = numpy.array(value, float).reshape(leaf.size if is_numbers else len(leaf.counts))
        if not numpy.isfinite(flat).all():
            raise ValueError
        (numbers if is_numbers else choices).extend((flat if is_numbers else flat - leaf.start).tolist())
    return choices, numbers
