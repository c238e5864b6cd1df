"""`now.set_attr` and `now.env_method`: writes the file that the workers follow (the bridge's attributes.py), and that a launcher copies to its hosts."""

from __future__ import annotations

import contextlib
import difflib
import json
from collections.abc import Iterator
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from .._spaces import bridge
from .files import write_whole

# Of all values as JSON, which every worker and host reads again after each change.
MOST_BYTES = 2**20

# A method's calls are kept, and repeated in new instances, while they are this few and each is this small as JSON.
KEPT_CALLS, KEPT_BYTES = 100, 1_000

# The ending of a method's name in the file.
METHOD = "()"

# Of the callback that is running. Statistics stay plain data, which people log and pickle.
CURRENT: ContextVar[Curriculum] = ContextVar("curriculum")


class Curriculum:
    """`notes`: the folder of the workers' notes."""

    def __init__(self, path: Path, notes: Path) -> None:
        self.path, self._notes = path, notes
        self.values: dict[str, Any] = bridge("attributes").stored(path) if path.exists() else {}
        #: The number of calls up to the last one that changed the environment.
        self.changed_at = 0

    def call(self, name: str, args: tuple[Any, ...], kwargs: dict[str, Any]) -> None:
        self.set(f"{name}{METHOD}", (args, kwargs))

    def set(self, name: str, value: Any) -> None:
        name = str(name)
        self._require_known(name)
        try:
            plain = bridge("attributes").encoded(value)
        except TypeError as error:
            kinds = "numbers, text, None, NumPy arrays, and lists, tuples, sets and dictionaries of them"
            raise TypeError(f"set_attr takes {kinds}, and the value of {name!r} has a {error}; let the environment build that from plain values.") from None
        calls, before, *kept = self.values.get(name, [0, None])
        earlier = kept[0] if kept else []
        is_kept = name.endswith(METHOD) and calls == len(earlier) + 1 and calls < KEPT_CALLS and len(json.dumps(before)) <= KEPT_BYTES
        entry = [calls + 1, plain, [*earlier, before]] if is_kept else [calls + 1, plain]
        # Setters run in the order of the last calls.
        values = {**{other: kept for other, kept in self.values.items() if other != name}, name: entry}
        if len(json.dumps(values)) > MOST_BYTES:
            raise ValueError(f"With {name!r}, the values of set_attr are larger than {MOST_BYTES >> 20} MiB; set an index into the environment's own data.")
        if name.endswith(METHOD) or name not in self.values or json.dumps(self.values[name][1]) != json.dumps(plain):
            self.changed_at = sum(count for count, *_ in values.values())
        self.values = values

    @contextlib.contextmanager
    def open(self) -> Iterator[None]:
        """Around a callback. What it sets is written afterwards, so that an instance gets those values together."""
        before, token = self.values, CURRENT.set(self)
        try:
            yield
        finally:
            CURRENT.reset(token)
        if self.values is not before:
            write_whole(self.path, json.dumps(self.values).encode())

    def _require_known(self, name: str) -> None:
        note = self._notes / bridge("caller").ATTRIBUTES
        if not note.exists():
            raise TypeError("set_attr needs a custom environment, and this one is built in; for an id, give gymnasium.make(ID).")
        names = json.loads(note.read_bytes())
        if names is not None and name not in names:
            close = difflib.get_close_matches(str(name), [one for one in names if one.endswith(METHOD) == name.endswith(METHOD)], 1)
            if name.endswith(METHOD):
                nearby = f"; did you mean {close[0]}?" if close else "."
                raise AttributeError(f"The environment and its wrappers have no method {name}{nearby}")
            advice = f"did you mean {close[0]!r}?" if close else "create it in __init__."
            raise AttributeError(f"The environment and its wrappers have no attribute {name!r} that can be set; {advice}")
