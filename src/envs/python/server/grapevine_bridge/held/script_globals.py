"""Keeps the variables of the user's script common to an environment and its rule, although the two were pickled apart."""

from __future__ import annotations

import types
from collections.abc import Iterable
from typing import Any

import gymnasium

from .paths import is_shareable
from .reach import names_in, reachable


class ScriptGlobals:
    def __init__(self, of_rule: Iterable[Any], played: Any) -> None:
        """`of_rule`: the objects that the rule can reach."""
        readers = _of_script(of_rule)
        writers = _of_script(reachable(played, lambda _: False)) if readers else []
        own = {name for function in readers for name in names_in(function, "STORE_GLOBAL")}
        assigned = {name for function in writers for name in names_in(function, "STORE_GLOBAL")}
        sources = {name: function.__globals__ for function in writers for name in names_in(function, "LOAD_GLOBAL", "STORE_GLOBAL")}
        self._links = [
            (function.__globals__, name, sources[name])
            for function in readers
            for name in names_in(function, "LOAD_GLOBAL") - own
            if name in assigned or (name in sources and _is_common(sources[name].get(name)))
        ]

    def update(self) -> None:
        """Call this before the rule acts."""
        for variables, name, source in self._links:
            if name in source:
                variables[name] = source[name]


def _is_common(value: object) -> bool:
    """An environment may be one more copy, and is left to binding.py."""
    return is_shareable(value) and not isinstance(value, gymnasium.Env)


def _of_script(objects: Iterable[Any]) -> list[types.FunctionType]:
    return [one for one in objects if isinstance(one, types.FunctionType) and one.__module__ == "__main__"]
