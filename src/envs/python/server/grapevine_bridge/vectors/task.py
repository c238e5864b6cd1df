"""A task whose environments come as a vector: from a file with `vector = True` and a function `make(n)`, or with one class of vectors."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ..base_task import Task
from ..signatures import signature
from .drivers import WITHOUT_SUPERSUIT, Driver, driver_of, refusal

# The environments of a vector that is only described and timed. More would cost seconds where each has its own process.
TRIAL_SIZE = 4


class VectorTask(Task):
    """Its `make` returns a Driver of `size` environments. `vector_size`: the only number that `create` can make, if there is one."""

    is_vector = True

    def __init__(self, create: Callable[..., Any], vector_size: int | None = None, size: int = TRIAL_SIZE) -> None:
        super().__init__(self._driver)
        self.create, self.vector_size, self.size = create, vector_size, vector_size or size

    def of_size(self, size: int) -> VectorTask:
        return VectorTask(self.create, self.vector_size, size)

    def _driver(self, arguments: Mapping[str, Any], _limit: None) -> Driver:
        if not takes_count(self.create):
            raise refusal("its function takes no argument", "let it take the number of environments first")
        driver = driver_of(self.create(self.size, **arguments), self.size)
        if driver.agents > 1 and self.vector_size is None:
            driver.close()
            raise refusal("SuperSuit's vector cannot have every number of rows", f"give the vector instead of a function, or {WITHOUT_SUPERSUIT}")
        return driver


def takes_count(create: Callable[..., Any]) -> bool:
    try:
        signature(create).bind_partial(TRIAL_SIZE)
    except TypeError:
        return False
    except ValueError:
        # A native function may have no signature.
        pass
    return True
