"""
Two environments are the same if their code and data are. Caches, generators and the running episode do not count.

This adds the data of instances to Fingerprint, whose own digests must stay as they are: stored runs hold them (upgrade.py).
"""

from __future__ import annotations

import re
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

import numpy as np

from .._spaces import bridge
from .changes import Changes, Unordered
from .fingerprint import Fingerprint, is_environment, is_space, settings_of
from .values import COLLECTIONS, is_data, is_generator, is_own, module_of, package_of

# What Gymnasium and Python note in an instance or class by themselves.
BOOKKEEPING = ("render_mode", "_np_random", "_np_random_seed", "_cached_spec", "_saved_kwargs", "__orig_class__")

# Attributes in which a library's wrapper keeps a reading of the clock.
CLOCK = re.compile(r"time|start|began|created|t0|last")


class Sameness(Fingerprint):
    def __init__(self, value: object, folder: str, changes: Changes) -> None:
        self._changes = changes
        super().__init__(value, folder)

    def _members(self, holder: object, members: Iterable[tuple[str, Any]]) -> object:
        def counts(name: str, value: Any) -> bool:
            is_code = (holder is None or isinstance(holder, type)) and (callable(value) or isinstance(value, types.ModuleType))
            # `self.book.update()` leaves the book's other attributes as they are.
            is_helper = is_own(module_of(value)) and not isinstance(value, (dict, *COLLECTIONS)) and not self._changes.assigns(holder, name)
            return not self._changes.has(holder, name) or is_code or is_helper or is_space(value)

        def counted() -> Iterator[tuple[str, Any]]:
            for name, value in members:
                if counts(name, value):
                    yield name, value
                elif (rest := self._changes.lasting(name, value)) is not None and len(rest):
                    yield name, rest

        ordered = self._changes.ordered
        return self._items((name, [*one.items()] if type(one) is dict and name in ordered else one) for name, one in counted())

    def _object(self, value: Any) -> object:
        kind = type(value)
        if is_generator(value):
            return "random"
        if kind is bridge("vectors.copies").GivenVector:
            return [self._vector_layer(layer) for layer in bridge("vectors.layers").layers_of(value.env)]
        if kind is Unordered:
            return sorted(map(self._of, value))
        if package_of(value) == "networkx" and hasattr(value, "adjacency"):
            return self._of([kind, value.graph, list(value.nodes(data=True)), list(value.edges(data=True))])
        if package_of(value) == "pandas" and hasattr(value, "to_numpy") and hasattr(value, "__len__"):
            return self._table(value)
        if (fields := bridge("life.rebuilt").native_settings(value)) is not None:
            return self._members(value, fields.items())
        if is_environment(kind):
            return self._of(kind), self._members(value, _attributes(value))
        if is_own(module_of(value)) and self._changes.touches(value):
            items = dict(value) if isinstance(value, dict) else list(value) if isinstance(value, COLLECTIONS) else None
            return self._of([kind, items]), self._members(value, _attributes(value))
        return super()._object(value)

    def _vector_layer(self, layer: Any) -> object:
        """A vector environment, or one of its wrappers without what that wraps. The arrays and lists of a library's class are buffers."""
        if (recipe := bridge("vectors.copies").recipe_of(layer)) is not None:
            return self._of(recipe)
        kind, link = type(layer), bridge("vectors.layers").link_of(layer)
        members = dict(_attributes(layer)) if is_own(kind.__module__) else {**dict(settings_of(layer)), "envs": vars(layer).get("envs")}
        if bridge("vectors.layers").is_supersuit(layer):
            members["envs"] = bridge("vectors.layers").games_in(layer)
        skipped = (link, "env_fns", "class_attributes")
        return self._of(kind), self._members(layer, [(name, value) for name, value in members.items() if name not in skipped])

    def _table(self, table: Any) -> object:
        """By its labels and values: pandas rearranges and caches what it holds."""
        if table.ndim == 2:
            return self._of([table.columns, table.index, [column.array for _, column in table.items()]])
        if hasattr(table, "iloc"):
            return self._of([table.name, table.index, table.array])
        values = getattr(table, "asi8", None)
        return str(table.dtype), self._of([list(getattr(table, "names", ())), np.asarray(table) if values is None else values])


def _attributes(holder: Any) -> Iterator[tuple[str, Any]]:
    kind = type(holder)
    given = dict(settings_of(holder)) if is_environment(kind) else {}
    members = {**getattr(holder, "__dict__", {}), **{name: getattr(holder, name, None) for name in getattr(kind, "__slots__", ())}}
    # A library's wrapper notes when it was made, and its environment where it is installed.
    is_wrapper = not is_own(kind.__module__) and is_environment(type(members.get("env", members.get("aec_env"))))
    for name, value in members.items():
        is_place = isinstance(value, str) and not is_own(kind.__module__) and (name == "fullpath" or value.startswith(sys.prefix))
        is_setting = isinstance(value, int) or (isinstance(value, float) and not CLOCK.search(name))
        if name in given or is_environment(type(value)) or not ((is_wrapper and not is_setting) or is_place or name in BOOKKEEPING or is_opaque(value)):
            yield name, value


def is_opaque(value: Any) -> bool:
    """A library's object, such as a simulator or a window, whose settings cannot be told from its state."""
    if isinstance(value, (dict, *COLLECTIONS)):
        return bool(value) and all(map(is_opaque, value.values() if isinstance(value, dict) else value))
    is_known = callable(value) or isinstance(value, np.ndarray) or is_own(module_of(value)) or is_environment(type(value))
    return not (is_known or package_of(value) in ("sklearn", "torch") or is_data(value) or bridge("life.rebuilt").native_settings(value) is not None)
