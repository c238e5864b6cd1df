"""
The digests that stored runs may have of a training loop's `essential` settings. Releases up to 0.9.0 kept the spelling of whole numbers, so
that 10 and 10.0 gave different digests, and 0.1.0 digested NumPy's numbers as text.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable

#: Settings with more whole numbers than this had them all written as integers. For fewer, all 2 ** n spellings are tried.
MOST_SPELLED_NUMBERS = 10

Plain = Callable[[object, Callable[[float], float]], object]


def stored_digests(essential: object, plain: Plain, digest: Callable[[object], str]) -> list[str]:
    """`plain` and `digest` are the two steps of essential.py."""
    numbers: list[float] = []

    def as_given(number: float) -> float:
        numbers.append(number)
        return number

    def spelled(spelling: tuple[float, ...]) -> str:
        left = iter(spelling)
        return digest(plain(essential, lambda _: next(left)))

    found = {digest(plain(essential, as_given)), digest(essential)}
    if len(numbers) <= MOST_SPELLED_NUMBERS:
        found.update(map(spelled, itertools.product(*((int(number), float(number)) for number in numbers))))
    return sorted(found)
