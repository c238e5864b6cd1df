"""Where an environment keeps its action masks: in the observation, in `info`, or behind a method `action_masks`."""

from __future__ import annotations

import contextlib
import inspect
import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy
from gymnasium import spaces

from .masks import BadMask, MaskLayout

MASK = "action_mask"
METHOD = "action_masks"
# Steps in which an environment whose source speaks of masks, and whose reset gave none, may show its first: agents that enter late bring theirs along.
PROBE_STEPS = 100


def _mask_space(space: Any) -> Any:
    return space.spaces.get(MASK) if isinstance(space, spaces.Dict) else None


def has_flat_mask(space: Any, layout: MaskLayout) -> bool:
    """Whether observations have one array with a flag for each choice."""
    found = _mask_space(space)
    return found is not None and found.shape is not None and layout.size > 0 and math.prod(found.shape) == layout.size


def has_mask(space: Any, layout: MaskLayout) -> bool:
    """Whether observations have a mask in any form."""
    found = _mask_space(space)
    if has_flat_mask(space, layout):
        return True
    # A MultiBinary cannot hold the 2 that leaves a bit free, so it is no mask of bits.
    if found is None or layout.size == 0 or isinstance(found, spaces.MultiBinary):
        return False
    try:
        layout.allowed(_ones(found))
    except BadMask:
        return False
    return True


def _ones(space: Any) -> Any:
    """A value in the form of `space`."""
    if isinstance(space, spaces.Dict):
        return {key: _ones(inner) for key, inner in space.items()}
    if isinstance(space, spaces.Tuple):
        return tuple(_ones(inner) for inner in space)
    return numpy.ones(space.shape or (), numpy.int8)


def without_flat_mask(space: Any, layout: MaskLayout) -> Any:
    """What the network sees. A mask in another form stays in it: stored networks have inputs for that."""
    return type(space)({key: inner for key, inner in space.items() if key != MASK}) if has_flat_mask(space, layout) else space


def says_mask(infos: Sequence[Any]) -> bool:
    """Whether any info has the key, if only with None."""
    return any(isinstance(info, Mapping) and MASK in info for info in infos)


def may_give_masks(env: Any) -> bool:
    """Whether the file of the environment's class, or of a wrapper around it, has the key of masks in it."""
    for own in _classes_of(env):
        # Raised if the class has no source to read.
        with contextlib.suppress(OSError, TypeError):
            if MASK in inspect.getsource(inspect.getmodule(own) or own):
                return True
    return False


def uses_mask_key(env: Any) -> bool:
    """Whether a method of the environment, or of a wrapper around it, has the key of masks in its code. This decides where no step may be played."""
    members = (member for own in _classes_of(env) for base in own.__mro__ for member in vars(base).values())
    return any(_holds_key(member.__code__) for member in members if inspect.isfunction(member))


def _holds_key(constant: Any) -> bool:
    inner = constant.co_consts if inspect.iscode(constant) else constant
    return any(map(_holds_key, inner)) if isinstance(inner, tuple) else isinstance(inner, str) and inner == MASK


def _classes_of(env: Any) -> Iterator[type]:
    """The classes of the environment and its wrappers, without those of Gymnasium and of PettingZoo's utilities."""
    while env is not None:
        if not type(env).__module__.startswith(("gymnasium.", "pettingzoo.utils.")):
            yield type(env)
        env = vars(env).get("env") or vars(env).get("aec_env")


def mask_of(source: str, world: Any, agent: int, observation: Any, info: Any) -> Any:
    """The mask of an agent as the environment gives it. `source`: "method", "observation" or "info"."""
    return world.masker()(agent) if source == "method" else ((observation if source == "observation" else info) or {}).get(MASK)
