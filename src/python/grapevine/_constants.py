"""The inputs of a policy that never varied in training, as in policies/observing.ts."""

from __future__ import annotations

import logging
from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

# A smaller change, as a share of the value, is rounding.
ROUNDING = 1e-6


def scales_of(stage: Mapping[str, Any]) -> NDArray[Any]:
    """The factors of a normalising stage. A constant input's is 0."""
    scales: NDArray[Any] = 1 / np.sqrt(np.asarray(stage["variance"], np.float64) + stage["epsilon"])
    scales[[each["at"] for each in stage.get("constants", ())]] = 0
    return scales


class ConstantWatch:
    """Warns once where such an input has changed."""

    def __init__(self, stage: Mapping[str, Any]) -> None:
        self._constants = stage.get("constants", ())
        self._places = [each["at"] for each in self._constants]
        self._usual = np.asarray(stage["mean"], np.float64)[self._places]

    def see(self, values: NDArray[Any]) -> None:
        """`values` are [rows, the stage's inputs]."""
        if not self._places:
            return
        seen = values[:, self._places]
        for row, k in np.argwhere(np.abs(seen - self._usual) > ROUNDING * np.abs(self._usual))[:1]:
            self._places = []
            message = "Grapevine: The input %s was always %.7g in training, and is %.7g now. The policy ignores it; "
            message += "if it matters, train with values that vary."
            logging.getLogger("grapevine").warning(message, self._constants[k]["name"], self._usual[k], seen[row, k])
