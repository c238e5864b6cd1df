"""The daemon that a program starts for itself, and the line to it: src/platform/node/program/link.ts says what both sides say."""

from __future__ import annotations

import contextlib
import json
import mmap
import os
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import weakref
from typing import Any, BinaryIO

import numpy as np

from . import _daemon

#: Seconds that a daemon has to leave once its program has hung up; it takes at most two.
LEAVING_SECONDS = 10.0

#: Seconds in which what connects over TCP has to say the secret: a daemon does at once, unless the machine is very busy.
SECRET_SECONDS = 5.0

#: Bytes read from the socket at once.
_CHUNK = 1 << 20

_open: weakref.WeakSet[Line] = weakref.WeakSet()


class Line:
    """One daemon, from its start to its end. Nothing here waits unless it is asked to."""

    def __init__(self, words: list[str], offer: dict[str, Any], size: int) -> None:
        """`size`: numbers in all parameters. `mine` is for the caller to fill, before `start` as well; `theirs` is what the daemon hands over."""
        self._words, self._offer = words, offer
        self._socket: socket.socket | None = None
        self._listener: socket.socket | None = None
        self._process: subprocess.Popen[bytes] | None = None
        # Without a name it is gone with the last process that has it open.
        self._log: BinaryIO = tempfile.TemporaryFile()
        self._read = b""
        self._lines: list[bytes] = []
        self._folder: str | None
        self._folder, self._memory = _shared(8 * size)
        if os.path.dirname(path := _memory_of(self._folder)) != self._folder:
            offer["memory"] = path
        both = np.frombuffer(self._memory, np.float32)
        self.mine, self.theirs = both[:size], both[size:]
        _open.add(self)

    def start(self) -> None:
        """Starts the daemon, which comes when it is ready."""
        try:
            self._start()
        except BaseException:
            self.close(0.0)
            raise

    def _start(self) -> None:
        assert self._folder is not None
        if hasattr(socket, "AF_UNIX"):
            self._listener = socket.socket(socket.AF_UNIX)
            self._listener.bind(os.path.join(self._folder, "socket"))
            self._secret = None
        else:
            self._listener = socket.create_server(("127.0.0.1", 0))
            self._secret = secrets.token_hex(16)
            self._offer["tcp"] = {"port": self._listener.getsockname()[1], "secret": self._secret}
        self._listener.listen(1)
        with open(os.open(os.path.join(self._folder, "program.json"), os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            json.dump(self._offer, file)
        command = [*_daemon.command(), *self._words, "--program", self._folder, "--quiet"]
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=self._log,
            stderr=subprocess.STDOUT,
            env=_daemon.environment("loop"),
            **_daemon.apart(),
        )

    def next(self, seconds: float) -> dict[str, Any] | None:
        """What the daemon says next, waited for at most so long; None: nothing yet. Raises EOFError when it has ended."""
        while not self._lines:
            if self._socket is None and not self._accept(seconds):
                return None
            assert self._socket is not None
            try:
                self._socket.settimeout(seconds)
                chunk = self._socket.recv(_CHUNK)
            except (BlockingIOError, TimeoutError):
                return None
            except OSError:
                chunk = b""
            if not chunk:
                raise EOFError
            *lines, self._read = (self._read + chunk).split(b"\n")
            self._lines.extend(lines)
        message: dict[str, Any] = json.loads(self._lines.pop(0))
        return message

    def say(self, message: dict[str, Any]) -> None:
        """Raises EOFError when the daemon has ended."""
        assert self._socket is not None
        try:
            self._socket.settimeout(LEAVING_SECONDS)
            self._socket.sendall(json.dumps(message, allow_nan=False).encode() + b"\n")
        except OSError as error:
            raise EOFError from error

    def why(self, seconds: float = LEAVING_SECONDS) -> str:
        """What a daemon said last that has ended, in its own words."""
        assert self._process is not None
        try:
            code = self._process.wait(seconds)
        except subprocess.TimeoutExpired:
            return "it does not answer"
        self._log.seek(0)
        said = self._log.read().decode(errors="replace").splitlines()
        sentences = [line.partition(": ")[2] for line in said if line.startswith(("grapevine: ", "error: "))]
        if sentences:
            return "\n".join(sentences)
        return f"it was ended by signal {-code}" if code < 0 else "\n".join(said[-5:]) or f"it exited with code {code}"

    def close(self, seconds: float = LEAVING_SECONDS) -> str | None:
        """Hangs up; the daemon leaves by itself and is ended where it does not within `seconds`. Returns why it failed, if it did."""
        self.abandon()
        self._remove()
        with contextlib.closing(self._log):
            if self._process is None:
                return None
            try:
                self._process.wait(seconds)
            except subprocess.TimeoutExpired:
                self._process.kill()
                self._process.wait()
            return self.why() if self._process.returncode == 1 and not self._log.closed else None

    @property
    def has_left_well(self) -> bool:
        return self._process is not None and self._process.returncode == 0

    def abandon(self) -> None:
        """Closes this process's ends."""
        for end in (self._socket, self._listener):
            if end is not None:
                end.close()

    def _accept(self, seconds: float) -> bool:
        """Whether the daemon has come. It looks every 20 ms whether it has ended instead."""
        assert self._listener is not None and self._process is not None
        try:
            self._listener.settimeout(min(seconds, 0.02))
            daemon, _ = self._listener.accept()
        except (BlockingIOError, TimeoutError):
            if self._process.poll() is not None:
                raise EOFError from None
            return False
        if self._secret is not None and not _says(daemon, f"{self._secret}\n".encode()):
            daemon.close()
            return False
        if self._secret is not None:
            daemon.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket = daemon
        self._listener.close()
        self._remove()
        return True

    def _remove(self) -> None:
        """Both sides have everything open: what ends from now on leaves nothing behind."""
        if self._folder is not None:
            shutil.rmtree(self._folder, ignore_errors=True)
            self._folder = None


def _says(stranger: socket.socket, secret: bytes) -> bool:
    """Whether the one that connected is the daemon: any program of this machine can."""
    said, end = b"", time.monotonic() + SECRET_SECONDS
    # Windows refuses MSG_WAITALL on a socket with a timeout.
    with contextlib.suppress(OSError):
        while len(said) < len(secret) and (left := end - time.monotonic()) > 0:
            stranger.settimeout(left)
            part = stranger.recv(len(secret) - len(said))
            if not part:
                break
            said += part
    return secrets.compare_digest(said, secret)


def _shared(size: int) -> tuple[str, mmap.mmap]:
    """A folder for this user only with a file of `size` bytes, in memory where there is room for it."""
    for place in ("/dev/shm", None):
        if place is not None and not os.access(place, os.W_OK):
            continue
        folder = tempfile.mkdtemp(prefix="grapevine-", dir=place)
        try:
            with open(_memory_of(folder), "x+b", opener=_open_temporary) as file:
                file.truncate(size)
                # What is only promised ends the process where it is not there, as in a container with little shared memory.
                if hasattr(os, "posix_fallocate"):
                    os.posix_fallocate(file.fileno(), 0, size)
                return folder, mmap.mmap(file.fileno(), size)
        except OSError:
            shutil.rmtree(folder, ignore_errors=True)
            if place is None:
                raise
    raise AssertionError("the loop returns or raises")


def _memory_of(folder: str) -> str:
    """Windows removes no file that is mapped, so there it lies beside the folder, and goes by itself."""
    return f"{folder}.memory" if hasattr(os, "O_TEMPORARY") else os.path.join(folder, "memory")


def _open_temporary(path: str, flags: int) -> int:
    """Windows keeps such a file in memory if it can, and removes it when the last process that has it open has ended."""
    return os.open(path, flags | getattr(os, "O_TEMPORARY", 0) | getattr(os, "O_SHORT_LIVED", 0), 0o600)


def engine() -> str:
    return f"Python {sys.version_info.major}.{sys.version_info.minor}"


def _in_child() -> None:
    # A daemon would not hear the end of its program while a process that the program forked still has the socket open.
    for line in list(_open):
        line.abandon()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)
