"""Adds up the numbers in the infos of a vector environment over each row's episode, as ../infos.py does for a single environment."""

from __future__ import annotations

import itertools
from collections.abc import Mapping
from typing import Any

import numpy

from ..infos import NAMES_MAX, UNSUMMED, Sums, added, with_sums
from .batched import Array
from .drivers import Driver


class InfoSums:
    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        #: For a list of infos: each row's sums.
        self._rows: list[Sums] = [None] * driver.size
        #: For a dictionary of arrays: each name's sums [rows], with NaN where a step lacked the name.
        self._columns: dict[str, Array] = {}
        #: The rows whose episode has had no step yet. None if there is no such row.
        self._fresh: Array | None = numpy.ones(driver.size, bool)

    def add(self, infos: Any) -> None:
        """The infos of one step of all rows, in the library's form."""
        if isinstance(infos, Mapping):
            self._add_columns(infos)
        else:
            self._rows = [added(sums, info) for sums, info in zip(self._rows, infos, strict=True)]
        self._fresh = None

    def _add_columns(self, infos: Mapping[Any, Any]) -> None:
        columns, size = self._columns, self._driver.size
        if self._fresh is not None:
            names = (name for name in infos if name not in columns and _is_summed(name, infos, size))
            for name in list(itertools.islice(names, NAMES_MAX - len(columns))):
                columns[name] = numpy.where(self._fresh, 0.0, numpy.nan)
        for name, sums in columns.items():
            try:
                sums += numpy.asarray(infos[name], float).reshape(-1)
                if (given := infos.get(f"_{name}")) is not None:
                    sums[numpy.logical_not(given)] = numpy.nan
            except (KeyError, IndexError, TypeError, ValueError):
                sums[:] = numpy.nan

    def begin(self, rows: Array) -> None:
        """`rows` flags all rows whose episode has had no step yet."""
        self._fresh = rows
        for sums in self._columns.values():
            sums[rows] = 0
        for row in rows.nonzero()[0].tolist():
            self._rows[row] = None

    def metrics(self, row: int, info: Any, is_added: bool) -> dict[str, float]:
        """The numbers in the last `info` of a row's episode, and their sums. `is_added`: `add` has had that step."""
        sums = self._rows[row]
        if sums is None and (self._fresh is None or not self._fresh[row]):
            sums = {name: float(column[row]) for name, column in self._columns.items()}
        return with_sums(info, sums if is_added else added(sums, info))


def _is_summed(name: Any, infos: Mapping[Any, Any], size: int) -> bool:
    if not isinstance(name, str) or name in UNSUMMED or (name.startswith("_") and name[1:] in infos):
        return False
    try:
        return numpy.asarray(infos[name], float).size in (1, size)
    except (TypeError, ValueError):
        return False
