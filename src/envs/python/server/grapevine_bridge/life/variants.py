"""How an environment keeps its variant through a trial (envs/wrappers/trials/trials.ts): the variant is whatever its `reset` draws.

A reset that has no seed and follows a step begins the same variant again; any other draws a new one. Before `reset`, every generator in reach gets the
trial's seed, and after it one that differs from episode to episode, so that the noise of the steps does not repeat.
"""

from __future__ import annotations

import random
import zlib
from collections.abc import Iterator
from typing import Any

import gymnasium
import numpy

from .chance import seed_generator, seed_globals

GENERATORS = (numpy.random.Generator, numpy.random.RandomState, random.Random)

# Simulators such as SUMO take a seed as a signed 32-bit integer.
SEED_BITS = 31


class KeptVariant(gymnasium.Wrapper):  # type: ignore[misc,type-arg,unused-ignore]
    def __init__(self, env: Any) -> None:
        super().__init__(env)
        self._seeds = random.Random(0)
        self._variant = 0
        self._has_stepped = False
        # Each generator as the dictionary that holds it, its name there, and a number that sets its stream apart.
        self._places: list[tuple[dict[str, Any], str, int]] = []

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> Any:
        is_new = seed is not None or not self._has_stepped
        self._has_stepped = False
        if seed is not None:
            self._seeds.seed(seed)
        if is_new:
            self._variant = self._seeds.getrandbits(SEED_BITS)
            self._places = list(places_in(self.env))
        self._seed(self._variant)
        answer = self.env.reset(seed=self._variant, options=options)
        if is_new:
            # The first reset may have made some.
            self._places = list(places_in(self.env))
        self._seed(self._seeds.getrandbits(SEED_BITS))
        return answer

    def step(self, action: Any) -> Any:
        self._has_stepped = True
        return self.env.step(action)

    def _seed(self, seed: int) -> None:
        seed_globals(seed)
        for holder, name, apart in self._places:
            generator = holder.get(name)
            if isinstance(generator, GENERATORS):
                seed_generator(generator, seed ^ apart)


def places_in(env: Any) -> Iterator[tuple[dict[str, Any], str, int]]:
    """Generators among the attributes of the environment and of the objects that it holds, those of its wrappers, and the globals of its module."""
    inner = env.unwrapped
    holders = {"": vars(inner), "module": getattr(inner.reset, "__globals__", {})}
    holders.update({f".{name}": vars(value) for name, value in vars(inner).items() if isinstance(getattr(value, "__dict__", None), dict)})
    layer = env
    while layer is not inner and hasattr(layer, "env"):
        holders[str(len(holders))] = vars(layer)
        layer = layer.env
    for path, holder in holders.items():
        for name, value in holder.items():
            if isinstance(value, GENERATORS):
                yield holder, name, zlib.crc32(f"{path}/{name}".encode())
