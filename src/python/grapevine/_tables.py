"""
Tables in a saved policy, by the formulas of engines/layout/tables.ts.

A flat observation has room for the rows that a Sequence could have in training. Further rows travel beside it, as `beyond`: one array
[batch, rows, columns + 1] for each Sequence. In both, a row ends with a flag that is 1 if the row is there.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._constants import ConstantWatch, scales_of

Array = NDArray[Any]
Spec = Mapping[str, Any]


def cut_to_capacity(x: Array, facts: Spec) -> tuple[Array, list[Array]]:
    """
    Splits observations [batch, width], whose Sequences may all have room for equally many more rows, into those of training and `beyond`.
    Raises ValueError if there are more rows than dense layers read.
    """
    sequences = facts.get("sequences", [])
    extra = sequences and (x.shape[1] - facts["observationShape"][0]) // sum(each["columns"] + 1 for each in sequences)
    if not extra:
        return x, []
    beyond = []
    for each in sequences:
        width = each["columns"] + 1
        end = each["from"] + each["rows"] * width
        x, more = np.delete(x, np.s_[end : end + extra * width], axis=1), x[:, end : end + extra * width].reshape(len(x), extra, width)
        if more[:, 0, -1].any() and not any("table" in part for part in facts["network"].get("parts", ())):
            raise ValueError(
                f'"{each["name"]}" has {each["rows"] + int(more[:, :, -1].sum(axis=1).max())} rows, and the dense layers of this policy '
                f'read at most {each["rows"]}; train with a larger max_rows, or with observation_layout="table".'
            )
        beyond.append(more)
    return x, beyond


class NormaliseRows:
    """The stage `normaliseRows`."""

    # Set once the policy has been loaded and tried.
    _watch: ConstantWatch | None = None

    def __init__(self, stage: Spec) -> None:
        self._stage = stage
        self._mean = np.asarray(stage["mean"], np.float64)
        self._scale = scales_of(stage)

    def __call__(self, x: Array, beyond: Sequence[Array]) -> Array:
        """Changes `beyond` in place."""
        start, rows, clip = self._stage["from"], self._stage["rows"], self._stage["clip"]
        out = x.copy()
        places = np.s_[:, start : start + rows * (len(self._mean) + 1)]
        table = out[places].reshape(len(x), rows, len(self._mean) + 1)
        for each in [table, beyond[self._stage["sequence"]]] if beyond else [table]:
            if self._watch is not None:
                self._watch.see(each[_present(each)[:, :, 0]][:, :-1])
            each[:, :, :-1] = np.where(_present(each), np.clip((each[:, :, :-1] - self._mean) * self._scale, -clip, clip), each[:, :, :-1])
        out[places] = table.reshape(out[places].shape)
        return out


class TableRows:
    """What the layers of a network's tables share during one pass."""

    def __init__(self, tensors: Mapping[str, Array], beyond: Sequence[Array]) -> None:
        self._tensors = tensors
        self._beyond = list(beyond)
        # By the name of a table: the output of its second layer [batch, rows, units], and which rows are there [batch, rows, 1].
        self._rows: dict[str, tuple[Array, Array]] = {}

    def pooled(self, layer: Spec, x: Array, action: Array | None = None) -> Array:
        """`x`: [batch, rows, width]. Sequences must be pooled in their order."""
        table, name = layer["table"], f"part/{layer['name']}"
        is_sequence = table.get("isSequence", False)
        if is_sequence and self._beyond:
            x = np.concatenate([x, self._beyond.pop(0)], axis=1)
        present = _present(x) if is_sequence else np.ones((*x.shape[:2], 1), bool)
        x = x[:, :, :-1] if is_sequence else x
        if action is not None:
            own = action[:, _places(table["actions"], x.shape[1], action.shape[1])]
            x = np.concatenate([x, np.pad(own, [(0, 0), (0, x.shape[1] - own.shape[1]), (0, 0)])], axis=2)
        first = self._dense(f"{name}/dense1", x) + (0 if is_sequence else self._tensors[f"{name}/places"])
        hidden = self._dense(f"{name}/dense2", np.maximum(first, 0))
        self._rows[layer["name"]] = hidden, present
        active, count = np.maximum(hidden, 0) * present, present.sum(axis=1, dtype=hidden.dtype)
        pooled = [active.sum(axis=1) / np.maximum(count, 1), active.max(axis=1)]
        return np.concatenate([*pooled, np.log1p(count) / 2] if is_sequence else pooled, axis=1)

    def added(self, layer: Spec, context: Array, before: Array) -> Array:
        """The outputs `before` [batch, size] plus those of the rows."""
        hidden, present = self._rows[layer["rows"]["table"]]
        places = _places(layer["rows"], hidden.shape[1], before.shape[1])
        shared = self._dense(f"{layer['name']}/context", context)[:, None]
        own = self._dense(layer["name"], np.maximum(hidden[:, : len(places)] + shared, 0)) * present[:, : len(places)]
        out = before.copy()
        # The places of neighbouring rows may overlap.
        np.add.at(out.T, places, own.transpose(1, 2, 0))
        return out

    def _dense(self, name: str, x: Array) -> Array:
        out: Array = x @ self._tensors[f"{name}/kernel"] + self._tensors[f"{name}/bias"]
        return out


def _present(table: Array) -> Array:
    """[batch, rows, 1]: the rows before the first flag of 0."""
    return np.logical_and.accumulate(table[:, :, -1:] != 0, axis=1)


def _places(rows: Spec, most: int, length: int) -> Array:
    """The indices [rows, size] of a RowRange within a vector of `length`, for at most `most` rows. Raises ValueError if they leave it."""
    start, count, stride, size = (rows[key] for key in ("start", "count", "stride", "size"))
    if start < 0 or min(count, stride, size) < 1 or start + (count - 1) * stride + size > length:
        raise ValueError(f"the rows of a table have places outside of {length} values")
    places: Array = start + stride * np.arange(min(count, most))[:, None] + np.arange(size)
    return places
