"""The global random generators, which many environments use instead of `self.np_random`: `random`, `numpy.random`, and PyTorch's where it is loaded."""

from __future__ import annotations

import random
import sys
from typing import Any


def seed_globals(seed: int) -> None:
    import numpy

    random.seed(seed)
    numpy.random.seed(seed % 2**32)
    torch = sys.modules.get("torch")
    if torch is not None:
        torch.default_generator.manual_seed(seed)


class SeparateGlobals:
    """Gives each instance its own state of the global generators, so that it draws the same whichever instances share its process.

    It costs some 30 microseconds a step. `seeds`: of each instance's first draws; None: they follow those of the import.
    """

    def __init__(self, seeds: list[int | None]) -> None:
        self._seeds = seeds
        self._states: dict[int, tuple[Any, Any, Any]] = {}
        self._current: int | None = None

    def __call__(self, at: int) -> None:
        import numpy

        if at == self._current:
            return
        torch = sys.modules.get("torch")
        if self._current is not None:
            self._states[self._current] = (random.getstate(), numpy.random.get_state(), torch and torch.get_rng_state())
        self._current = at
        if at in self._states:
            of_random, of_numpy, of_torch = self._states[at]
            random.setstate(of_random)
            numpy.random.set_state(of_numpy)
            if torch is not None and of_torch is not None:
                torch.set_rng_state(of_torch)
        elif (seed := self._seeds[at]) is not None:
            seed_globals(seed)
