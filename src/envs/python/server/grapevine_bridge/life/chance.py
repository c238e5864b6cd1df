"""
The random generators that `reset(seed=...)` does not reach: those of `random`, `numpy.random` and PyTorch, and those that came in a pickle, where all
copies would otherwise draw the same numbers.
"""

from __future__ import annotations

import importlib.util
import random
import sys
from collections.abc import Mapping
from typing import Any

from .instances import instances

#: Generators of a pickle by their number in it: those of each instance, and under None those that all instances share.
copied: dict[int | None, Mapping[int, Any]] = {}


def global_generators() -> dict[str, Any]:
    """By the module that has each."""
    import numpy

    of_torch = getattr(sys.modules.get("torch"), "default_generator", None)
    return {"random": vars(random)["_inst"], "numpy": numpy.random.mtrand._rand, **({} if of_torch is None else {"torch": of_torch})}


def generator_classes() -> tuple[type, ...]:
    import numpy

    return random.Random, numpy.random.Generator, numpy.random.RandomState, getattr(sys.modules.get("torch"), "Generator", random.Random)


def seed_generator(generator: Any, seed: int) -> None:
    if hasattr(generator, "bit_generator"):
        generator.bit_generator.state = type(generator.bit_generator)(seed).state
    elif hasattr(generator, "manual_seed"):
        generator.manual_seed(seed)
    else:
        generator.seed(seed if isinstance(generator, random.Random) else seed % 2**32)


def seed_globals(seed: int) -> None:
    """Also the copied generators that the instance whose turn it is draws from."""
    for generator in global_generators().values():
        seed_generator(generator, seed)
    _latest.seed = seed
    if "torch" not in sys.modules and _latest not in sys.meta_path:
        sys.meta_path.insert(0, _latest)
    seed_copied()


def seed_before_reset(env: Any, seed: int) -> None:
    """Seeds a Gymnasium generator that does not exist yet. A `reset` that draws before it calls `super().reset` would otherwise never repeat."""
    import numpy

    inner = getattr(env, "unwrapped", env)
    if getattr(inner, "_np_random", False) is None:
        inner._np_random = numpy.random.default_rng([seed, 1])


def seed_copied() -> None:
    """Each gets its own stream of the latest seed."""
    for owner in (None, instances.at):
        for number, generator in copied.get(owner, {}).items():
            seed_generator(generator, random.Random(f"{_latest.seed}/{number}").getrandbits(63))


class _LatestSeed:
    """An import hook that seeds PyTorch as soon as it is loaded. Importing it beforehand would cost every environment seconds."""

    seed = 0
    _is_finding = False

    def find_spec(self, name: str, path: object = None, target: object = None) -> Any:
        if name != "torch" or self._is_finding:
            return None
        self._is_finding = True
        try:
            spec: Any = importlib.util.find_spec(name)
        finally:
            self._is_finding = False
        if spec is None or spec.loader is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_seed(module: Any) -> None:
            execute(module)
            if module.__name__ == name and hasattr(module, "default_generator"):
                seed_generator(module.default_generator, self.seed)

        spec.loader.exec_module = execute_and_seed
        return spec


_latest = _LatestSeed()
