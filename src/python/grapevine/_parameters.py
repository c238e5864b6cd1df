"""Named arrays as one flat vector, and back: NumPy arrays, or PyTorch's tensors wherever they lie."""

from __future__ import annotations

import logging
import math
import operator
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

import numpy as np

from ._loop import arrays as _arrays

#: Buffers with values of this size are masks (-inf, or the lowest number of their type). Their squares would overflow float32.
LARGEST_BUFFER_VALUE = 1e18

#: Tensors that one message names.
LISTED_ITEMS = 4

_FLOATING = ("bfloat16", "float16", "float32", "float64")
#: What `torch.compile` puts into the names of a module.
_COMPILED = re.compile(r"(?<![^.])_orig_mod\.")
_VARIANCE = re.compile(r"(?<![^._])(?<!log_)(var|variance|std)$")

log = logging.getLogger("grapevine")


@dataclass(frozen=True)
class Entry:
    """`get` finds the array: a module may replace a buffer at any time."""

    get: Callable[[], Any]
    shape: tuple[int, ...]
    is_buffer: bool
    is_variance: bool


class Parameters:
    """The parameters that a swarm shares, changed in place."""

    def __init__(self, given: Any, *, beside: Mapping[str, Any] | None = None, all_buffers: bool = False) -> None:
        """`given`: a mapping from names to arrays or tensors, or a module, with the floating buffers of its `state_dict()`.

        beside: more arrays, which the module does not hold
        all_buffers: also the buffers that are not persistent
        """
        module = given if hasattr(given, "named_parameters") else None
        if module is not None:
            given = dict(module.named_parameters())
        if not isinstance(given, Mapping) or not given:
            raise TypeError("parameters must be a mapping from names to arrays or tensors, or a torch.nn.Module, and not be empty; to train in an environment, call grapevine.train")
        entries = dict([*_held(dict(given)), *_buffers(module, all_buffers), *_held(beside or {})])
        plain = {plain_name(name): entry for name, entry in entries.items()}
        self.entries = plain if len(plain) == len(entries) else entries
        self.size = sum(math.prod(entry.shape) for entry in self.entries.values())
        #: Names of buffers that the run does not have.
        self.unshared: set[str] = set()
        self._reported: set[str] = set()

    def described(self) -> list[dict[str, Any]]:
        """Names, shapes and types, as the daemon takes them. To the daemon bfloat16 is float32, of which it is the upper half."""
        return [
            {"name": name, "shape": list(entry.shape), "type": _arrays.type_of(entry.get()).replace("bfloat16", "float32")}
            for name, entry in self.entries.items()
        ]

    def copy_to(self, flat: np.ndarray) -> None:
        for _, each, part in self._parts(flat):
            part[...] = _arrays.values_of(each)

    def equal(self, flat: np.ndarray) -> bool:
        return all(np.array_equal(_arrays.values_of(each).astype(np.float32, copy=False), part) for _, each, part in self._parts(flat))

    def set(self, flat: np.ndarray) -> None:
        for _, each, part in self._parts(flat):
            _arrays.assign(each, part)

    def add(self, flat: np.ndarray) -> None:
        parts = list(self._parts(flat))
        tied = _arrays.overlapping([each for _, each, _ in parts])
        # Memory with several names moves once: all its sums are made before one is written.
        sums = []
        for i, (entry, each, part) in enumerate(parts):
            if i in tied or entry.is_variance:
                before = _arrays.values_of(each)
                after = np.asarray(before + part)
                # A variance may have fallen since the daemon saw it.
                sums.append((each, np.where((after < 0) & (before >= 0), before, after) if entry.is_variance else after))
            else:
                _arrays.add(each, part)
        for each, after in sums:
            _arrays.assign(each, after)

    def _parts(self, flat: np.ndarray) -> Iterator[tuple[Entry, Any, np.ndarray]]:
        end = 0
        for name, entry in self.entries.items():
            start, end = end, end + math.prod(entry.shape)
            if name in self.unshared:
                continue
            each = entry.get()
            if not entry.is_buffer or (_can_average(each) and tuple(each.shape) == entry.shape):
                yield entry, each, flat[start:end].reshape(entry.shape)
            elif name not in self._reported:
                self._reported.add(name)
                log.warning("Grapevine: the buffer %s has changed its shape or is not finite, and is not shared while it stays so.", name)


def plain_name(name: str) -> str:
    """As it is without `torch.compile`."""
    return _COMPILED.sub("", name) if isinstance(name, str) else name


def listed(items: Sequence[str]) -> str:
    more = len(items) - LISTED_ITEMS
    return ", ".join(items[:LISTED_ITEMS]) + (f" and {more} more" if more > 0 else "")


def _held(arrays: Mapping[str, Any]) -> Iterator[tuple[str, Entry]]:
    for name, each in arrays.items():
        if not isinstance(each, np.ndarray) and not hasattr(each, "detach"):
            raise TypeError(f"the parameter {name} must be a NumPy array or a tensor, which can be changed in place, not {type(each).__name__}")
        if isinstance(each, np.ndarray) and not each.flags.writeable:
            raise TypeError(f"the parameter {name} is read-only, and a swarm changes it in place; share a copy that your loop uses")
        # A state_dict() has the statistics and the batch counter of each BatchNorm.
        is_counter = str(name).endswith("num_batches_tracked") and _arrays.type_of(each) not in _FLOATING
        if 0 not in each.shape and not is_counter:
            yield name, Entry(partial(arrays.__getitem__, name), _shape(each), False, str(name).endswith("running_var"))


def _buffers(module: Any, all_buffers: bool) -> Iterator[tuple[str, Entry]]:
    buffers = dict(module.named_buffers()) if hasattr(module, "named_buffers") else {}
    if buffers and not all_buffers:
        persistent = {id(each) for each in module.state_dict(keep_vars=True).values()}
        buffers = {name: each for name, each in buffers.items() if id(each) in persistent}
    for name, each in buffers.items():
        if _can_average(each):
            yield name, Entry(partial(operator.attrgetter(name), module), _shape(each), True, _VARIANCE.search(name) is not None)


def _can_average(buffer: Any) -> bool:
    if buffer is None or _arrays.type_of(buffer) not in _FLOATING or str(buffer.layout) != "torch.strided" or 0 in buffer.shape:
        return False
    return float(buffer.detach().abs().max()) < LARGEST_BUFFER_VALUE


def _shape(array: Any) -> tuple[int, ...]:
    return tuple(int(length) for length in array.shape)
