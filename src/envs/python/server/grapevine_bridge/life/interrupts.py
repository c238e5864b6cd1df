"""Interrupts the main thread, on every system: after a time, or when another thread asks for it. The handler runs there, and may raise.

Windows has neither SIGALRM nor a SIGTERM that can be handled. There another thread raises SIGINT, the one signal that also ends a `time.sleep`.
"""

from __future__ import annotations

import signal
import sys
import threading
from collections.abc import Callable

_asked: list[Callable[[], None]] = []
_timer: threading.Timer | None = None


def on_sigint(*_: object) -> None:
    """The handler of SIGINT. A real Ctrl-C is ignored here, because the daemon gets it too and then stops this worker."""
    while _asked:
        _asked.pop(0)()


def interrupt(handler: Callable[[], None]) -> None:
    _asked.append(handler)
    signal.raise_signal(signal.SIGINT)


def set_alarm(seconds: float, handler: Callable[..., None]) -> None:
    """Replaces the alarm before it; 0 sets none."""
    global _timer
    if sys.platform != "win32" and hasattr(signal, "setitimer"):
        signal.signal(signal.SIGALRM, handler)
        signal.setitimer(signal.ITIMER_REAL, seconds)
        return

    def ring() -> None:
        if _timer is timer:
            handler()

    if _timer is not None:
        _timer.cancel()
    _timer = timer = threading.Timer(seconds, interrupt, [ring])
    timer.daemon = True
    if seconds > 0:
        timer.start()
