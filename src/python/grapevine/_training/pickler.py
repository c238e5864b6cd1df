"""cloudpickle, with what a copy in a worker needs: paths that move, generators that can be seeded, and the attributes that EzPickle drops."""

from __future__ import annotations

import contextlib
import functools
import io
import marshal
import pathlib
import re
import sys
import types
from collections.abc import Iterator
from typing import Any

import cloudpickle  # type: ignore[import-untyped]

from .._spaces import bridge
from .changes import Changes
from .fingerprint import CACHED_FUNCTION, below, imported_name, is_environment, names_in
from .values import is_data, is_own, package_of

# Attributes that a rebuilt instance has for itself: its window, and handles of what its constructor opened.
NOT_CARRIED = re.compile(r"_ezpickle_\w+|spec|fullpath|\w*(renderer|viewer|logger)|(\w*_|physics)?(client(_?id)?|port|pid|fd|handle|process)", re.IGNORECASE)

# Objects within objects that are searched for settings, as in env.world.agents[0].state.
DEPTH_MAX = 5


class Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    """Notes what it meets. `generators` are replaced by their numbers, and `drawn` has those in the latest pickle."""

    def __init__(self, folder: str, played: Any = None) -> None:
        """`played`: the instance that a pickled rule will play. That instance and its parts are replaced by their paths in it."""
        self._file = io.BytesIO()
        super().__init__(self._file)
        self.classes: set[type] = set()
        self.modules: set[str] = set()
        # Those that code or a registration imports when it runs.
        self.later_modules: set[str] = set()
        self.words: set[str] = set()
        self.generators: list[Any] = []
        self.drawn: set[int] = set()
        self.has_instance = False
        self._folder = folder
        self._places = {} if played is None else bridge("held.paths").places_in(played)
        self._numbers: dict[int, int | str] = {id(one): module for module, one in bridge("life.chance").global_generators().items()}
        self._generator_classes = frozenset(bridge("life.chance").generator_classes())

    def dumps(self, value: object) -> bytes:
        self._file.seek(0)
        self._file.truncate()
        self.clear_memo()
        self.drawn = set()
        self.dump(value)
        return self._file.getvalue()

    def persistent_id(self, value: object) -> object:
        """Of the played instance, of generators, and of paths into the folder, which has another place on a host."""
        if id(value) in self._places:
            return self._places[id(value)][1]
        if type(value) in self._generator_classes:
            number = self._numbers.setdefault(id(value), len(self.generators))
            if number == len(self.generators):
                self.generators.append(value)
            if isinstance(number, int):
                self.drawn.add(number)
            return number
        if type(value) is str:
            self.words.add(value)
        is_path = isinstance(value, pathlib.Path)
        rest = below(str(value), self._folder) if is_path or type(value) is str else None
        return None if rest is None else (is_path, rest)

    def reducer_override(self, value: Any) -> Any:
        """Code keeps its file's name for tracebacks, which newer versions of cloudpickle leave out. Linux has no WindowsPath."""
        kind = type(value)
        if kind is pathlib.WindowsPath:
            return pathlib.Path, (value.as_posix(),)
        if kind is types.CodeType:
            self._note_code(value)
            return marshal.loads, (marshal.dumps(value),)
        if kind is CACHED_FUNCTION and not imported_name(value):
            return bridge("pickled").cached, (value.__wrapped__, value.cache_parameters())
        if kind is functools.cached_property:
            return kind, (value.func,), {"attrname": value.attrname}
        if kind.__name__ == "ForwardRef":
            return str, (value.__forward_arg__,)
        if isinstance(value, type):
            self.classes.add(value)
        if isinstance(value, (type, types.FunctionType, types.ModuleType)):
            self.modules.add(value.__name__ if isinstance(value, types.ModuleType) else value.__module__)
        elif kind.__name__ == "EnvSpec":
            self.later_modules.add(bridge("tasks").maker_of(value))
        elif hasattr(kind, "step") and hasattr(kind, "reset"):
            self.has_instance = self.has_instance or is_environment(kind)
            if getattr(getattr(kind, "__getstate__", None), "__qualname__", None) == "EzPickle.__getstate__":
                state = value.__getstate__(), _parts(value, Changes([kind]), set(), 0)
                return object.__new__, (kind,), state, None, None, bridge("life.rebuilt").rebuild
        if kind is not types.FunctionType or imported_name(value):
            return super().reducer_override(value)
        _finish_lazy_imports(value)
        with _readable_annotations(value):
            return super().reducer_override(value)

    def _note_code(self, code: types.CodeType) -> None:
        imported = names_in([code], "IMPORT_NAME")
        self.later_modules.update(imported, (f"{module}.{name}" for module in imported for name in code.co_names))
        self.words.update(code.co_names)
        for constant in code.co_consts:
            if isinstance(constant, types.CodeType):
                self._note_code(constant)
            self.words.update(one for one in (constant if isinstance(constant, tuple) else [constant]) if isinstance(one, str))


def _finish_lazy_imports(function: types.FunctionType) -> None:
    """Imports what `function` reads from a `lazy import`, as its first call would."""
    names = function.__globals__
    for name in names_in([function.__code__], "LOAD_GLOBAL", "LOAD_NAME") & names.keys():
        if isinstance(names[name], getattr(types, "LazyImportType", ())):
            names[name] = names[name].resolve()


@contextlib.contextmanager
def _readable_annotations(function: types.FunctionType) -> Iterator[None]:
    """Meanwhile, annotations that cannot be evaluated are texts. They may name a type that is imported only under TYPE_CHECKING."""
    if sys.version_info < (3, 14):
        yield
        return
    from annotationlib import Format, get_annotations

    annotate = function.__annotate__
    try:
        get_annotations(function)
    except Exception:  # noqa: BLE001
        function.__annotations__ = get_annotations(function, format=Format.STRING)
    try:
        yield
    finally:
        if function.__annotate__ is not annotate:
            function.__annotate__ = annotate


def _parts(holder: Any, changes: Changes, seen: set[int], depth: int) -> Any:
    """For the bridge's life/rebuilt.py."""
    rebuilt = bridge("life.rebuilt")
    fields = rebuilt.native_settings(holder)
    members = fields or {}
    if fields is None and id(holder) not in seen and depth < DEPTH_MAX and package_of(holder) != "Box2D":
        seen.add(id(holder))
        is_code = isinstance(holder, (types.ModuleType, types.FunctionType, types.MethodType))
        own = {} if is_code else getattr(holder, "__dict__", {})
        members = holder if isinstance(holder, dict) else dict(enumerate(holder)) if isinstance(holder, (list, tuple)) else own
    parts = {}
    for name, value in members.items():
        # Flags and lists of an episode describe native objects that the copy does not have yet.
        is_of_episode = depth == 0 and changes.has(holder, name) and (value is None or isinstance(value, (bool, list)))
        if is_of_episode or not isinstance(name, (str, int)) or NOT_CARRIED.fullmatch(str(name)):
            continue
        is_patch = isinstance(value, types.MethodType) and depth == 0 and value.__self__ is holder and is_own(value.__module__)
        parts[name] = value if is_patch or is_data(value) else _parts(value, changes, seen, depth + 1)
    kind = type(holder).__name__
    return rebuilt.Parts(kind, parts, holder if kind == "MjModel" else None)
