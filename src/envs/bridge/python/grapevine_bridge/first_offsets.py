"""Offsets (envs/fit/offsets.ts) for an environment that may take no step before training, so that only its first observation is known."""

from __future__ import annotations

from typing import Any

import numpy

from .goals import KEYS
from .sequences import SequencePart

# From this size on, neighbouring values of float32 are an eighth apart. Subtracting the first value of so large an input loses nothing.
LARGE = 2**20
# As OFFSETS_MAX in envs/rehearsal/coarse.ts.
OFFSETS_MAX = 1_024


def first_offsets(form: Any, observation: Any) -> list[list[float]]:
    """Pairs of an input and its offset, for the large inputs that float32 rounds. Tables and goals, which share offsets, get none."""
    if form.is_padded:
        return []
    row = numpy.zeros((1, form.observations.width))
    form.observations.writer(row)(0, observation)
    found: list[list[float]] = []
    at = first = 0
    for path, part in form.observations.parts:
        is_sequence = isinstance(part, SequencePart)
        if not is_sequence and len(part.space.shape) < 2 and not set(path) & set(KEYS):
            values = row[0, at : at + part.size]
            is_rounded = (numpy.abs(values) >= LARGE) & (values.astype(numpy.float32) != values)
            found += [[first + int(i), float(values[i])] for i in numpy.flatnonzero(is_rounded)]
        at, first = at + part.size, first + (part.width - 1 if is_sequence else part.size)
    return found[:OFFSETS_MAX]
