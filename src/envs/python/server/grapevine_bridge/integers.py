"""Reads integer Box actions as a policy was trained to give them. envs/contract/options/integers.ts says when that is needed."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

import numpy
from gymnasium import spaces

# As in envs/contract/options/integers.ts: an argument that is Grapevine's own.
INTEGER_FORMS = "integer forms"


def in_forms(space: Any, forms: Mapping[str, Any], name: str = "action") -> Any:
    """A copy of an action space. A part becomes `rounded`, or gets the bounds of training and keeps its own as `clipped_to`."""
    if forms and isinstance(space, spaces.Tuple):
        return spaces.Tuple([in_forms(part, forms, f"{name}.{i}") for i, part in enumerate(space)])
    if forms and isinstance(space, spaces.Dict):
        return spaces.Dict([(key, in_forms(part, forms, f"{name}.{key}")) for key, part in space.items()])
    if name not in forms:
        return space
    part = copy.copy(space)
    if forms[name] == "rounded":
        part.rounded = True
    else:
        part.low, part.high = (numpy.reshape(side, space.shape) for side in forms[name])
        part.clipped_to = (space.low.reshape(-1), space.high.reshape(-1))
    return part


def forms_of(stored: Mapping[str, Any], most_choices: int, name: str = "action") -> dict[str, Any]:
    """The forms of all integer Boxes in the action space of a policy's file."""
    if "parts" in stored:
        named = zip(stored.get("keys", range(len(stored["parts"]))), stored["parts"])
        return {path: form for key, part in named for path, form in forms_of(part, most_choices, f"{name}.{key}").items()}
    if "low" not in stored or stored["dtype"].startswith("float"):
        return {}
    low, high = ([int(text) for text in stored[side]] for side in ("low", "high"))
    is_rounded = stored.get("rounded") or any(top - bottom >= most_choices for bottom, top in zip(low, high))
    return {name: "rounded" if is_rounded else [low, high]}
