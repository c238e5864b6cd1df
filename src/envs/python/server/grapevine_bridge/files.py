"""Finds the files of a custom environment: its local modules, and what it reads and lists while it is created and first reset.

Paths are reported, not contents; the Node side drops what never counts (virtual environments, data folders) and digests the rest.
"""

from __future__ import annotations

import ast
import contextlib
import glob
import importlib.util
import os
import random
import re
import sys
import time
from collections.abc import Iterator
from typing import Any

from . import caller, pickled
from .records.guard import guards

# Opened files that are reported one by one; beyond this their folders are, so that the description stays within its size limit.
OPENED_FILES_MAX = 20_000

# Formats that libraries read in C, where no audit event fires. Such a file counts if a source names it.
NATIVE_FORMATS = (".xml", ".mjcf", ".urdf", ".sdf", ".h5", ".hdf5", ".nc", ".parquet", ".feather", ".onnx")

INSTALLED = re.compile(r"[/\\](site|dist)-packages([/\\]|$)")
# Code that lists folders to find modules or packages, or to remove those folders.
NOT_FOR_DATA = re.compile(r"importlib|pkgutil|pkg_resources|shutil")
OVERWRITING = os.O_WRONLY | os.O_APPEND | os.O_TRUNC


class FileWatch:
    """Notes every file that this process opens until `end`. An audit hook cannot be removed, so it is for the describing process only."""

    def __init__(self, arguments: Any, modules: set[str]) -> None:
        """`modules` names those that the bridge imported for itself."""
        self._arguments = {text: os.path.exists(text) for text in texts_in(arguments)}
        self._began_ns = time.time_ns()
        self._search_path = set(sys.path)
        self._modules = modules
        self._read: dict[str, tuple[int, int] | None] = {}
        self._written: set[str] = set()
        self._listed: set[str] = set()
        self._has_ended = False
        # An environment that draws its first level must open the same one on every peer.
        random.seed(0)
        with contextlib.suppress(ImportError):
            importlib.import_module("numpy.random").seed(0)
        sys.addaudithook(self._on_event)

    def report(self, task: dict[str, str]) -> dict[str, Any] | None:
        """The files of the requested task; None for an environment that is installed as a package."""
        read, folders = dict(self._read), self._unwritten(self._listed)
        place = locate(task)
        if place is None:
            return None
        named, folder = place
        modules = self._imported(folder)
        opened = {path for path, state in read.items() if state and path not in self._written and state == state_of(path)}
        homes = [folder, *(one for one in folders if is_below(os.path.join(one, ""), os.getcwd()))]
        opened = {path for path in opened if any(is_below(path, home) and not INSTALLED.search(path[len(home) :]) for home in homes)}
        # The caller's notes are in a temporary folder, which may lie below the environment's.
        opened = {path for path in opened if not (caller.VARIABLE in os.environ and is_below(path, os.environ[caller.VARIABLE]))}
        sources = [named, *modules]
        for source in sources:
            nodes = list(runtime_nodes(parse(source)))
            for path in imported_by(nodes, source, folder):
                if path not in modules:
                    modules[path] = None
                    sources.append(path)
            opened.update(path for path in named_by(nodes, source, folder) if self._is_untouched(path))
        if len(opened) > OPENED_FILES_MAX:
            opened = {path if os.path.dirname(path) == folder else os.path.dirname(path) for path in opened}
        listed = [{"path": path} if name is None else {"path": path, "name": name} for path, name in modules.items()]
        name = {"name": os.path.basename(named)} if named in pickled.folders else {}
        of_folders = {"listed": folders[:OPENED_FILES_MAX], "watchedAtMs": self._began_ns / 1e6}
        return {"named": named, **name, "folder": folder, "modules": listed, "opened": sorted(opened), **of_folders}

    def outputs(self) -> list[str]:
        """The arguments that are no input files: the environment has written there, or there was no file before it was created."""
        return [text for text, existed in self._arguments.items() if not existed or os.path.abspath(text) in self._written]

    def end(self) -> None:
        self._has_ended = True

    def _on_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        if self._has_ended or any(guard.is_inside for guard in guards):
            return
        if event == "open":
            self._note(arguments[0], bool(arguments[2] & OVERWRITING))
        elif event == "sqlite3.connect":
            self._note(arguments[0], False)
        elif event == "os.rename":
            self._note(arguments[1], True)
        elif event in ("os.listdir", "os.scandir") and not isinstance(arguments[0], int):
            # Frame 1 is the caller of the audited function.
            with contextlib.suppress(TypeError, ValueError, OSError):
                if not NOT_FOR_DATA.search(sys._getframe(1).f_globals.get("__name__", "")):
                    self._listed.add(os.path.abspath(os.fsdecode(arguments[0] or ".")))

    def _note(self, file: Any, writes: bool) -> None:
        # A descriptor is no path, and what a hook raises would fail the environment's own call.
        with contextlib.suppress(TypeError, ValueError, OSError):
            path = os.path.abspath(os.fsdecode(file))
            if writes:
                self._written.add(path)
                return
            # Whether a module has cached bytecode must make no difference.
            source = importlib.util.source_from_cache(path) if path.endswith(".pyc") else path
            self._read.setdefault(source, state_of(source))

    def _unwritten(self, folders: set[str]) -> list[str]:
        """The working folder always stays, because an environment may keep its data there beside its log."""
        return sorted(one for one in folders if one == os.getcwd() or not any(is_below(path, one) for path in self._written))

    def _is_untouched(self, path: str) -> bool:
        return path not in self._written and not self._began_ns <= os.stat(path).st_mtime_ns <= time.time_ns()

    def _imported(self, folder: str) -> dict[str, str | None]:
        """Local modules by path. One outside the folder has its import path as a name, which is the same on every machine."""
        given = [entry for entry in os.environ.get("PYTHONPATH", "").split(os.pathsep) if entry]
        roots = [os.path.abspath(entry) for entry in [*(entry for entry in sys.path if entry not in self._search_path), *given]]
        roots = sorted((root for root in roots if not holds_packages(root)), key=len, reverse=True)
        found: dict[str, str | None] = {}
        for name, module in list(sys.modules.items()):
            file = getattr(module, "__dict__", {}).get("__file__")
            if name in self._modules or name.startswith("grapevine_bridge") or not isinstance(file, str) or not file.endswith(".py"):
                continue
            path = os.path.abspath(file)
            if INSTALLED.search(path) or not os.path.isfile(path):
                continue
            if is_below(path, folder):
                found[path] = None
            elif root := next((root for root in roots if is_module_of(root, name, path)), None):
                found[path] = os.path.relpath(path, root)
        return found


