"""Reads batches of observations, rewards and masks with whole-array operations.

A batch of the wrong form raises Misshapen. A wrong value concerns only its row, and is returned among the `Reasons`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from ..masks import BadMask, MaskLayout
from ..observations import element_text, rows_without, surely_numbers, wrong
from ..refusal import Trouble
from ..rewards import NUMBER_MAX
from ..sequences import SequencePart

Array = NDArray[Any]
# By row: what was wrong with it, in words that follow the environment's name.
Reasons = dict[int, str]


class Misshapen(Trouble):
    """An answer does not have the form that the vector environment's interface and spaces require."""


def array_of(value: Any, shape: tuple[int, ...], what: str) -> Array:
    try:
        array = numpy.asarray(value)
    except (TypeError, ValueError) as error:
        raise Misshapen(f"returned {what} that NumPy cannot read ({error})") from None
    if array.shape != shape:
        raise Misshapen(f"returned {what} of shape {list(array.shape)} where {list(shape)} is needed")
    if array.dtype.kind not in "buif":
        raise Misshapen(f"returned {what} that are not numbers")
    return array


def taken(batch: Any, rows: Array | int, space: Any = None) -> Any:
    """Rows of an array, or of each array in nested dictionaries and tuples. Only its `space` tells the batch of a Sequence from that of a Tuple."""
    if isinstance(space, spaces.Sequence):
        return [batch[row] for row in numpy.arange(len(batch))[rows].reshape(-1)]
    if isinstance(batch, Mapping):
        return {key: taken(part, rows, _inner(space, key)) for key, part in batch.items()}
    # A tuple of texts is the batch of a Text space.
    if isinstance(batch, tuple) and not any(isinstance(part, str) for part in batch):
        return tuple(taken(part, rows, _inner(space, key)) for key, part in enumerate(batch))
    return numpy.asarray(batch)[rows]


def _inner(space: Any, key: Any) -> Any:
    try:
        return space[key] if isinstance(space, (spaces.Dict, spaces.Tuple)) else None
    except (KeyError, IndexError, TypeError):
        return None


def write_observations(observations: Any, batch: Any, out: Array) -> Reasons:
    """Writes `batch` to `out` [rows, width] as `observations.writer` writes single ones."""
    reasons: Reasons = {}
    at = 0
    for path, part in observations.parts:
        value, name = batch, ".".join(map(str, path))
        try:
            for key in path:
                value = value[key]
        except (KeyError, IndexError, TypeError):
            raise Misshapen(f"returned observations without {name}") from None
        if isinstance(part, SequencePart):
            reasons.update(_write_sequences(part, value, out[:, at : at + part.size]))
        else:
            values = array_of(value, (len(out), *part.space.shape), f"observations ({name})" if name else "observations")
            for row in part.write_all(values, out[:, at : at + part.size]):
                reasons[row] = str(wrong(part.space, values[row]))
        at += part.size
    if out.dtype.kind == "f" and not surely_numbers(out.reshape(-1)):
        usable = numpy.abs(out) <= NUMBER_MAX
        for row in rows_without(usable):
            element = usable[row].argmin()
            reasons[row] = f"returned an observation whose element {element_text(observations, element)} is {out[row, element]}"
    return reasons


def _write_sequences(part: SequencePart, batch: Any, out: Array) -> Reasons:
    """The batch of a Sequence has one entry for each environment."""
    if not isinstance(batch, (tuple, list, numpy.ndarray)) or len(batch) != len(out):
        raise Misshapen(f'returned observations in which "{part.name}" is not one sequence for each of the {len(out)} environments')
    write, reasons = part.writer(out), {}
    for row, value in enumerate(batch):
        try:
            write(row, value)
        except Trouble as trouble:
            reasons[row] = str(trouble)
    return reasons


def write_rewards(batch: Any, out: Array) -> Reasons:
    out[:] = array_of(batch, out.shape, "rewards")
    return {row: f"returned the reward {out[row]}" for row in rows_without(numpy.abs(out) <= NUMBER_MAX)}


def write_masks(layout: MaskLayout, masks: Any, over: Array, out: Array) -> Reasons:
    """`masks`: a batch, a list with each row's mask, or None. `over`: the rows in which no action will be taken."""
    out[:] = 1
    if masks is None:
        return {}
    if isinstance(masks, (list, numpy.ndarray)) and len(masks) != len(out):
        raise Misshapen(f"returned {len(masks)} action masks for {len(out)} environments")
    # Only nested masks, and those that allow nothing, are read row by row.
    rows: Sequence[int] = range(len(out))
    if isinstance(masks, list) and all(isinstance(mask, numpy.ndarray) and mask.shape == (layout.size,) for mask in masks):
        masks = numpy.array(masks)
    if isinstance(masks, numpy.ndarray) and masks.dtype.kind in "buif" and masks.size == out.size:
        out[:] = masks.reshape(out.shape) != 0
        rows = rows_without(numpy.maximum.reduceat(out, numpy.cumsum([0, *layout.counts[:-1]]), axis=1))
    reasons: Reasons = {}
    for row in rows:
        try:
            out[row] = layout.allowed(masks[row] if isinstance(masks, list) else taken(masks, row), over[row])
        except BadMask as trouble:
            reasons[row] = str(trouble)
    return reasons
