"""Offsets (envs/contract/options/offsets.ts) and the values of images, for an environment that may take no step before training, so that only its first observation is known."""

from __future__ import annotations

import base64
import zlib
from typing import Any

import numpy

from .goals import KEYS
from .sequences import SequencePart

# From this size on, neighbouring values of float32 are an eighth apart. Subtracting the first value of so large an input loses nothing.
LARGE = 2**20
# As OFFSETS_MAX in envs/rehearsal/coarse.ts.
OFFSETS_MAX = 1_024
# Half of TEXT_BYTES_MAX in envs/python/limits.ts, which the whole description must fit into.
TEXT_MAX = 2_097_152


def first_values(form: Any, observation: Any) -> str | None:
    """The flat observation as compressed float32 in base64. None if no part has several axes, or if it is too large to send."""
    if form.is_padded or all(len(part.space.shape or ()) < 2 for _, part in form.observations.parts):
        return None
    row = numpy.zeros((1, form.observations.width), numpy.float32)
    form.observations.writer(row)(0, observation)
    text = base64.b64encode(zlib.compress(row.tobytes(), 1)).decode()
    return text if len(text) <= TEXT_MAX else None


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
