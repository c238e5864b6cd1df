"""Routes Python's file functions, and the output of ffmpeg, through scratch.py for the rest of a process that does not train.

The children that `multiprocessing` starts share its copies. What native code and other programs write is out of reach.
"""

from __future__ import annotations

import builtins
import functools
import io
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import warnings
from collections.abc import Callable, Mapping
from typing import Any

from .kinds import VIDEOS
from .scratch import ALL, NONE, Scratch

# The user sets this variable to 0 where a simulator's input is taken for a log.
SWITCH = "GRAPEVINE_PROTECT_LOGS"
# Carries the arguments of Scratch to the children that `multiprocessing` starts without forking.
INHERITED = "GRAPEVINE_SCRATCH"

# Audit events after which something other than Python may read the caller's files.
OUTWARD = frozenset(("os.system", "os.spawn", "socket.connect", "socket.bind", "socket.sendto", "ctypes.dlopen"))


def protect_records(task: Mapping[str, str], kept: str = NONE, claims: str = "") -> None:
    """Call this before the task is loaded. A bare id has no code of the user's."""
    os.environ.pop(INHERITED, None)
    if kept != ALL and (task.get("file") or task.get("module")) and os.environ.get(SWITCH) != "0":
        folder = os.path.join(os.path.realpath(tempfile.gettempdir()), f"grapevine-{os.urandom(8).hex()}")
        os.environ[INHERITED] = json.dumps({"kept": kept, "folder": folder, "claims": claims})
        inherit_protection()


def inherit_protection() -> None:
    """A fork has the hooks already."""
    if INHERITED in os.environ and not isinstance(io.open, _Replacement):
        _Hooks(Scratch(**json.loads(os.environ[INHERITED]))).install()


def remove_copies() -> None:
    if INHERITED in os.environ:
        shutil.rmtree(json.loads(os.environ[INHERITED])["folder"], ignore_errors=True)


def discard_appends() -> None:
    """For a fork that may be killed at any time, and so could not remove a scratch folder."""

    def discarding(original: Any, file: Any, mode: str = "r", *rest: Any, **named: Any) -> Any:
        return original(os.devnull if "a" in mode else file, mode, *rest, **named)

    _replace_open(discarding)