def texts_in(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, (dict, list, tuple)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from texts_in(item)


def installed_modules() -> list[str]:
    """The public top-level modules that this process has imported from installed packages, each before those that it imported itself."""
    public = [(name, module) for name, module in reversed(list(sys.modules.items())) if re.fullmatch(r"[A-Za-z]\w*", name)]
    return [name for name, module in public if INSTALLED.search(str(getattr(module, "__dict__", {}).get("__file__")))]


def locate(task: dict[str, str]) -> tuple[str, str] | None:
    """The named file, and the folder from which it imports."""
    if task.get("file"):
        return task["file"], pickled.folders.get(task["file"], os.path.dirname(task["file"]))
    name = task.get("module", "")
    file = getattr(sys.modules.get(name), "__file__", None)
    if not file or INSTALLED.search(file):
        return None
    named = folder = os.path.abspath(file)
    for _ in range(name.count(".") + 1 + (os.path.basename(named) == "__init__.py")):
        folder = os.path.dirname(folder)
    return None if holds_packages(folder) else (named, folder)


def state_of(path: str) -> tuple[int, int] | None:
    """What changes when a file is written; None where there is no file."""
    if not os.path.isfile(path):
        return None
    found = os.stat(path)
    return found.st_size, found.st_mtime_ns


def is_below(path: str, folder: str) -> bool:
    pairs = [(path, folder), (path, os.path.realpath(folder))]
    return any(os.path.normcase(inner).startswith(os.path.join(os.path.normcase(outer), "")) for inner, outer in pairs)


def is_module_of(root: str, name: str, path: str) -> bool:
    stem = os.path.join(root, *name.split("."))
    return path in (f"{stem}.py", os.path.join(stem, "__init__.py"))


def holds_packages(root: str) -> bool:
    """Whether pip installed into this folder."""
    return bool(glob.glob(os.path.join(glob.escape(root), "*.dist-info")))


def parse(source: str) -> ast.AST:
    try:
        with open(source, "rb") as file:
            return ast.parse(file.read())
    except (OSError, SyntaxError, ValueError):
        return ast.Module([], [])


def runtime_nodes(tree: ast.AST) -> Iterator[ast.AST]:
    """All nodes but those that run only in a script or a type checker."""
    pending = [tree]
    while pending:
        node = pending.pop()
        yield node
        skipped = isinstance(node, ast.If) and re.fullmatch(r"__name__ == '__main__'|(\w+\.)?TYPE_CHECKING", ast.unparse(node.test))
        pending.extend(node.orelse if skipped and isinstance(node, ast.If) else ast.iter_child_nodes(node))


def imported_by(nodes: list[ast.AST], source: str, folder: str) -> Iterator[str]:
    """Local modules that import statements name, including those that only run later, as in step()."""
    for node in nodes:
        if isinstance(node, ast.Import):
            root, names = folder, [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            root = os.path.abspath(os.path.join(source, *[os.pardir] * node.level)) if node.level else folder
            names = [f"{node.module}.{alias.name}" if node.module else alias.name for alias in node.names]
        else:
            continue
        for name in names:
            stem = root
            for part in name.split("."):
                stem = os.path.join(stem, part)
                files = (os.path.join(stem, "__init__.py"), f"{stem}.py")
                yield from (file for file in files if os.path.isfile(file) and is_below(file, folder))


def named_by(nodes: list[ast.AST], source: str, folder: str, formats: tuple[str, ...] = NATIVE_FORMATS) -> Iterator[str]:
    """Files in `formats` below the folder that a string of the source names, alone or joined to another that names a subfolder."""
    texts = {node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)}
    names = [text.lstrip("/") for text in texts if text.lower().endswith(formats)]
    if not names:
        return
    starts = [os.path.join(root, text.strip("/")) for root in {folder, os.path.dirname(source)} for text in {"", *texts}]
    for start in filter(os.path.isdir, starts):
        paths = (os.path.abspath(os.path.join(start, name)) for name in names)
        yield from (path for path in paths if os.path.isfile(path) and is_below(path, folder))
