"""
Writes an environment that no file or id names as a file for `--env`, with cloudpickle. The bridge's pickled.py loads it.

The file's first line states its digest, which stands for the file wherever peers and checkpoints compare environments (envs/identity/files/digest.ts).
The next two are those of upgrade.py, and the fourth has what origin.py found.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import pathlib
import pickle
import sys
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from .._spaces import bridge
from .changes import Changes
from .files import write_whole
from .fingerprint import Fingerprint, below, names_in
from .origin import origin_of
from .sameness import Sameness, is_opaque
from .surroundings import OwnModules, is_users, registrations
from .upgrade import as_stored, digest_lines
from .values import is_data, is_generator

# Hex digits of the digest in the name of the file's folder: 64 bits tell accidents apart.
DIGEST_DIGITS = 16

# Characters of a text in the code that may name a file.
PATH_CHARACTERS_MAX = 200

TEMPLATE = '''\
# grapevine-digest: {digest}
{digests}
# origin: {origin}
"""An environment that grapevine.train pickled. Commands take this file as --env; do not edit it."""

from grapevine_bridge.pickled import load

PAYLOAD, BEFORE = "{payload}", "{before}"

make = load(__file__, digest={short!r}, python={python!r}, folder={folder!r}, paths={paths!r}, payload=PAYLOAD, before=BEFORE)


def mentioned():
    """Never called. What the pickled code imports and names later is found here, and counts among the environment's files."""
{imports}    return {texts!r}
'''


class Original(NamedTuple):
    """What was pickled, in this process."""

    create: Callable[..., Any]
    generators: list[Any]
    has_instance: bool


@dataclass(frozen=True)
class Pickled:
    """`name`: of the environment's class, where one was met."""

    digest: str
    text: str
    name: str | None
    original: Original | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        """A policy holds this, and the plain pickle module must be able to write it."""
        return Pickled, (self.digest, self.text, self.name)

    def as_vector(self, size: int | None) -> Pickled:
        """For a function of the number of environments. `size`: the only number that it can make, if there is one."""
        assert self.original is not None
        task = bridge("vectors.task").VectorTask(self.original.create, size)
        original = Original(lambda **arguments: task.make(arguments, None), self.original.generators, self.original.has_instance or bool(size))
        return replace(self, text=f"{self.text}\n\nvector, make.vector_size = True, {size}\n", original=original)

    def stored_in(self, folder: pathlib.Path, stem: str) -> Pickled:
        """With the digest by which the runs in `folder` know this environment."""
        digest, text = as_stored(folder, stem, self.digest, self.text)
        return replace(self, digest=digest, text=text)

    def write(self, folder: pathlib.Path, stem: str) -> pathlib.Path:
        """Below `folder`, whole or not at all, and for this user only."""
        path = folder / "environments" / self.digest / f"{stem}.py"
        for part in (folder, path.parent):
            part.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_whole(path, self.text.encode(), 0o600)
        return path


def pickled(create: Callable[..., Any], folder: str | None = None, options: object = None, played: object = None) -> Pickled:
    """
    `folder`: of the environment's files; by default the script's, or a notebook's working directory. `options`: arguments that come through the daemon,
    which may name a registered id. `played`: the instance that a pickled rule will play. Raises what pickling raises.
    """
    from .pickler import Pickler

    root = folder or script_folder()
    pickler = Pickler(root, played)
    pickler.dumps(options)
    data = pickler.dumps(create)
    has_instance = pickler.has_instance
    lines_of = digest_lines(create, root)
    values, specs, counted, changes = _surroundings(pickler)
    surroundings = pickler.dumps((values, specs))
    shared = pickler.drawn
    if has_instance and pickler.generators:
        # The instances of a process have one class, and so share what its code draws from.
        pickler.dumps(sorted(pickler.classes, key=repr))
        shared |= pickler.drawn
    found = Sameness([create, counted] if counted else create, root, changes)
    digest = _digest(found)
    texts = {one for code in found.code for one in code.co_consts if isinstance(one, str) and len(one) <= PATH_CHARACTERS_MAX}
    modules = sorted(name for name in names_in(found.code, "IMPORT_NAME") if name)
    text = TEMPLATE.format(
        digest=digest,
        digests=lines_of(digest),
        origin=json.dumps(origin_of(create, values, names_in(found.code, "LOAD_GLOBAL"))),
        short=digest[:DIGEST_DIGITS],
        python="{}.{}".format(*sys.version_info[:2]) if found.code else None,
        folder=root,
        paths=[_from(root, os.path.abspath(path)) for path in [root, *sys.path] if isinstance(path, str)],
        payload=base64.b64encode(data).decode(),
        before=base64.b64encode(pickle.dumps((dict(enumerate(pickler.generators)), shared, surroundings))).decode(),
        imports="".join(f"    import {name}\n" for name in modules),
        texts=sorted(texts),
    )
    name = found.environments[0].__name__ if found.environments else None
    return Pickled(digest[:DIGEST_DIGITS], text, name, Original(create, pickler.generators, has_instance))


def _surroundings(pickler: Any) -> tuple[list[Any], list[Any], list[Any], Changes]:
    """The values and registrations for what `pickler` has met, and those of them that tell one environment from another."""

    def can_pickle(value: object) -> bool:
        try:
            pickler.dumps(value)
        except Exception:  # noqa: BLE001
            # The worker keeps what its import gives, and check.py reports it if that plays differently.
            return False
        return True

    own = OwnModules()
    specs: dict[str, Any] = {}
    # Pickling a registration adds its id to the words.
    words_before = set(pickler.words)
    # A registered environment may make another one.
    while True:
        own.add(pickler.modules, True)
        own.add(pickler.later_modules, False)
        words = own.words | pickler.words
        more = {spec.id: spec for spec in registrations(words) if spec.id not in specs}
        if not more:
            break
        specs.update({name: spec if can_pickle(spec) else None for name, spec in more.items()})
    changes = Changes([*pickler.classes, *own.classes()], own.trees)
    values = []
    for holder, name, value in own.values(changes):
        if can_pickle((holder, name, value)):
            values.append((holder, name, value))
        elif name in words and own.is_replaced(holder, name, changes):
            raise pickle.PicklingError(f"{holder.__name__}.{name}, which your script has set to a value of the type {type(value).__name__}")
    counted: list[Any] = [
        (holder.__name__, name, changes.lasting(name, value) if changes.has(holder, name) else value)
        for holder, name, value in values
        if (name in words or isinstance(holder, type)) and own.counts(holder, name) and not is_generator(value) and (is_data(value) or not is_opaque(value))
        if not changes.has(holder, name) or changes.lasting(name, value) is not None
    ]
    carried = list(filter(None, specs.values()))
    # Whether an installed package has registered its own yet makes no difference.
    counted += [spec for spec in carried if is_users(spec) and (spec.id in words_before or spec.id in own.words or not isinstance(spec.entry_point, str))]
    return values, carried, counted, changes


def _digest(found: Fingerprint) -> str:
    return hashlib.sha256(found.digest.encode()).hexdigest()


def script_folder() -> str:
    main = sys.modules.get("__main__")
    file = getattr(main, "__file__", None)
    # With `python -m`, and under a console script such as pytest, the file is a tool's.
    is_script = isinstance(file, str) and file.endswith(".py") and getattr(main, "__spec__", None) is None
    return os.path.dirname(os.path.abspath(str(file))) if is_script else os.getcwd()


def _from(folder: str, path: str) -> str:
    rest = below(path, folder)
    return path if rest is None else f".{rest}"
