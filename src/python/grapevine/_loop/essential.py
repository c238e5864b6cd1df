"""Digests of the settings that all peers of a run must share. Equal values match however they are written: 10, 10.0 and numpy.int64(10)."""

from __future__ import annotations

import hashlib
import itertools
import json
from collections.abc import Callable, Mapping

import numpy as np

#: Whole numbers up to which a run's digest keeps their spelling, as version 0.1.0 needs it to join. A peer then tries all 2 ** n spellings.
MOST_SPELLED_NUMBERS = 10

#: From here on a float does not hold every whole number.
_EXACT_BELOW = 2**53


def digests(essential: Mapping[str, object]) -> tuple[str, list[str]]:
    """The digest for a new run, and all that an existing run of the same settings may have."""
    numbers: list[float] = []

    def as_given(number: float) -> float:
        numbers.append(number)
        return number

    given = _digest(_plain(essential, as_given))
    # Version 0.1.0 digested NumPy's numbers as text.
    alike = {given, _digest(essential)}
    if len(numbers) > MOST_SPELLED_NUMBERS:
        return _digest(_plain(essential, int)), sorted(alike)
    for spelling in itertools.product(*((int(number), float(number)) for number in numbers)):
        alike.add(_spelled(essential, spelling))
    return given, sorted(alike)


def _spelled(essential: Mapping[str, object], numbers: tuple[float, ...]) -> str:
    left = iter(numbers)
    return _digest(_plain(essential, lambda _: next(left)))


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
