"""The wrapper `image` for a loaded policy, as in envs/wrappers/image-scale.ts."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import numpy as np

# As HOLE and NUMBER_MAX in envs/contract/limits.ts, and LINEAR_UP_TO in envs/wrappers/image-scale.ts.
HOLE = 2.0**-100
NUMBER_MAX = 9e18
LINEAR_UP_TO = 8


class ScaleImage:
    """Replaces the holes of one image, and centres and scales its channels."""

    def __init__(self, stage: Mapping[str, Any]) -> None:
        self._places = slice(stage["from"], stage["from"] + stage["size"])
        self._centres, self._fills = np.array(stage["centres"], np.float64), np.array(stage["fills"], np.float64)
        self._factors = 1 / np.array(stage["spreads"], np.float64)

    def __call__(self, x: np.ndarray) -> np.ndarray:
        raw = x[:, self._places].reshape(len(x), -1, len(self._centres))
        size = np.abs(raw)
        scaled = (np.where((size > HOLE) & (size <= NUMBER_MAX), raw, self._fills) - self._centres) * self._factors
        far = np.abs(scaled) > LINEAR_UP_TO
        scaled[far] = np.copysign(LINEAR_UP_TO + np.log1p(np.abs(scaled[far]) - LINEAR_UP_TO), scaled[far])
        out = x.copy()
        out[:, self._places] = scaled.reshape(len(x), -1)
        return out


def require_numbers(x: np.ndarray, stages: Sequence[Mapping[str, Any]], is_single: bool, element_text: Callable[[int], str] = str) -> None:
    """Raises ValueError if a value of the observations `x` [batch, width] is not finite, unless one of the `stages` reads it as an image."""
    # For one observation, counting takes a fraction of the time of `any` and `all`.
    if np.count_nonzero(np.isfinite(x)) == x.size and not np.count_nonzero(x == HOLE):
        return
    wrong = ~np.isfinite(x) | (x == HOLE)
    for stage in stages:
        if stage["kind"] == "image":
            wrong[:, stage["from"] : stage["from"] + stage["size"]] = False
    for row, i in np.argwhere(wrong)[:1]:
        value = "NaN or infinite" if x[row, i] == HOLE else x[row, i]
        raise ValueError(f"Element {element_text(i)} of the observation{'' if is_single else f' in row {row}'} is {value}, not a finite number.")