class _Hooks:
    def __init__(self, scratch: Scratch) -> None:
        self._scratch = scratch
        self._unlock()

    def install(self) -> None:
        _replace_open(self._open)
        for name in ("stat", "access", "open", "chmod", "utime", "truncate", "listxattr", "setxattr"):
            _replace(os, name, self._follow)
        # On Windows these do not call os.stat.
        for name in ("exists", "isfile") if sys.platform == "win32" else ():
            _replace(os.path, name, self._follow)
        for name in ("remove", "unlink"):
            _replace(os, name, self._remove)
        for name in ("rename", "replace"):
            _replace(os, name, self._rename)
        start: Any = subprocess.Popen.__init__

        @functools.wraps(start)
        def starting(process: Any, args: Any, *rest: Any, **named: Any) -> None:
            start(process, self._command(args, named.get("cwd")), *rest, **named)

        subprocess.Popen.__init__ = starting  # type: ignore[assignment, method-assign]
        sys.addaudithook(self._on_event)
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._unlock)
        # RecordVideo's warning is untrue here.
        warnings.filterwarnings("ignore", ".*Overwriting existing videos")

    def _unlock(self) -> None:
        self._lock, self._is_inside = threading.RLock(), False

    def _alone(self, call: Callable[[], Any]) -> Any:
        """Returns None without calling if Scratch itself is using a file function."""
        with self._lock:
            if self._is_inside:
                return None
            self._is_inside = True
            try:
                return call()
            finally:
                self._is_inside = False

    def _ask(self, method: Callable[..., str | None], file: Any, *rest: Any) -> Any:
        """The copy that a method of Scratch names, or else `file` as it was given."""

        def place() -> str | None:
            path = _absolute(file)
            found = path and method(path, *rest)
            return None if found == path else found

        return self._alone(place) or file

    def _open(self, original: Any, file: Any, mode: str = "r", *rest: Any, **named: Any) -> Any:
        if "r" in mode or named.get("opener"):
            return original(self._ask(self._scratch.find, file), mode, *rest, **named)
        opened = original(self._ask(self._scratch.change, file, mode), mode, *rest, **named)
        self._ask(self._scratch.note_open, file, opened)
        return opened

    def _follow(self, original: Any, path: Any, *rest: Any, **named: Any) -> Any:
        return original(self._ask(self._scratch.find, path) if named.get("dir_fd") is None else path, *rest, **named)

    def _remove(self, original: Any, path: Any, *, dir_fd: int | None = None) -> None:
        original(self._ask(self._scratch.change, path, "") if dir_fd is None else path, dir_fd=dir_fd)

    def _rename(self, original: Any, src: Any, dst: Any, **folders: Any) -> None:
        if any(folders.values()):
            original(src, dst, **folders)
            return
        source = self._ask(self._scratch.change, src, "")
        target = self._ask(self._scratch.change, dst, "w", _absolute(src)) if os.path.isfile(source) else dst
        if source is src and target is dst:
            original(src, dst)
        else:
            # The scratch folder may be on another file system.
            self._alone(lambda: shutil.move(source, target))

    def _command(self, command: Any, folder: Any) -> Any:
        """ffmpeg's last argument is the video that it writes."""
        words = command if isinstance(command, (list, tuple)) and command else [command]
        if len(words) > 1 and "ffmpeg" in os.path.basename(str(words[0])) and str(words[-1]).lower().endswith(VIDEOS):
            video = self._ask(self._scratch.change, os.path.abspath(os.path.join(folder or "", words[-1])), "w")
            # Frames come through a pipe, or else in files.
            if not {"-", "pipe:", "pipe:0"}.intersection(words):
                self._alone(lambda: self._scratch.note_simulator(""))
            return [*(self._ask(self._scratch.find, word) for word in words[:-1]), video]
        self._alone(lambda: self._scratch.note_simulator(" ".join(_absolute(word) for word in words)))
        return command

    def _on_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event in OUTWARD:
            self._alone(lambda: self._scratch.note_simulator(str(arguments[0]) if event == "os.system" else ""))
        elif event in ("tempfile.mkstemp", "tempfile.mkdtemp"):
            self._ask(self._scratch.note_temporary, arguments[0])
        elif event in ("os.listdir", "os.scandir"):
            self._ask(self._scratch.note_listing, arguments[0] or os.curdir)


def _absolute(file: Any) -> str:
    """Empty for a descriptor, and for what the original function will refuse."""
    try:
        path = os.path.abspath(os.fsdecode(file))
    except (TypeError, ValueError, OSError):
        return ""
    return "" if "\0" in path else path


class _Replacement:
    """Like the built-in function that it replaces, it is pickled by name and does not become a method in a class."""

    def __init__(self, module: Any, name: str, hook: Callable[..., Any]) -> None:
        self._name, self._call = name, functools.partial(hook, getattr(module, name))
        functools.update_wrapper(self, getattr(module, name), updated=())
        self.__module__ = module.__name__

    def __call__(self, *arguments: Any, **named: Any) -> Any:
        return self._call(*arguments, **named)

    def __reduce__(self) -> str:
        return self._name


def _replace(module: Any, name: str, hook: Callable[..., Any]) -> None:
    """`hook` gets the original function, then its arguments."""
    if (original := getattr(module, name, None)) is None:
        return
    replacement = _Replacement(module, name, hook)
    # The pathlib of Python 3.10 has its own references.
    for holder in (module, builtins, getattr(pathlib, "_NormalAccessor", None)):
        if getattr(holder, name, None) is original:
            setattr(holder, name, replacement)
    for able in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks, os.supports_effective_ids):
        if original in able:
            able.add(replacement)


def _replace_open(hook: Callable[..., Any]) -> None:
    _replace(io, "open", hook)
    # For savetxt and loadtxt, NumPy keeps the `open` that it found when it was imported.
    openers = getattr(sys.modules.get("numpy.lib._datasource"), "_file_openers", None)
    getattr(openers, "_file_openers", {})[None] = io.open
