"""Chooses the attributes that the copy of an AsyncVectorEnv gets from the original's processes, so that `set_attr` and `call` hold in it."""

from __future__ import annotations

import pickle
from collections.abc import Iterator
from typing import Any

import gymnasium

from .._spaces import bridge
from .changes import Changes
from .pickler import NOT_CARRIED
from .sameness import BOOKKEEPING, CLOCK
from .values import is_data, is_generator, is_own, package_of

# Packages whose models an environment may be given, such as an opponent.
MODELS = ("torch", "sklearn")


def carried_attributes(vector: Any) -> list[list[dict[str, Any]]]:
    """By row, then by layer. Raises TypeError where they cannot be read."""
    rows = bridge("vectors.row_attributes").read_rows(vector)
    if not all(rows):
        raise TypeError("the values of set_attr cannot be read from its custom worker")
    known = {(kind.__module__, kind.__qualname__): kind for kind in _subclasses(gymnasium.Env)}
    changes = Changes({known[name] for row in rows for name, _ in row if name in known})
    # Rows often hold the same table, which then travels once.
    values = {data: _loaded(data) for data in {data for row in rows for _, pickles in row for data in pickles.values()}}

    def carried(kind: type, pickles: dict[str, bytes]) -> Iterator[tuple[str, Any]]:
        is_library_wrapper = issubclass(kind, gymnasium.Wrapper) and not is_own(kind.__module__)
        for name, data in pickles.items():
            value = values[data]
            # Flags and lists of a library's episode describe native objects that the copy does not have yet.
            is_state = is_library_wrapper or (not is_own(kind.__module__) and (value is None or isinstance(value, (bool, list))))
            is_clock = is_library_wrapper and isinstance(value, float) and CLOCK.search(name)
            if (is_state and changes.has_in(kind, name)) or is_clock or name in BOOKKEEPING or NOT_CARRIED.fullmatch(name):
                continue
            if not is_generator(value) and (is_data(value) or package_of(value) in MODELS):
                yield name, value

    return [[dict(carried(known.get(name, object), pickles)) for name, pickles in row] for row in rows]


def _subclasses(kind: type[object]) -> Iterator[type]:
    for one in kind.__subclasses__():
        yield one
        yield from _subclasses(one)


def _loaded(data: bytes) -> Any:
    try:
        return pickle.loads(data)
    except Exception:  # noqa: BLE001
        # A native object, which is no data and which the copy's constructor creates again.
        return object()
