"""Reads the whole floats, the tuples and the keys that are not texts among an environment's arguments, which JSON lacks (envs/identity/arguments/kinds.ts)."""

from __future__ import annotations

import json
from typing import Any

KEY = "python key "


def with_kinds(value: dict[str, Any]) -> Any:
    """An `object_hook` for `json.loads`."""
    if isinstance(number := value.get("python float"), (int, float)):
        return float(number)
    if isinstance(items := value.get("python tuple"), list):
        return tuple(items)
    return {json.loads(name.removeprefix(KEY), object_hook=with_kinds) if name.startswith(KEY) else name: one for name, one in value.items()}
