"""Action masks as environments give them, read into one flag for each choice. Needs NumPy alone.

A mask has the form that Gymnasium's `sample(mask=)` takes for its space. Any part may also be None or left out, which allows everything in it, or be
one array of all its flags. Where a choice allows nothing its first value is taken, as Gymnasium does. envs/javascript/adapting/masks.ts does the same, and
test/vectors/masks.json checks both.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal

import numpy
from numpy.typing import NDArray

from .refusal import Trouble

# In the mask of a bit: it may be either.
EITHER = 2

# "row": the choices of a policy, of which nobody knows how the environment nests them.
Kind = Literal["choice", "bits", "list", "dict", "row"]
Flags = NDArray[numpy.uint8]
Path = tuple[Any, ...]


class BadMask(Trouble):
    """`mask`: what was given, as a noun: "an action mask of 3 flags for 2 choices"."""

    def __init__(self, what: str, path: Path) -> None:
        place = f" of {'.'.join(map(str, path))}" if path else ""
        self.mask = f"an action mask {what}{place}"
        super().__init__(f"returned {self.mask}")


class MaskLayout:
    """Where the flags of an action space lie. `counts`: how many values each choice has, of a space without `parts`."""

    def __init__(self, kind: Kind, counts: Sequence[int] = (), parts: Mapping[Any, MaskLayout] | None = None) -> None:
        self.kind = kind
        self.parts: Mapping[Any, MaskLayout] = parts or {}
        self.counts: list[int] = [*counts, *(count for part in self.parts.values() for count in part.counts)]
        self.size = sum(self.counts)
        self._firsts = numpy.cumsum([0, *self.counts[:-1]])

    def allowed(self, mask: Any, over: bool = False) -> Flags:
        """Flags [size] with one value at least for each choice: the first, or where the episode is `over`, all. Raises BadMask."""
        flags = numpy.ones(self.size, numpy.uint8)
        if mask is None or self.size == 0:
            return flags
        self._read(mask, flags, ())
        empty = numpy.maximum.reduceat(flags, self._firsts) == 0
        flags[numpy.repeat(empty, self.counts) if over else self._firsts[empty]] = 1
        return flags

    def _read(self, mask: Any, flags: Flags, path: Path) -> None:
        if mask is None or self.size == 0:
            return
        if isinstance(mask, Mapping) and self.kind == "dict":
            self._require_keys(mask, path)
            self._read_parts([mask.get(key) for key in self.parts], flags, path)
        elif self.kind == "list" and self._is_nested(mask):
            self._read_parts(mask, flags, path)
        else:
            self._read_values(mask, flags, path)

    def _read_values(self, mask: Any, flags: Flags, path: Path) -> None:
        values = self._flattened(mask, path)
        if len(values) == self.size:
            flags[:] = values != 0
        elif self.kind == "row" and self._is_nested(mask):
            self._read_parts(mask, flags, path)
        elif self.kind in ("bits", "row") and len(values) == len(self.counts) and set(self.counts) == {2}:
            if values.dtype.kind == "b" or not numpy.isin(values, (0, 1, EITHER)).all():
                raise BadMask("with other values than 0 and 1 (fixed) and 2 (free) for the bits", path)
            flags[0::2], flags[1::2] = values != 1, values != 0
        else:
            raise BadMask(f"of {len(values)} flags for {self.size} actions", path)

    def _read_parts(self, masks: Sequence[Any], flags: Flags, path: Path) -> None:
        at = 0
        for (key, part), mask in zip(self.parts.items(), masks):
            part._read(mask, flags[at : at + part.size], (*path, key))
            at += part.size

    def _is_nested(self, mask: Any) -> bool:
        """Whether it has one mask for each part."""
        if isinstance(mask, numpy.ndarray) and mask.dtype != object:
            return mask.ndim > 1 and len(mask) == len(self.parts)
        return _is_list(mask) and len(mask) == len(self.parts) and not all(numpy.isscalar(part) for part in mask)

    def _require_keys(self, mask: Mapping[Any, Any], path: Path) -> None:
        """A misspelt key would leave its part unmasked."""
        unknown = [key for key in mask if key not in self.parts]
        if unknown and any(part.size > 0 and key not in mask for key, part in self.parts.items()):
            raise BadMask(f"with the unknown key {unknown[0]!r} for the keys {list(self.parts)}", path)

    def _flattened(self, mask: Any, path: Path) -> NDArray[Any]:
        """What nested lists hold, without None."""
        if isinstance(mask, Mapping):
            # The names of the masks of a MultiDiscrete or Tuple are only labels. Those of a Dict count, and a row does not know them.
            if self.kind in ("dict", "row"):
                raise BadMask("with keys where a list is needed for the choices", path)
            mask = list(mask.values())
        if _is_list(mask) and not all(numpy.isscalar(part) for part in mask):
            parts = [self._flattened(part, path) for part in mask if part is not None]
            return numpy.concatenate(parts) if parts else numpy.empty(0)
        values = numpy.asarray(list(mask) if _is_list(mask) else mask).reshape(-1)
        if values.dtype.kind not in "buif":
            raise BadMask("that is not made of numbers for the choices", path)
        return values


def _is_list(mask: Any) -> bool:
    """Whether its elements may be anything, unlike those of an array of numbers."""
    return isinstance(mask, (list, tuple)) or (isinstance(mask, numpy.ndarray) and mask.dtype == object and mask.ndim > 0)


def choices_layout(counts: Any, kind: Kind = "list") -> MaskLayout:
    """Of one choice with `counts` values, or of an array of them with any number of dimensions."""
    if numpy.ndim(counts) == 0:
        return MaskLayout("choice", [int(counts)])
    return MaskLayout(kind, parts={i: choices_layout(inner) for i, inner in enumerate(counts)})
