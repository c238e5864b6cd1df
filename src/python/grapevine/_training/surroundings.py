"""What an environment needs of this process beside its pickle: the values in the user's modules and their classes, and Gymnasium's registrations."""

from __future__ import annotations

import ast
import contextlib
import copy
import enum
import functools
import importlib.util
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

from .._spaces import bridge
from .assigned import Assigned
from .changes import Changes, functions_of
from .fingerprint import PLAIN, imported_name
from .values import COLLECTIONS, is_data, is_own

# A value that a module computes with one of these belongs to a process or a machine, so each worker computes its own.
OF_MACHINE = ("environ", "getenv", "getcwd", "home", "expanduser", "__file__", "platform", "socket", "gethostname", "cpu_count", "is_available")
OF_PROCESS = ("getpid", "time", "perf_counter", "monotonic", "now", "today", "uuid4", "tempfile", "mkdtemp", "connect", "Popen")

LITERALS = (ast.Constant, ast.List, ast.Tuple, ast.Dict, ast.Set)

# Bytes of an array or table that a module loads itself, above which workers load it too instead of getting a copy.
LOADED_BYTES_MAX = 16 << 20

# Characters that a text must share with the beginning of an id to stand for it, as in f"Maze{size}-v0".
ID_PREFIX_MIN = 3


class OwnModules:
    """The user's modules that an environment can reach, and all `words` in them: names that are read, and texts."""

    def __init__(self) -> None:
        self.trees: dict[types.ModuleType, Any] = {}
        self.words: set[str] = set()
        self._needed: set[str] = set()
        self._assigned = Assigned()

    def add(self, names: Iterable[str], are_needed: bool) -> None:
        """`are_needed`: the environment cannot be defined without them. Others may or may not have been imported by now."""
        for name in names:
            if name == "__main__" or not is_own(name) or (name in self._needed if are_needed else sys.modules[name] in self.trees):
                continue
            if are_needed:
                self._needed.add(name)
            module = sys.modules[name]
            self.trees[module] = tree = bridge("files").parse(module.__file__)
            for node in bridge("files").runtime_nodes(tree):
                self.words.update(_words(node))
                if isinstance(node, (ast.Import, ast.ImportFrom)):
                    self.add(_imported_modules(node, module), are_needed and node in tree.body)

    def counts(self, holder: Any, name: str) -> bool:
        """Whether a value tells environments apart. Merely importing a module that the environment would import later changes nothing."""
        module = sys.modules.get(holder.__module__) if isinstance(holder, type) else holder
        if module not in self.trees or module.__name__ in self._needed or name in self._assigned.words:
            return True
        tree = self.trees[module] if module is holder else dict(_definitions(self.trees[module])).get(holder.__name__, ast.Pass())
        return [type(node) for one, node in _definitions(tree) if one == name] == [ast.Constant]

    def is_replaced(self, holder: Any, name: str, changes: Changes) -> bool:
        """Whether a worker would be wrong without this one of `values`, because the script has set it."""
        module = sys.modules.get(holder.__module__) if isinstance(holder, type) else holder
        tree = self.trees.get(module) if module is holder else None
        return name in vars(holder) and _is_replaced(holder, name, tree or ast.Pass(), changes, self._assigned)

    def classes(self) -> list[type]:
        return [one for module in self.trees for one in vars(module).values() if isinstance(one, type) and one.__module__ == module.__name__]

    def values(self, changes: Changes) -> list[tuple[Any, str, Any]]:
        """Holder, name and value of all that a new import may not give. What the environment changes itself begins anew in each worker."""
        local = {*OF_MACHINE, *OF_PROCESS}
        modules = sorted(self.trees, key=lambda module: module.__name__)
        found = [one for module in modules for one in _values(module, self.trees[module], changes, self._assigned, local)]
        carried = {id(value) for _, _, value in found}
        for module in modules:
            found.extend(_imported_values(module, self.trees[module], carried))
        # As in `def __init__(self, config=CONFIG)`.
        functions = [one for holder in [*modules, *self.classes()] for member in vars(holder).values() for one in functions_of(member)]
        sharing = [one for one in functions if any(id(value) in carried and not isinstance(value, PLAIN) for value in one.__defaults__ or ())]
        return [*found, *((one, "__defaults__", one.__defaults__) for one in sharing if imported_name(one) and is_data(one.__defaults__))]


