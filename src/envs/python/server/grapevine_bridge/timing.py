"""What steps and resets of the instance that is described cost: wall time, CPU time, and memory, with those of the processes that it starts.

Actions are random among those that the masks allow. Timing ends at the first exception, which training reports, and a call that takes too long is
interrupted. Time spent waiting for a core is left out where the kernel tells it, so that a busy machine does not look like a waiting environment.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from .agents.random_play import random_actions
from .life.interrupts import set_alarm
from .usage import children_s, queued_s, resident_bytes

# Steps that are timed, and seconds after which no further one begins: enough for a mean, and little beside the start of Python.
STEPS_MAX = 200
STEPS_S = 0.1
# Seconds of a first reset above which it is not repeated.
RESET_S = 0.25
# Seconds after which timing is interrupted.
PATIENCE_S = 3.0


class _Late(BaseException):
    """No Exception, so that the environment does not catch it."""


class Stopwatch:
    """Times the calls of the world that it is attached to, as [wall, CPU] in milliseconds."""

    def __init__(self) -> None:
        self._steps: list[list[float]] = []
        self._resets: list[list[float]] = []
        self._episodes = 0
        self._children = [0.0, 0.0]
        self._world: Any = None
        # Observations, infos, and whether the episode is over, as of the last call.
        self._seen: tuple[Any, Any, bool] = ([], [], True)

    def attach(self, world: Any) -> None:
        self._world = world
        world.reset = self._timed(world.reset, self._resets)
        world.play = self._timed(world.play, self._steps)

    def measure(self, form: Any) -> dict[str, Any]:
        """Plays on from where the description left the world."""

        def late(*_: object) -> None:
            raise _Late

        try:
            try:
                set_alarm(PATIENCE_S, late)
                self._play(form)
            finally:
                set_alarm(0, late)
        except (Exception, SystemExit, _Late):  # noqa: BLE001, S110
            pass
        return {"steps": self._steps, "resets": self._resets, "episodes": self._episodes, "children": self._children, "workerBytes": resident_bytes()}

    def _repeat(self, step: Callable[[], bool]) -> None:
        """Calls `step`, until it returns False or enough are timed. Child processes count from the second step, because the first may start them."""
        end = time.monotonic() + STEPS_S
        if not self._steps:
            step()
        first, before, began = len(self._steps), children_s(), time.monotonic()
        while step() and len(self._steps) < STEPS_MAX and time.monotonic() < end:
            pass
        passed, steps = time.monotonic() - began, max(1, len(self._steps) - first)
        self._children = [1000 * min(passed, max(0, now - then)) / steps for now, then in zip(children_s(), before)]

    def _play(self, form: Any) -> None:
        world, random = self._world, Random(0)
        resets_quickly = self._resets[0][0] <= 1000 * RESET_S

        def step() -> bool:
            if self._seen[2]:
                if not resets_quickly:
                    return False
                world.reset(None, None)
            world.play(random_actions(world, form, *self._seen[:2], random))
            return True

        self._repeat(step)
        # The first one often loads what later ones find.
        if resets_quickly and len(self._resets) == 1:
            world.reset(None, None)

    def _timed(self, call: Callable[..., Any], times: list[list[float]]) -> Callable[..., Any]:
        def timed(*arguments: Any) -> Any:
            with self._timing(times):
                answer = call(*arguments)
            self._seen = (answer[0], answer[1], len(answer) > 2 and bool(answer[2]))
            self._episodes += self._seen[2]
            return answer

        return timed

    @contextlib.contextmanager
    def _timing(self, times: list[list[float]]) -> Iterator[None]:
        queued, cpu, wall = queued_s(), time.process_time(), time.perf_counter()
        try:
            yield
        finally:
            wall, cpu = time.perf_counter() - wall, time.process_time() - cpu
            wall = max(min(wall, cpu), wall - (queued_s() - queued))
            times.append([1000 * wall, 1000 * cpu])
