"""Observations that are not in the types of their space: tables of pandas, and the plain arrays that a policy takes without an environment."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

import numpy as np


def without_tables(value: Any, space: Any) -> Any:
    """`value` with arrays for its DataFrames and Series, which are indexed by label. The parts of a Dict are columns by name, those of a Tuple in order."""
    parts, is_table = getattr(space, "spaces", None), hasattr(value, "to_numpy")
    if is_table and hasattr(space, "feature_space"):
        return without_tables(value, space.feature_space)
    if isinstance(parts, Mapping) and (is_table or isinstance(value, Mapping)):
        return {key: (_column if is_table else without_tables)(value[key], part) for key, part in parts.items() if key in value}
    if isinstance(parts, tuple) and is_table:
        columns = [column for _, column in value.items()]
        if len(columns) != len(parts):
            raise ValueError(f"An observation of this policy has {len(parts)} parts, and this table has {len(columns)} columns.")
        return tuple(map(_column, columns, parts))
    if isinstance(parts, tuple) and isinstance(value, tuple) and len(value) == len(parts):
        return tuple(map(without_tables, value, parts))
    if not is_table:
        return value
    array = value.to_numpy()
    # Cells may hold arrays.
    array = np.array(array.tolist()) if array.dtype == object else array
    return array[:, 0] if space.shape == () and array.shape[1:] == (1,) else array


def _column(value: Any, space: Any) -> Any:
    """A column of a DataFrame or a cell of a Series, where a number stands for an array of one."""
    array = without_tables(value, space)
    return np.reshape(array, (-1, 1) if hasattr(value, "to_numpy") else (1,)) if space.shape == (1,) else array


def is_plain(value: Any, space: Any, shape: tuple[int, ...]) -> bool:
    """Whether `value` is one or several plain arrays of `shape`, or flat ones, and no observation of `space`."""
    if isinstance(value, Mapping) or (isinstance(value, tuple) and isinstance(getattr(space, "spaces", None), tuple)):
        return False
    if hasattr(space, "feature_space") and (isinstance(value, tuple) or space.feature_space.shape == ()):
        return False
    if hasattr(value, "to_numpy") and hasattr(space, "keys") and all(key in value for key in space):
        return False
    try:
        array = np.asarray(value)
    except ValueError:
        return False
    shapes = {array.shape, array.shape[1:]}
    if (array.dtype == object and hasattr(space, "feature_space")) or not shapes & {shape, (math.prod(shape),)}:
        return False
    # Of a Discrete, whole numbers are a batch.
    is_one_hot = space.shape == () and array.size > 1 and array.dtype.kind in "fb" and np.count_nonzero(array) == array.sum() <= 1
    return bool(is_one_hot) or space.shape not in shapes
