"""Gives each instance its own state of the shared generators, so that it draws the same whichever instances share its process.

Reading the state of a Mersenne Twister takes longer than a fast environment's step, and most environments never draw from the global ones. So a
state is kept with the word that it gives next. If the generator still gives that word after the instance's turn, nothing was drawn.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from .chance import copied, global_generators, seed_globals


class KeptRandom:
    """A state of the module `random`. `drawn` words have been taken from the generator since it had that state."""

    def __init__(self, generator: random.Random, drawn: int = 0) -> None:
        version, words, self._gauss = generator.getstate()
        self._generator = generator
        self.restore = partial(generator.setstate, (version, (*words[:-1], words[-1] - drawn), self._gauss))
        self.restore()
        self._word = generator.getrandbits(32)

    def renewed(self) -> KeptRandom:
        """The state after a turn. The generator must be restored before its next use."""
        generator = self._generator
        return self if generator.getrandbits(32) == self._word and generator.gauss_next == self._gauss else KeptRandom(generator, 1)  # type: ignore[attr-defined]


class KeptNumpy:
    """The same for `numpy.random`."""

    def __init__(self, generator: Any, drawn: int = 0) -> None:
        state = generator.get_state(legacy=False)
        self._generator, self._word = generator, None
        self.restore = partial(generator.set_state, state)
        if state["bit_generator"] == "MT19937":
            # NumPy reads a list ten times sooner than an array.
            state["state"] = {"key": state["state"]["key"].tolist(), "pos": state["state"]["pos"] - drawn}
            self.restore()
            # Taking a normal number that was left over from a pair draws no word.
            self._word = None if state["has_gauss"] else generator._bit_generator.random_raw()

    def renewed(self) -> KeptNumpy:
        if self._word is None:
            return KeptNumpy(self._generator)
        return self if self._generator._bit_generator.random_raw() == self._word else KeptNumpy(self._generator, 1)


class SeparateGlobals:
    """`seeds`: of each instance's first draws."""

    def __init__(self, seeds: list[int]) -> None:
        self._seeds = seeds
        self._states: dict[int, tuple[KeptRandom, KeptNumpy, list[Callable[[], None]]]] = {}
        self._current: int | None = None

    def __call__(self, at: int) -> None:
        if at == self._current:
            return
        if self._current is not None:
            self._keep(self._current)
        self._current = at
        if at not in self._states:
            seed_globals(self._seeds[at])
            return
        of_random, of_numpy, others = self._states[at]
        of_random.restore()
        of_numpy.restore()
        for restore in others:
            restore()

    def _keep(self, at: int) -> None:
        before = self._states.get(at)
        others = []
        if None in copied or "torch" in sys.modules:
            _, _, *of_torch = global_generators().values()
            others = [_restorer(one) for one in [*of_torch, *copied.get(None, {}).values()]]
        if before is None:
            generators = global_generators()
            self._states[at] = KeptRandom(generators["random"]), KeptNumpy(generators["numpy"]), others
        else:
            self._states[at] = before[0].renewed(), before[1].renewed(), others


def _restorer(generator: Any) -> Callable[[], None]:
    """A function that gives the generator its present state again."""
    if hasattr(generator, "bit_generator"):
        return partial(setattr, generator.bit_generator, "state", generator.bit_generator.state)
    if isinstance(generator, random.Random):
        return partial(generator.setstate, generator.getstate())
    return partial(generator.set_state, generator.get_state())
