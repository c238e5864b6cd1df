"""Gymnasium's spaces as JSON for a policy's file, and back: all that decides how observations are read and actions are given. No code is stored."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy
from gymnasium import spaces

from .integers import in_forms
from .observations import picture_axes, says_nothing


def stored_spaces(world: Any, form: Any) -> list[dict[str, Any]] | None:
    """One entry for each role. None where a Dict has keys that JSON cannot hold."""
    own = dict(zip(form.role_of, world.spaces))
    try:
        return [
            {"observation": stored(seen, bounded=False), "action": stored(done, bounded=True), "masked": role.mask is not None}
            for role, (seen, done) in own.items()
        ]
    except TypeError:
        return None


def stored(space: Any, bounded: bool) -> dict[str, Any]:
    """Unless `bounded`, a Box says only whether it is an image: an observation may have millions of bounds. Raises TypeError."""
    if isinstance(space, spaces.Dict):
        parts = {key: part for key, part in space.items() if not says_nothing(part)}
        if not all(isinstance(key, (str, int)) for key in parts):
            raise TypeError(f"{space} has keys that are neither text nor whole numbers")
        return {"kind": "Dict", "keys": list(parts), "parts": [stored(part, bounded) for part in parts.values()]}
    if isinstance(space, spaces.Tuple):
        return {"kind": "Tuple", "parts": [stored(part, bounded) for part in space]}
    if isinstance(space, spaces.Sequence):
        return {"kind": "Sequence", "stack": bool(space.stack), "parts": [stored(space.feature_space, bounded)]}
    if isinstance(space, spaces.Discrete):
        return {"kind": "Discrete", "n": int(space.n), "start": int(space.start), "dtype": str(space.dtype)}
    if isinstance(space, spaces.MultiDiscrete):
        start = getattr(space, "start", numpy.zeros_like(space.nvec))
        return {"kind": "MultiDiscrete", "n": space.nvec.tolist(), "start": start.tolist(), "dtype": str(space.dtype)}
    if isinstance(space, spaces.MultiBinary):
        return {"kind": "MultiBinary", "shape": list(space.shape)}
    if not isinstance(space, spaces.Box):
        raise TypeError(f"{space} is of no known kind")
    box: dict[str, Any] = {"kind": "Box", "shape": list(space.shape), "dtype": str(space.dtype)}
    box.update({mark: True for mark in ("rounded", "clipped") if getattr(space, mark, False)})
    return {**box, "low": _texts(space.low), "high": _texts(space.high)} if bounded else {**box, "image": picture_axes(space) is not None}


def restored(said: Mapping[str, Any]) -> Any:
    """The inverse of `stored`."""
    kind, parts = said["kind"], [restored(part) for part in said.get("parts", ())]
    if kind == "Dict":
        # Pairs keep their order, where a dictionary would be sorted.
        return spaces.Dict(list(zip(said["keys"], parts)))
    if kind == "Tuple":
        return spaces.Tuple(parts)
    if kind == "Sequence":
        return spaces.Sequence(parts[0], stack=said["stack"])
    if kind == "MultiBinary":
        return spaces.MultiBinary(said["shape"])
    dtype = numpy.dtype(said["dtype"]).type
    if kind == "Discrete":
        # Older versions of Gymnasium take no dtype here.
        space: Any = spaces.Discrete(said["n"], start=said["start"])
        space.dtype, space.start = numpy.dtype(dtype), dtype(said["start"])
        return space
    if kind == "MultiDiscrete":
        return spaces.MultiDiscrete(said["n"], dtype, start=said["start"])
    if "image" in said:
        return spaces.Box(0, 255 if said["image"] else 1, said["shape"], dtype)
    number = float if issubclass(dtype, numpy.floating) else int
    low, high = (numpy.array([number(text) for text in said[side]], dtype).reshape(said["shape"]) for side in ("low", "high"))
    return in_forms(spaces.Box(low, high, dtype=dtype), {"action": "rounded"} if said.get("rounded") else {})


def _texts(bounds: Any) -> list[str]:
    """JSON has neither infinities nor integers of 64 bits."""
    return [str((float if bounds.dtype.kind == "f" else int)(bound)) for bound in bounds.reshape(-1)]
