"""A process from which workers are forked, on Linux. It has imported NumPy, Gymnasium and the bridge, and never any code of the user, so a
fork is in the state of a worker that was started by itself: threads, ports and child processes all come later.

It listens on `socket` in a private folder. A worker is asked for with three connections, each of which sends one line with the worker's mark. The first
two become its standard output and error. On the third come two lines: `pid N`, and later `exit N` (negative: the signal that ended it).
Its standard input is the named pipe of its mark in the folder. Where anything fails, the connections end and the other side starts Python itself.
"""

from __future__ import annotations

import contextlib
import ctypes
import gc
import importlib
import os
import select
import shutil
import signal
import socket
import sys
from collections.abc import Callable
from pathlib import Path

# Connections that may wait while this process imports: three for each worker of several vectors.
BACKLOG = 2048
CONNECTIONS = 3

# Gymnasium's own packages that take long to import, and start no thread by it.
ENGINES = ("gymnasium.envs.mujoco", "gymnasium.envs.box2d")
# How a file that `grapevine.train` wrote begins. Such a file is named after an id only if it holds that environment.
PICKLED = b"# grapevine-digest: "


def import_engine(env: str) -> None:
    """Imports the physics engine of `env` (the value of --env), if that is one of Gymnasium's own environments. A worker reports any failure."""
    # The graphics drivers that this variable selects may not survive a fork.
    if "MUJOCO_GL" in os.environ:
        return
    with contextlib.suppress(Exception):
        if env.endswith(".py"):
            with open(env, "rb") as file:
                env = Path(env).stem if file.read(len(PICKLED)) == PICKLED else ""
        entry_point = sys.modules["gymnasium"].registry[env.removeprefix("gym:")].entry_point
        for engine in ENGINES:
            if entry_point.startswith(engine):
                importlib.import_module(engine)


def fork_workers(folder: str, parent: int, mark: str, load: Callable[[], object]) -> bool:
    """Returns True in each worker, and False where none can be forked. `mark`: this process's own; `load` imports what all of them need."""
    own = os.getpid()
    try:
        # Behind a wrapper, such as a container's, process ids may mean something else.
        if os.getppid() != parent:
            return False
        with socket.socket(socket.AF_UNIX) as server:
            server.bind(os.path.join(folder, "socket"))
            server.listen(BACKLOG)
            load()
            # A thread (of a debugger, or of OpenBLAS where the user asks for several) would be missing in a fork.
            if len(os.listdir("/proc/self/task")) > 1:
                return False
            # A collection would write to every object, and so copy the pages that the workers share.
            gc.freeze()
            new_mark, connections = _serve(server)
        _become_worker(folder, new_mark, *connections)
        _replace_mark(mark, new_mark)
        return True
    finally:
        if os.getpid() == own:
            shutil.rmtree(folder, ignore_errors=True)


def _serve(server: socket.socket) -> tuple[str, list[socket.socket]]:
    """Returns only in a fork: its mark and its connections."""
    asking: dict[str, list[socket.socket]] = {}
    statuses: dict[int, socket.socket] = {}

    def reap(*_: object) -> None:
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0] != 0:
                with statuses.pop(ended[0]) as status, contextlib.suppress(OSError):
                    status.sendall(b"exit %d\n" % os.waitstatus_to_exitcode(ended[1]))

    signal.signal(signal.SIGCHLD, reap)
    while True:
        connection, _ = server.accept()
        with connection.makefile("r") as lines:
            mark = lines.readline().strip()
        if not mark:
            connection.close()
            continue
        asking.setdefault(mark, []).append(connection)
        if len(asking[mark]) < CONNECTIONS:
            continue
        out, err, status = connections = asking.pop(mark)
        # No worker is reaped before it is noted.
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
        try:
            pid = os.fork()
            if pid == 0:
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                for other in [*statuses.values(), *(one for others in asking.values() for one in others)]:
                    other.close()
                return mark, connections
            statuses[pid] = status
        except OSError:
            # No memory for another process: those that run go on.
            status.close()
        finally:
            signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGCHLD])
        out.close()
        err.close()


def _become_worker(folder: str, mark: str, out: socket.socket, err: socket.socket, status: socket.socket) -> None:
    """In a session of its own, with the connections as its standard streams."""
    with out, err, status:
        os.setsid()
        path = os.path.join(folder, mark)
        os.mkfifo(path, 0o600)
        requests = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        try:
            status.sendall(b"pid %d\n" % os.getpid())
            # A pipe that nobody has opened yet would read as ended.
            select.select([requests, status.fileno()], [], [])
        finally:
            os.unlink(path)
        os.set_blocking(requests, True)
        for standard, given in enumerate([requests, out.fileno(), err.fileno()]):
            os.dup2(given, standard)
        os.close(requests)


def _replace_mark(old: str, new: str) -> None:
    """Also in the memory that /proc shows, where the warden looks for the worker's own forks. All marks have one length."""
    getenv = ctypes.CDLL(None).getenv
    getenv.restype = ctypes.c_void_p
    ctypes.memmove(getenv(old.encode()) - len(old) - 1, new.encode(), len(old))
    os.environ[new] = os.environ.pop(old)
