"""What stands in on Windows for the warden and for SIGTERM (envs/host/life/warden.ts, and `endProcess` in envs/python/life/end.ts)."""

from __future__ import annotations

import ctypes
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from .interrupts import interrupt

# Seconds between two looks at the requests' pipe, and that a call has to finish once that has ended. Their sum is well below CLOSE_BEGIN_MS.
WATCH_S = 0.1
INTERRUPT_AFTER_S = 0.25

# Of the Windows API.
JOB_OBJECT_EXTENDED_LIMIT_INFORMATION = 9
JOB_OBJECT_LIMIT_BREAKAWAY_OK = 0x800
JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE = 0x2000
CURRENT_PROCESS = ctypes.c_void_p(-1)


class BasicLimits(ctypes.Structure):
    _fields_ = (
        ("user_times", ctypes.c_int64 * 2),
        ("flags", ctypes.c_uint32),
        ("working_sets", ctypes.c_size_t * 2),
        ("processes", ctypes.c_uint32),
        ("affinity", ctypes.c_size_t),
        ("classes", ctypes.c_uint32 * 2),
    )


class ExtendedLimits(ctypes.Structure):
    _fields_ = (("basic", BasicLimits), ("io_counters", ctypes.c_uint64 * 6), ("memory", ctypes.c_size_t * 4))


def end_descendants_at_exit(kernel: Any) -> None:
    """However this process ends, Windows closes its job and so ends them. Node's own job holds this process, but lets its children go."""
    kernel.CreateJobObjectW.restype = ctypes.c_void_p
    job = ctypes.c_void_p(kernel.CreateJobObjectW(None, None))
    limits = ExtendedLimits(BasicLimits(flags=JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | JOB_OBJECT_LIMIT_BREAKAWAY_OK))
    # Where a sandbox refuses the job, the environment still runs, and its `close` ends what it started.
    if kernel.SetInformationJobObject(job, JOB_OBJECT_EXTENDED_LIMIT_INFORMATION, ctypes.byref(limits), ctypes.sizeof(limits)):
        kernel.AssignProcessToJobObject(job, CURRENT_PROCESS)


def interrupt_at_end(kernel: Any, pipe: int, leave: Callable[[], None]) -> None:
    """Runs `leave` in the main thread, which may hang in a step, once the other side has closed the pipe with this handle."""

    def watch() -> None:
        while kernel.PeekNamedPipe(ctypes.c_void_p(pipe), None, 0, None, None, None):
            time.sleep(WATCH_S)
        time.sleep(INTERRUPT_AFTER_S)
        interrupt(leave)

    # It fails as well for what is no pipe.
    if kernel.PeekNamedPipe(ctypes.c_void_p(pipe), None, 0, None, None, None):
        threading.Thread(target=watch, daemon=True).start()


def watch_over(requests: int, leave: Callable[[], None]) -> None:
    """`requests`: the descriptor whose end means that this process is to leave. Does nothing on other systems."""
    if sys.platform == "win32":
        import msvcrt

        kernel = ctypes.WinDLL("kernel32")
        end_descendants_at_exit(kernel)
        interrupt_at_end(kernel, msvcrt.get_osfhandle(requests), leave)
