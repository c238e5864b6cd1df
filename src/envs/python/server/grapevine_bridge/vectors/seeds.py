"""Gives each row of a user's vector environment an unrelated seed, as envs/contract/seeds.ts does for single environments."""

import random
from collections.abc import Sequence
from typing import Self

SEED_BITS = 31


class RowSeeds(int):
    """
    The seed of a vector's first row. The vectors of Gymnasium and Stable-Baselines3 pass one integer through all their wrappers, and then
    seed row i with `seed + i`. For this integer that sum is the row's own seed, and not a neighbour of the first.
    """

    _given: Sequence[int | None] = ()

    def __new__(cls, first: int, given: Sequence[int | None] = ()) -> Self:
        seeds = super().__new__(cls, first)
        if given and given[0] == first:
            seeds._given = given
        return seeds

    def __add__(self, row: int) -> int:
        given = self._given[row] if 0 <= row < len(self._given) else None
        if given is not None:
            return given
        return int(self) if row == 0 else random.Random(f"{int(self)} {row}").getrandbits(SEED_BITS)
