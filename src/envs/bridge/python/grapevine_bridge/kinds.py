"""Reads the whole floats and tuples among an environment's arguments, which JSON lacks (envs/python/tasks/kinds.ts)."""

from __future__ import annotations

from typing import Any


def with_kinds(value: dict[str, Any]) -> Any:
    """An `object_hook` for `json.loads`."""
    if isinstance(number := value.get("python float"), (int, float)):
        return float(number)
    return tuple(items) if isinstance(items := value.get("python tuple"), list) else value