def are_set_by_script(values: Iterable[tuple[Any, str, Any]]) -> bool:
    """Whether one of `OwnModules.values` is known to differ from what an import of its module gives."""
    assigned = Assigned().words
    return any(_is_set(holder, name, value, assigned) for holder, name, value in values)


def _is_set(holder: Any, name: str, value: object, assigned: set[str]) -> bool:
    if isinstance(value, (type, types.FunctionType)) or name in assigned:
        return True
    module = holder if isinstance(holder, types.ModuleType) else sys.modules.get(holder.__module__)
    tree = bridge("files").parse(getattr(module, "__file__", None) or "")
    scope = tree if holder is module else dict(_definitions(tree)).get(holder.__name__, ast.Pass())
    nodes = [node for one, node in _definitions(scope) if one == name]
    # `values` leaves out a literal that still has its value.
    return len(nodes) == 1 and isinstance(nodes[0], ast.Constant)


def _imported_modules(node: ast.Import | ast.ImportFrom, module: types.ModuleType) -> list[str]:
    if isinstance(node, ast.Import):
        return [one for alias in node.names for one in (alias.name, alias.name.partition(".")[0])]
    origin = _origin(node, module)
    return [origin, *(f"{origin}.{alias.name}" for alias in node.names)]


def _values(holder: Any, tree: Any, changes: Changes, assigned: Assigned, local: set[str]) -> Iterator[tuple[Any, str, Any]]:
    sources: dict[str, list[Any]] = {}
    for name, node in _definitions(tree):
        sources.setdefault(name, []).append(node)
        if isinstance(node, ast.expr) and any(local.intersection(_words(one)) for one in ast.walk(node) if not isinstance(one, ast.Constant)):
            local = local | {name}
    for name, value in sorted(vars(holder).items()):
        nodes = sources.get(name, [])
        last = nodes[-1] if nodes else None
        if isinstance(last, ast.ClassDef) and isinstance(value, type) and value.__name__ == name and imported_name(value):
            if not issubclass(value, (enum.Enum, tuple)):
                yield from _values(value, last, changes, assigned, local)
        elif isinstance(value, (type, types.FunctionType)):
            if value.__module__ == "__main__" or (name in assigned.words and value.__name__ != name):
                yield holder, name, value
        elif not name.startswith("__") and not isinstance(last, ast.stmt) and not (len(nodes) == 1 and _is_literal(last, value)):
            is_large = isinstance(last, ast.Call) and max(sys.getsizeof(value), value.nbytes if hasattr(type(value), "nbytes") else 0) > LOADED_BYTES_MAX
            is_local = name in local and name not in (*OF_MACHINE, *OF_PROCESS)
            may_differ = name in assigned.words or not (is_local or is_large or (changes.has(holder, name) and not _was_set(name, last, value, changes)))
            if (may_differ and is_data(value)) or _is_replaced(holder, name, tree, changes, assigned):
                yield holder, name, value


def _is_replaced(holder: Any, name: str, tree: ast.AST, changes: Changes, assigned: Assigned) -> bool:
    """Whether the script is known to have set this value, itself or through a function of the module such as `load_prices()`."""
    if changes.has(holder, name):
        return False
    if assigned.has(holder, name):
        return True
    definitions = list(_definitions(tree))
    nodes = [node for one, node in definitions if one == name]
    if len(nodes) != 1 or not isinstance(nodes[0], LITERALS) or isinstance(vars(holder)[name], (*PLAIN, dict, *COLLECTIONS)):
        return False
    # The import itself may have called a function that sets it.
    called = {word for node in _at_import(tree) for word in _words(node)}
    return not any(isinstance(node, ast.FunctionDef) and one in called for one, node in definitions)


def _at_import(node: ast.AST) -> Iterator[ast.AST]:
    """`node` and all below it, without the bodies of functions."""
    yield node
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, (ast.FunctionDef, ast.Lambda)):
            yield from _at_import(child)


def _was_set(name: str, node: Any, value: object, changes: Changes) -> bool:
    """Whether a dictionary differs from its literal under keys that the environment leaves alone."""
    try:
        return isinstance(value, dict) and repr(changes.lasting(name, value)) != repr(changes.lasting(name, ast.literal_eval(node)))
    except (ValueError, TypeError):
        return False


