"""Episodes as the arrays of an .npz file for `--demonstrations`. Raises ValueErrors whose text follows a colon."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from .actions import mask_layout
from .mask_sources import MASK, has_mask
from .masks import BadMask
from .vectors.batched import taken

# As MAX_FILE_BYTES in learn/demonstrations/limits.ts.
BYTES_MAX = 512 * 2**20
TOO_LARGE = f"the episodes take more than the limit of {BYTES_MAX >> 20} MiB; use fewer"


class Arrays:
    """Named arrays to which rows are appended, up to BYTES_MAX in all."""

    def __init__(self) -> None:
        self._rows: dict[str, list[NDArray[Any]]] = defaultdict(list)
        self._bytes = 0
        self._tables: set[str] = set()

    def add(self, name: str, rows: Any) -> None:
        """Keeps a copy, since environments write into what they have returned."""
        self._rows[name].append(numpy.array(rows))
        self._bytes += self._rows[name][-1].nbytes
        if self._bytes > BYTES_MAX:
            raise ValueError(TOO_LARGE)

    def add_table(self, name: str, table: NDArray[Any]) -> None:
        """One step's rows of a Sequence, each with its flag. All steps are padded with zeros to the longest."""
        self._tables.add(name)
        self.add(name, [table])

    def joined(self) -> dict[str, Any]:
        return {name: _padded(rows) if name in self._tables else numpy.concatenate(rows) for name, rows in self._rows.items()}

    def save(self, path: str | os.PathLike[str]) -> None:
        numpy.savez(path, **self.joined())


def _padded(tables: list[NDArray[Any]]) -> NDArray[Any]:
    shape = (len(tables), max(1, *(table.shape[1] for table in tables)), tables[0].shape[2])
    dtype = numpy.result_type(*{table.dtype for table in tables})
    if numpy.prod(shape) * dtype.itemsize > BYTES_MAX:
        raise ValueError(TOO_LARGE)
    padded = numpy.zeros(shape, dtype)
    for step, (table,) in enumerate(tables):
        padded[step, : len(table)] = table
    return padded


def leaves(name: str, space: Any, value: Any) -> Iterator[tuple[str, Any, Any]]:
    """The name, space and value of each array in a value of `space`. Text and Sequences are left out."""
    if not isinstance(space, (spaces.Dict, spaces.Tuple)):
        if space.shape is not None:
            yield name, space, value
        return
    for key, part in space.items() if isinstance(space, spaces.Dict) else enumerate(space):
        try:
            inner = value[key]
        except (KeyError, IndexError, TypeError):
            raise ValueError(f'"{name}" lacks the part {key!r} of its space') from None
        yield from leaves(f"{name}/{key}", part, inner)


def of_minari(dataset: Any) -> Arrays:
    """Masks come from the observations, or from infos that were recorded."""
    seen, done = dataset.observation_space, dataset.action_space
    if dataset.total_steps * sum(numpy.asarray(value).nbytes for *_, value in leaves("", seen, seen.sample())) > BYTES_MAX:
        raise ValueError(TOO_LARGE)
    arrays, layout = Arrays(), mask_layout(done)
    for number, episode in enumerate(dataset.iterate_episodes()):
        for name, _, rows in (*leaves("observations", seen, episode.observations), *leaves("actions", done, episode.actions)):
            arrays.add(name, rows)
        steps = len(episode.rewards)
        is_last = numpy.arange(steps) == steps - 1
        terminated = is_last & numpy.asarray(episode.terminations, bool)
        for name, rows in {"rewards": episode.rewards, "terminations": terminated, "truncations": is_last & ~terminated}.items():
            arrays.add(name, rows)
        masks = (episode.observations if has_mask(seen, layout) else episode.infos or {}).get(MASK)
        for step in range(0 if masks is None else steps + 1):
            try:
                arrays.add("action_masks", [layout.allowed(taken(masks, step), step == steps)])
            except (BadMask, IndexError):
                raise ValueError(f"in episode {number}, step {step}, the action mask is missing or does not fit {done}") from None
    return arrays
