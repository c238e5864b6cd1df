"""The episodes that a training loop has finished since it last told its daemon."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any

from .._spaces import bridge

#: Episodes whose infos are sent: the daemon averages over as many.
WINDOW = 100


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
                self._infos.append({} if infos is None else bridge("infos").numbers_of(info))

    def told(self) -> dict[str, object]:
        """The episodes as fields of a message to the daemon."""
        return {"returns": self._returns, **({"infos": list(self._infos)} if any(self._infos) else {})}

    def clear(self) -> None:
        self._returns = []
        self._infos.clear()
