"""The numbers and booleans of an `info`. Other entries are skipped, and nothing here raises. Training loops use this without Gymnasium."""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterable, Mapping
from typing import Any

from .rewards import NUMBER_MAX

SUCCESS = "is_success"
#: Always sent too, since it may stand in for `is_success`: envs/contract/infos/read.ts.
OTHER_SUCCESS = "success"
#: Names beside `is_success` that are sent: as many as the other side keeps (INFO_NAMES_MAX).
NAMES_MAX = 32
#: Characters that are sent of each end of a long key; the other side keeps fewer.
KEY_END_CHARACTERS = 64
#: Begins the name of a number's sum over its episode, as in envs/contract/infos/read.ts.
SUM_PREFIX = "grapevine/sum/"
UNSUMMED = (SUCCESS, OTHER_SUCCESS)

#: The sums over a running episode by key, with NaN for a key that some step lacked. None before the first step.
Sums = dict[str, float] | None


def numbers_of(info: Any) -> dict[str, float]:
    """A copy of `is_success`, of `success` and of the first others that are finite, with the sums that `with_sums` has added."""
    found: dict[str, float] = {}
    if not isinstance(info, Mapping):
        return found
    for key, value in info.items():
        number = _number(value) if isinstance(key, str) and key != SUCCESS and not key.startswith(SUM_PREFIX) else None
        if number is None:
            continue
        found[_name(key)] = number
        if len(found) == NAMES_MAX:
            break
    for key in [SUM_PREFIX + name for name in found]:
        if key in info and (number := _number(info[key])) is not None:
            found[key] = number
    for key in (OTHER_SUCCESS, SUCCESS):
        success = _number(info[key]) if key in info else None
        if success is not None:
            found[key] = success
    return found


def added(sums: Sums, info: Any) -> dict[str, float]:
    """`sums` after a step with `info`. Only the numbers of an episode's first step are followed, so other infos cost no time."""
    if sums is None:
        items = info.items() if isinstance(info, Mapping) else ()
        numbers = ((key, _number(value)) for key, value in items if isinstance(key, str) and key not in UNSUMMED)
        return dict(itertools.islice(((key, number) for key, number in numbers if number is not None), NAMES_MAX))
    for key in sums:
        try:
            sums[key] += float(info[key])
        except Exception:  # noqa: BLE001
            number = _number(info.get(key)) if isinstance(info, Mapping) else None
            sums[key] += math.nan if number is None else number
    return sums


def with_sums(info: Any, sums: Sums) -> dict[str, float]:
    """The numbers in the last `info` of an episode, and the sums of those that came at every step."""
    found = numbers_of(info)
    named = ((_name(key), total) for key, total in (sums or {}).items())
    return found | {SUM_PREFIX + name: total for name, total in named if name in found and math.fabs(total) <= NUMBER_MAX}


def _name(key: str) -> str:
    return key if len(key) <= 2 * KEY_END_CHARACTERS else key[:KEY_END_CHARACTERS] + key[-KEY_END_CHARACTERS:]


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
