"""Computes a batch of any size in pieces, which bounds the memory and keeps each layer's output in the CPU's cache."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
from numpy.typing import NDArray

# The input values of a piece, and the bounds of its rows. Fewer rows would read large weights too often, and more would leave the cache.
PIECE_VALUES = 2**17
LEAST_ROWS, MOST_ROWS = 8, 512

Results = dict[Any, NDArray[Any]]


def in_pieces(compute: Callable[[slice], Results], x: NDArray[Any]) -> Results:
    """`compute` gives the results of a range of the rows of `x` [rows, width]. A result of one dimension is the same for all rows."""
    rows, width = x.shape
    size = min(max(PIECE_VALUES // width, LEAST_ROWS), MOST_ROWS) if rows > LEAST_ROWS else LEAST_ROWS
    first = compute(slice(size))
    if rows <= size:
        return first
    whole = {name: np.empty((rows, *piece.shape[1:]), piece.dtype) for name, piece in first.items() if piece.ndim > 1}
    for start in range(0, rows, size):
        piece = compute(slice(start, start + size)) if start > 0 else first
        for name, array in whole.items():
            array[start : start + size] = piece[name]
    return first | whole
