"""Subtracts a policy's `offsets` from observations before they are rounded to float32, as envs/contract/options/offsets.ts does."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

Array = NDArray[Any]


def dtype_of(facts: Mapping[str, Any]) -> type:
    """The type in which observations must be read."""
    return np.float64 if "offsets" in facts else np.float32


def less_offsets(x: Array, beyond: list[Array], facts: Mapping[str, Any]) -> tuple[Array, list[Array]]:
    """Observations [batch, width] and the further rows of their Sequences (_tables.py), both in float32. Padding stays 0."""
    if "offsets" not in facts:
        return x, beyond
    x, beyond, sequences = x.copy(), [rows.copy() for rows in beyond], facts.get("sequences", [])
    for number, offset in facts["offsets"]:
        at, sequence = _place_of(number, sequences)
        if sequence is None:
            x[:, at] -= offset
            continue
        first, rows, columns = (sequences[sequence][key] for key in ("from", "rows", "columns"))
        starts = first + np.arange(rows) * (columns + 1)
        x[:, starts + at - first] -= offset * x[:, starts + columns]
        if beyond:
            beyond[sequence][:, :, at - first] -= offset * beyond[sequence][:, :, -1]
    return x.astype(np.float32), [rows.astype(np.float32) for rows in beyond]


def _place_of(at: int, sequences: list[Mapping[str, Any]]) -> tuple[int, int | None]:
    for index, each in enumerate(sequences):
        if at < each["from"] + each["columns"]:
            return at, index if at >= each["from"] else None
        at += each["rows"] * (each["columns"] + 1) - each["columns"]
    return at, None
