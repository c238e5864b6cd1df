"""The numbers and booleans of an `info`. Other entries are skipped, and nothing here raises. Training loops use this without Gymnasium."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from typing import Any

from .rewards import NUMBER_MAX

SUCCESS = "is_success"
#: Always sent too, since it may stand in for `is_success`: envs/infos/read.ts.
OTHER_SUCCESS = "success"
#: Names beside `is_success` that are sent: as many as the other side keeps (INFO_NAMES_MAX).
NAMES_MAX = 32
#: Characters that are sent of each end of a long key; the other side keeps fewer.
KEY_END_CHARACTERS = 64


def numbers_of(info: Any) -> dict[str, float]:
    """A copy of `is_success`, of `success` and of the first others that are finite."""
    found: dict[str, float] = {}
    if not isinstance(info, Mapping):
        return found
    for key, value in info.items():
        number = _number(value) if isinstance(key, str) and key != SUCCESS else None
        if number is None:
            continue
        found[key if len(key) <= 2 * KEY_END_CHARACTERS else key[:KEY_END_CHARACTERS] + key[-KEY_END_CHARACTERS:]] = number
        if len(found) == NAMES_MAX:
            break
    for key in (OTHER_SUCCESS, SUCCESS):
        success = _number(info[key]) if key in info else None
        if success is not None:
            found[key] = success
    return found


def mean_of(infos: Iterable[Any]) -> dict[str, float]:
    """Of the agents of one world: each name over those that have it."""
    values: dict[str, list[float]] = {}
    for info in infos:
        for name, number in numbers_of(info).items():
            values.setdefault(name, []).append(number)
    return numbers_of({name: sum(each) / len(each) for name, each in values.items()})


def _number(value: Any) -> float | None:
    """The number in a value, which may be a list, an array or a tensor with one element."""
    try:
        if isinstance(value, (list, tuple)):
            (value,) = value
        if hasattr(value, "item"):
            value = value.item()
        return float(value) if math.fabs(value) <= NUMBER_MAX else None
    except Exception:  # noqa: BLE001
        # No number, several, or one too large for a float.
        return None
