"""Digests of the settings that all peers of a run must share. Equal values match however they are written: 10, 10.0 and numpy.int64(10)."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable, Mapping

import numpy as np

from .upgrade import stored_digests

#: From here on a float does not hold every whole number.
_EXACT_BELOW = 2**53


def digests(essential: Mapping[str, object]) -> tuple[str, list[str]]:
    """The digest for a new run, and all that an existing run of the same settings may have."""
    return _digest(_plain(essential, int)), stored_digests(essential, _plain, _digest)


def _plain(value: object, whole: Callable[[float], float]) -> object:
    """`value` in Python's own types, with `whole(n)` in the place of each whole number."""
    if isinstance(value, np.floating):
        # By its shortest digits, so that float32(0.99) is 0.99.
        value = float(str(value))
    elif isinstance(value, np.generic):
        value = value.item()
    elif isinstance(value, np.ndarray):
        return _plain(list(value) if value.ndim > 0 else value[()], whole)
    if isinstance(value, Mapping):
        return {key: _plain(each, whole) for key, each in value.items()}
    if isinstance(value, set | frozenset):
        return sorted((_plain(each, int) for each in value), key=repr)
    if isinstance(value, list | tuple):
        return [_plain(each, whole) for each in value]
    if isinstance(value, int | float) and not isinstance(value, bool) and abs(value) < _EXACT_BELOW and value == int(value):
        return whole(value)
    return value


def _digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True, default=str).encode()).hexdigest()
