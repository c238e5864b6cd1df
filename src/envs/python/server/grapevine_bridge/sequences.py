"""A Gymnasium Sequence as a table of a fixed size, as envs/javascript/adapting/sequences.ts writes it.

Each row that is there is its values followed by a 1. Those rows come first, and the rest is zeros. No row is ever dropped: more rows than the
table holds raise TooManyRows. Rows that do not fit their space raise Trouble.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from .refusal import Refusal, Trouble

Array = NDArray[Any]
Path = tuple[Any, ...]

# As MAX_ROWS_OPTION in envs/contract/options/max-rows.ts: an argument that is Grapevine's own.
MAX_ROWS = "sequenceMaxRows"
# As UNSET_ROWS and UNSET_ROWS_NUMBERS in envs/contract/limits.ts, which say why.
UNSET_ROWS = 4096
UNSET_ROWS_NUMBERS = 1_048_576


class TooManyRows(Refusal):
    """Ends the run, where a Trouble would cost only the episode."""


def unset_rows(width: int) -> int:
    """The capacity where none is given. `width`: of one row of each Sequence together, with the flags."""
    return max(1, min(UNSET_ROWS, UNSET_ROWS_NUMBERS // width))


def _dotted(path: Path) -> str:
    return ".".join(map(str, path))


class SequencePart:
    """`leaves`: the path and the part of each leaf of a row. `max_rows` must be set before anything is described or written."""

    is_byte = False

    def __init__(self, space: Any, path: Path, leaves: Sequence[tuple[Path, Any]]) -> None:
        self.space = space
        self.name = _dotted(path) or "observation"
        self.leaves = leaves
        #: Of a row, with its flag.
        self.width: int = sum(part.size for _, part in leaves) + 1
        self.max_rows = 1

    @property
    def size(self) -> int:
        return self.max_rows * self.width

    def described(self) -> dict[str, Any]:
        """The bounds are those of one row."""
        each = [(part.described(), part.size) for _, part in self.leaves]
        bounds = {
            side: [*(bound for said, size in each for bound in (said[side] if isinstance(said[side], list) else [said[side]] * size)), flag]
            for side, flag in (("low", 0), ("high", 1))
        }
        columns = [_dotted(path) + (f"[{i}]" if part.size > 1 else "") for path, part in self.leaves if path for i in range(part.size)]
        named = {"columns": columns} if columns else {}
        return {"kind": "vector", "shape": [self.size], "axes": [self.max_rows, self.width], "isSequence": True, **named, **bounds}

    def writer(self, array: Array) -> Callable[[int, Any], None]:
        """`array`: [observations, size]."""
        tables = array.reshape((len(array), self.max_rows, self.width))

        def write(at: int, value: Any) -> None:
            leaves = self.leaves_of(value)
            count = len(leaves[0])
            if count > self.max_rows:
                raise TooManyRows("rows", part=self.name, rows=count, limit=self.max_rows)
            tables[at, count:] = 0
            self._fill(tables[at, :count], leaves)

        return write

    def table_of(self, value: Any) -> Array:
        """[rows, width], without padding. It is float64 if float32 would round a value."""
        leaves = self.leaves_of(value)
        table = numpy.empty((len(leaves[0]), self.width))
        self._fill(table, leaves)
        with numpy.errstate(over="ignore"):
            rounded = table.astype(numpy.float32)
        return rounded if numpy.array_equal(rounded, table) else table

    def _fill(self, table: Array, leaves: Sequence[Array]) -> None:
        if len(table) == 0:
            return
        table[:, -1], column = 1, 0
        for (path, part), values in zip(self.leaves, leaves):
            for row in part.write_all(values, table[:, column : column + part.size]):
                raise Trouble(f"returned {values[row]} as {self._place(path, row)}, which is not in {part.space}")
            column += part.size

    def leaves_of(self, value: Any) -> list[Array]:
        """One array [rows, *shape] for each leaf of a row."""
        try:
            is_empty = value.size == 0 if isinstance(value, numpy.ndarray) and value.ndim > 0 else len(value) == 0
        except TypeError:
            raise Trouble(f'returned {type(value).__name__} as "{self.name}", where its space says a sequence of rows') from None
        leaves = [self._stacked(path, part, () if is_empty else self._cells(value, path)) for path, part in self.leaves]
        for (path, _), values in zip(self.leaves, leaves):
            if len(values) != len(leaves[0]):
                first = _dotted(self.leaves[0][0])
                raise Trouble(f'returned "{self.name}" with {len(leaves[0])} rows of "{first}" and {len(values)} rows of "{_dotted(path)}"')
        return leaves

    def _cells(self, value: Any, path: Path) -> Any:
        """What each row has at `path`. Only for rows that are Tuples does the space have to say whether they are stacked."""
        if not path:
            return value
        if self.space.stack if isinstance(self.space.feature_space, spaces.Tuple) else isinstance(value, Mapping):
            return self._at(value, path, None)
        return [self._at(one, path, row) for row, one in enumerate(value)]

    def _at(self, value: Any, path: Path, row: int | None) -> Any:
        try:
            for key in path:
                value = value[key]
        except (KeyError, IndexError, TypeError):
            where = f'"{self.name}"' if row is None else self._place((), row)
            raise Trouble(f'returned {where} without "{_dotted(path)}"') from None
        return value

    def _stacked(self, path: Path, part: Any, cells: Any) -> Array:
        shape = part.space.shape
        try:
            values = numpy.asarray(cells)
            if values.size == 0 and (isinstance(cells, numpy.ndarray) or len(values) == 0):
                return numpy.zeros((0, *shape))
            # A row of one number may come with or without an axis for it.
            fits = values.shape[1:] == shape or (part.space.shape in ((), (1,)) and values.size == len(values))
            if values.ndim > 0 and values.dtype.kind in "buif" and fits:
                return values.reshape((-1, *shape))
        except (TypeError, ValueError):
            pass
        raise self._misfit(path, shape, cells)

    def _misfit(self, path: Path, shape: tuple[int, ...], cells: Any) -> Trouble:
        for row, cell in enumerate(cells if numpy.iterable(cells) else ()):
            try:
                found = numpy.asarray(cell, numpy.float32).shape
            except (TypeError, ValueError):
                return Trouble(f"returned {self._place(path, row)} that is no array of numbers")
            if found != shape:
                return Trouble(f"returned {self._place(path, row)} with shape {list(found)} where its space says {list(shape)}")
        return Trouble(f'returned "{_dotted((self.name, *path))}" that is no sequence of rows of numbers')

    def _place(self, path: Path, row: int) -> str:
        leaf = f'"{_dotted(path)}" in ' if path else ""
        return f'{leaf}row {row} of "{self.name}"'
