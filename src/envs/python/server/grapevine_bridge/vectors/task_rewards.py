"""The task's own rewards in a vector environment (../task_rewards.py). Scaling wrappers may be around the vector, or inside each row."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Sequence
from types import FrameType
from typing import Any

import gymnasium
import numpy

from ..task_rewards import METER, Measured, Scaling, meter_of
from .batched import Array
from .drivers import Driver
from .layers import has_base

# Other processes tell only the names of their wrappers. Only those with such a name are searched for one that scales rewards.
SUSPECT_NAME = re.compile("reward|norm|scal|standardi", re.IGNORECASE)


class VectorMeter:
    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._inner = driver.layers[-1]
        self._scaling = self._of_wrappers()
        self._of_rows = _row_meters(driver)

    def __bool__(self) -> bool:
        return bool(self._scaling) or self._of_rows is not None

    def begin_step(self) -> None:
        # A seeded reset replaces an EnvPool.
        if self._inner is not self._driver.layers[-1]:
            self._inner, self._scaling = self._driver.layers[-1], self._of_wrappers()
        self._scaling.begin_step()

    def beneath(self, given: Array) -> Array:
        """The task's rewards [rows] of the step that returned `given`."""
        rewards = numpy.array(self._scaling.beneath(given), float)
        for row, measured in enumerate(self._of_rows() if self._of_rows else ()):
            if measured is None:
                continue
            own, scaled, is_normalised = measured
            if is_normalised:
                rewards[row] = _number(own)
            elif self._scaling.undoes_clips:
                rewards[row] = rewards[row] - _number(scaled) + _number(own)
        return rewards

    def _of_wrappers(self) -> Scaling:
        layers = self._driver.layers
        return Scaling(layers, "step_wait" if has_base(type(layers[0]), "VecEnv") else "step")


def _number(reward: Any) -> float:
    return float(numpy.asarray(reward).item())


def _row_meters(driver: Driver) -> Callable[[], Sequence[Measured | None]] | None:
    """A function that reads the meter of each row. None if no row has one."""
    if driver.has_processes:
        is_suspect = any(SUSPECT_NAME.search(text) for text in driver.call("__str__"))
        return (lambda: driver.call(METER)) if is_suspect and any(driver.call("has_wrapper_attr", _Installing())) else None
    meters = [meter_of(env) for env in driver.instances()]
    return (lambda: [meter() if meter else None for meter in meters]) if any(meters) else None


class _Installing:
    """A vector's process can only call methods of its environment. So this argument of such a call installs the meter as it is unpickled."""

    def __reduce__(self) -> tuple[Any, ...]:
        return _install, ()


def _install() -> str:
    """Returns the name of an attribute that the environment has only if it scales rewards."""
    # The loops of Gymnasium's and Stable-Baselines3's processes both call their environment `env`.
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and not isinstance(frame.f_locals.get("env"), gymnasium.Env):
        frame = frame.f_back
    env = None if frame is None else frame.f_locals["env"]
    if env is not None and meter_of(env) is None:
        # All rows are asked for their rewards, also if only some of them scale.
        setattr(env, METER, type(None))
        return f"{METER} is idle"
    return METER