def _imported_values(module: Any, tree: Any, carried: set[int]) -> Iterator[tuple[Any, str, Any]]:
    """After `from config import FEE`, either module's name may have been set."""
    for name, node in dict(_definitions(tree)).items():
        if isinstance(node, ast.ImportFrom) and name in vars(module):
            value, first = vars(module)[name], next(alias.name for alias in node.names if name == (alias.asname or alias.name))
            if (id(value) in carried or value is not getattr(sys.modules.get(_origin(node, module)), first, value)) and is_data(value):
                yield module, name, value


def _definitions(tree: ast.AST) -> Iterator[tuple[str, Any]]:
    """The names of a module or class, each with its expression, or with the statement that imports or defines it."""
    for node in ast.iter_child_nodes(tree):
        if isinstance(node, (ast.ClassDef, ast.FunctionDef)):
            yield node.name, node
        elif isinstance(node, ast.ImportFrom):
            yield from ((alias.asname or alias.name, node) for alias in node.names)
        elif isinstance(node, (ast.Assign, ast.AnnAssign, ast.AugAssign)):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            yield from ((one.id, node.value) for target in targets for one in ast.walk(target) if isinstance(one, ast.Name))
        else:
            yield from _definitions(node)


def _is_literal(node: Any, value: object) -> bool:
    try:
        literal = ast.literal_eval(node)
    except (ValueError, TypeError):
        return False
    return type(literal) is type(value) and (literal == value if isinstance(literal, set) else repr(literal) == repr(value))


def _words(node: ast.AST) -> list[str]:
    if isinstance(getattr(node, "ctx", None), ast.Store):
        return []
    return [word for field in ("id", "attr", "value") if isinstance(word := getattr(node, field, None), str)]


def _origin(node: ast.ImportFrom, module: types.ModuleType) -> str:
    with contextlib.suppress(ImportError):
        return importlib.util.resolve_name("." * node.level + (node.module or ""), module.__package__)
    return ""


def registrations(words: set[str]) -> list[Any]:
    """The entries that code with these names and texts may ask Gymnasium for, and that a new process lacks."""
    gymnasium = sys.modules.get("gymnasium")
    if gymnasium is None or not words & {"make", "make_vec"}:
        return []
    specs = [gymnasium.registry[one] for one in sorted(gymnasium.registry)]
    named = [spec for spec in specs if spec.id in words]
    begun = [spec for spec in specs if spec.id not in words and any(spec.id[:end] in words for end in range(ID_PREFIX_MIN, len(spec.id)))]
    found = [*named, *(spec for spec in begun if not named or is_users(spec))]
    # The id is computed.
    found = found or [spec for spec in specs if words & {"gym", "gymnasium"} and not bridge("tasks").maker_of(spec).startswith("gymnasium.")]
    return [portable(spec) for spec in found if not is_gymnasiums(spec)]


def is_users(spec: Any) -> bool:
    """Whether no installed package beside Gymnasium makes it."""
    package = bridge("tasks").maker_of(spec).partition(".")[0]
    return package in ("gymnasium", "functools") or package not in sys.modules or is_own(package)


def portable(spec: Any) -> Any:
    """A worker has another `__main__`."""
    spec = copy.copy(spec)
    if isinstance(spec.entry_point, str) and spec.entry_point.startswith("__main__:"):
        spec.entry_point = sys.modules["gymnasium"].envs.registration.load_env_creator(spec.entry_point)
    return spec


def is_gymnasiums(spec: Any) -> bool:
    """Whether a new process that imports Gymnasium has the same entry, which a script may have added, replaced or changed."""
    given = _registered_in(sys.modules["gymnasium"].envs.__file__).get(spec.id)
    if given is None or spec.additional_wrappers:
        return False
    defaults: dict[str, Any] = {"entry_point": None, "max_episode_steps": None, "kwargs": {}}
    return all(_is_literal(given[name], getattr(spec, name)) if name in given else getattr(spec, name) == usual for name, usual in defaults.items())


@functools.cache
def _registered_in(file: str) -> dict[Any, dict[Any, ast.expr]]:
    calls = [{one.arg: one.value for one in node.keywords} for node in ast.walk(bridge("files").parse(file)) if isinstance(node, ast.Call)]
    return {getattr(given.get("id"), "value", None): given for given in calls}
