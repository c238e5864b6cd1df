"""What the user's script, or the cells of a notebook, assign to."""

from __future__ import annotations

import ast
import contextlib
import inspect
import re
import sys
import types
from collections.abc import Iterator

from .._spaces import bridge


class Assigned:
    """`words` has all names in the targets, such as the three of `shop.RULES["fee"] = 3`."""

    def __init__(self) -> None:
        nodes = [node for tree in _script() for node in ast.walk(tree) if isinstance(node, (ast.Attribute, ast.Subscript))]
        targets = [node for node in nodes if isinstance(node.ctx, ast.Store) and not ast.unparse(node).startswith("self.")]
        self.words = {word for node in targets for word in re.findall(r"\w+", ast.unparse(node))}
        self._attributes: set[tuple[int, str]] = set()
        self._objects: set[int] = set()
        for target in targets:
            self._follow(target)

    def has(self, holder: object, name: str) -> bool:
        """Whether a target is this very attribute, or lies within its value."""
        return (id(holder), name) in self._attributes or id(vars(holder)[name]) in self._objects

    def _follow(self, node: ast.expr) -> object:
        """Notes what `node` passes through, and returns its value where that can be read without running code."""
        if isinstance(node, ast.Name):
            value = vars(sys.modules["__main__"]).get(node.id, sys.modules.get(node.id))
            if value is not None and not isinstance(value, (type, types.ModuleType)):
                self._objects.add(id(value))
            return value
        holder = self._follow(node.value) if isinstance(node, (ast.Attribute, ast.Subscript)) else None
        if holder is None or not isinstance(node, ast.Attribute):
            return None
        self._attributes.add((id(holder), node.attr))
        return inspect.getattr_static(holder, node.attr, None)


def _script() -> Iterator[ast.AST]:
    main = sys.modules.get("__main__")
    yield bridge("files").parse(getattr(main, "__file__", None) or "")
    for cell in getattr(main, "_ih", ()):
        with contextlib.suppress(SyntaxError):
            yield ast.parse(cell)
