"""A scheduler kills what is left of a task once its script has ended, so a script that a signal would end waits for the last checkpoint first."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator


@contextlib.contextmanager
def before_termination(finish: Callable[[], None]) -> Iterator[None]:
    """Calls `finish`, and then ends by the same signal. Signals that the script handles or ignores are left alone."""
    owner = os.getpid()

    def handle(number: int, _frame: object) -> None:
        signal.signal(number, signal.SIG_DFL)
        try:
            if os.getpid() == owner:
                finish()
        finally:
            signal.raise_signal(number)
            # The first process of a container outlives its own signal.
            os._exit(128 + number)

    taken: list[int] = []
    if sys.platform != "win32" and threading.current_thread() is threading.main_thread():
        taken = [number for number in (signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2) if signal.getsignal(number) == signal.SIG_DFL]
    for number in taken:
        signal.signal(number, handle)
    try:
        yield
    finally:
        for number in taken:
            if signal.getsignal(number) is handle:
                signal.signal(number, signal.SIG_DFL)
