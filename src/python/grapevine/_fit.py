"""The rules of envs/rehearsal/fit for the parts of spaces, because `load_policy` runs without Node. test/vectors/fit.json checks both."""

from __future__ import annotations

import logging
import re
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from ._spaces import bridge

SIDES = ("observation", "action")


def fitted(both: tuple[Any, Any], trained: Mapping[str, Any], masked: bool, env: Any = None, left_out: Sequence[str] = ()) -> tuple[Any, Any]:
    """An environment's two spaces in the order of `trained`, which a policy's file stores, without the parts `left_out`. Raises ValueError with the parts that do not fit."""
    both = bridge("order").without_parts(both[0], left_out), both[1]
    if (trained.get("action") or {}).get("clipped"):
        both = both[0], bridge("clipped").enforced_space(env, both[1])
    try:
        here = {side: bridge("stored_spaces").stored(space, side == "action") for side, space in zip(SIDES, both)}
    except TypeError:
        # Such spaces have no names to compare, or are refused by their kind.
        return both
    misfits: list[str] = []
    others: list[str] = []
    order: list[str] = []
    for side in filter(trained.get, SIDES):
        theirs, ours = _parts(trained[side], side), _parts(here[side], side)
        is_flattened = _may_be_flattened(theirs, ours) or _may_be_flattened(ours, theirs)
        for name in {**theirs, **ours}:
            (was, old_range), (now, new_range) = (parts.get(name, ("missing", "")) for parts in (theirs, ours))
            if was != now:
                (others if is_flattened else misfits).append(f"{name} is {now} here and was {was} in training")
            elif old_range and old_range != new_range:
                others.append(f"the range of {name} is {new_range} here and was {old_range} in training")
        # A flat mask has no names.
        if side == "action" and masked and not misfits and list(theirs) != list(ours):
            misfits.append(f"the order of parts is {', '.join(ours)} here and was {', '.join(theirs)} in training")
        order += theirs
    if misfits:
        raise ValueError(f"This policy does not fit the environment: {'; '.join(misfits)}; use the environment that it was trained with.")
    if others:
        logging.getLogger("grapevine").warning("Grapevine: The environment differs from training: %s.", "; ".join(others))
    forms = bridge("integers").forms_of(trained["action"], bridge("actions").CHOICES_MAX) if trained.get("action") and not masked else {}
    ordered: tuple[Any, Any] = bridge("order").spaces_in_order((both[0], bridge("integers").in_forms(both[1], forms)), order)
    return ordered


def _parts(space: Mapping[str, Any], name: str) -> dict[str, tuple[str, str]]:
    """The kind and size of each leaf, and its range where that is stored."""
    if "parts" in space:
        steps = ["[]"] if space["kind"] == "Sequence" else [f".{key}" for key in space.get("keys", range(len(space["parts"])))]
        return {path: leaf for step, part in zip(steps, space["parts"]) for path, leaf in _parts(part, name + step).items()}
    if "n" in space:
        return {name: (f"{'Multi' * (np.size(space['n']) > 1)}Discrete({_listed(space['n'])})", f"from {_listed(space['start'])}")}
    shape, is_observed = space["shape"], name.startswith("observation")
    if is_observed and space.get("image"):
        axes = bridge("observations").picture_axes(bridge("stored_spaces").restored({**space, "dtype": "uint8"})) or range(len(shape))
        return {name: (f"Image({_listed([*(shape[axis] for axis in axes), 1][:3])})", "")}
    bounds = ", ".join(f"{float(low):g} to {float(high):g}" for low, high in zip(space.get("low", ()), space.get("high", ())))
    return {name: (f"{'Box' if is_observed else space['kind']}({_listed([length for length in shape if length != 1] or 1)})", bounds)}


def _may_be_flattened(parts: Mapping[str, tuple[str, str]], flat: Mapping[str, tuple[str, str]]) -> bool:
    seen = [kind for name, (kind, _) in parts.items() if name != "observation.action_mask"]
    whole, (space, _) = next(iter(flat.items()), ("", ("", "")))
    inside = ("Discrete" in own if name == whole else ("[]" in name) == ("[]" in whole) for name, (own, _) in parts.items())
    if whole not in ("observation", "observation[]") or "Discrete" in space or not all(inside):
        return False
    return seen == [space] or all(re.search(r"^Box\(\d+\)|Discrete", kind) for kind in [*seen, space])


def _listed(numbers: Any) -> str:
    return ", ".join(map(str, np.ravel(numbers)))
