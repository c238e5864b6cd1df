"""The environment instances of this process: each is closed once, however the process ends, and each call of one has its own deadline.

SIGTERM raises `Leave` in whatever call is running, except in a constructor or in `close`, which may finish. The constructor of a check has only
CHECK_CLOSE_S for that. Needs neither Gymnasium nor NumPy.
"""

from __future__ import annotations

import gc
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from ..refusal import reason_of
from .interrupts import set_alarm

# Seconds between two signs of life at least: far below any deadline, and rare enough to cost nothing.
ALIVE_EVERY_S = 0.05

# CHECK_CLOSE_MS in envs/host/life/limits.ts.
CHECK_CLOSE_S = 0.7


class Leave(BaseException):
    """This process is to end. No Exception, so that nothing takes it for a fault of the environment."""


class Instances:
    def __init__(self) -> None:
        # Tells the other side that another call begins, which renews its deadline.
        self.alive: Callable[[], None] = lambda: None
        # Called with the number of the instance whose call begins.
        self.on_turn: Callable[[int], None] | None = None
        # The number of the instance whose turn it is.
        self.at = 0
        # Whether the instances only serve a check, such as the rehearsal.
        self.is_check = False
        self._is_making = False
        self._open: dict[int, Any] = {}
        self._alive_at = 0.0
        self._shielded = False
        self._leaving = False
        self._threads = 0

    def leave(self, *_: object) -> None:
        """The handler of SIGTERM."""
        first, self._leaving = not self._leaving, True
        if first and not self._shielded:
            raise Leave
        if first and self.is_check and self._is_making:
            set_alarm(CHECK_CLOSE_S, self._abandon)

    def _abandon(self, *_: object) -> None:
        if self._is_making:
            raise Leave

    def begin(self) -> None:
        """Call this before a set of instances is created."""
        self.at, self.on_turn, self._threads = 0, None, threading.active_count()

    def release(self, seconds: float) -> bool:
        """Closes all instances, and returns whether this process can take new ones. A thread or process that they left behind may hold a port."""
        was_leaving = self._leaving
        self.close_all(seconds)
        self._leaving = was_leaving
        gc.collect()
        return threading.active_count() <= self._threads and not _has_children()

    def turn(self, at: int) -> None:
        """A call of instance `at` begins."""
        self.at = at
        now = time.monotonic()
        if now - self._alive_at >= ALIVE_EVERY_S:
            self._alive_at = now
            self.alive()
        if self.on_turn is not None:
            self.on_turn(at)

    def make(self, create: Callable[[], Any]) -> Any:
        """What `create` returns, kept until it is closed."""
        self._shielded = self._is_making = True
        try:
            env = create()
            self._open[_identity(env)] = env
        finally:
            self._is_making = False
            self._resume()
        return env

    def close(self, env: Any) -> None:
        """Closes an instance, in whatever wrappers it is by now. Raises what its `close` raises."""
        self._shielded = True
        try:
            if self._open.pop(_identity(env), None) is not None:
                env.close()
        finally:
            self._resume()

    def close_all(self, seconds: float) -> None:
        """Each has `seconds`. One that fails is reported on standard error and keeps no other from closing."""
        self._leaving = True

        def late(*_: object) -> None:
            raise TimeoutError(f"not finished after {seconds:g} s")

        while self._open:
            _, env = self._open.popitem()
            self.alive()
            try:
                set_alarm(seconds, late)
                getattr(env, "close", lambda: None)()
            except Leave:
                pass
            except (Exception, SystemExit) as error:  # noqa: BLE001
                print(f"close() of the environment {reason_of(error)}", file=sys.stderr)
            finally:
                set_alarm(0, late)

    def all(self) -> list[Any]:
        return list(self._open.values())

    def _resume(self) -> None:
        self._shielded = False
        if self._leaving:
            raise Leave


def _has_children() -> bool:
    """Windows cannot tell, which counts as yes."""
    if sys.platform == "win32":
        return True
    try:
        os.waitpid(-1, os.WNOHANG)
    except ChildProcessError:
        return False
    return True


def _identity(env: Any) -> int:
    return id(getattr(env, "unwrapped", env))


instances = Instances()
