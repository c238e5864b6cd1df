"""The episodes that a training loop has finished since it last told its daemon."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any

#: The keys that the daemon may take the success rate from.
SUCCESS = ("is_success", "success")
#: Episodes whose infos are told: the daemon averages over as many.
WINDOW = 100
#: Names beside `is_success` that are told of one: the daemon keeps as many.
NAMES_MAX = 32
#: Characters that are told of each end of a long key; the daemon keeps fewer.
KEY_END_CHARACTERS = 64


class Episodes:
    def __init__(self) -> None:
        self._returns: list[float] = []
        self._infos: deque[dict[str, float]] = deque(maxlen=WINDOW)

    def add(self, returns: Iterable[float], infos: Iterable[Mapping[str, Any]] | None) -> None:
        """Raises ValueError unless `infos` is None or has one for each return."""
        values = [float(each) for each in returns]
        lasts = [{}] * len(values) if infos is None else list(infos)
        if len(lasts) != len(values):
            raise ValueError(f"There are {len(values)} returns and {len(lasts)} infos; give the last info of each episode that has ended.")
        for value, info in zip(values, lasts, strict=True):
            if math.isfinite(value):
                self._returns.append(value)
                self._infos.append(numbers_of(info))

    def told(self) -> dict[str, object]:
        """As a message to the daemon has them."""
        return {"returns": self._returns, **({"infos": list(self._infos)} if any(self._infos) else {})}

    def clear(self) -> None:
        self._returns = []
        self._infos.clear()


def numbers_of(info: object) -> dict[str, float]:
    """A copy of `is_success`, of `success` and of the first other finite numbers and booleans."""
    found: dict[str, float] = {}
    for key, value in info.items() if isinstance(info, Mapping) else ():
        number = _number(value) if key in SUCCESS or (isinstance(key, str) and len(found) <= NAMES_MAX) else None
        if number is not None:
            found[key if len(key) <= 2 * KEY_END_CHARACTERS else key[:KEY_END_CHARACTERS] + key[-KEY_END_CHARACTERS:]] = number
    return found


def _number(value: Any) -> float | None:
    """Also of a list, an array or a tensor with one element."""
    try:
        if isinstance(value, (list, tuple)):
            (value,) = value
        if hasattr(value, "item"):
            value = value.item()
        return float(value) if math.isfinite(value) else None
    except Exception:  # noqa: BLE001
        # No number, several, or one too large for a float.
        return None
