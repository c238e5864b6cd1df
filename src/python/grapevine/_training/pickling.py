"""
Writes an environment that no file or id names as a file for `--env`, with cloudpickle. The bridge's pickled.py loads it.

The file's first line states its digest, which stands for the file wherever peers and checkpoints compare environments (envs/files/digest.ts).
"""

from __future__ import annotations

import base64
import hashlib
import io
import marshal
import os
import pathlib
import sys
import types
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .files import write_whole
from .fingerprint import Fingerprint, below, names_in

# Hex digits of the digest in the name of the file's folder: 64 bits tell accidents apart.
DIGEST_DIGITS = 16

# Characters of a text in the code that may name a file.
PATH_CHARACTERS_MAX = 200

TEMPLATE = '''\
# grapevine-digest: {digest}
"""An environment that grapevine.train pickled. Commands take this file as --env; do not edit it."""

from grapevine_bridge.pickled import load

make = load(__file__, digest={short!r}, python={python!r}, folder={folder!r}, paths={paths!r}, payload="{payload}")


def mentioned():
    """Never called. What the pickled code imports and names later is found here, and counts among the environment's files."""
{imports}    return {texts!r}
'''


@dataclass(frozen=True)
class Pickled:
    """`name`: of the environment's class, where one was met."""

    digest: str
    text: str
    name: str | None

    def write(self, folder: pathlib.Path, stem: str) -> pathlib.Path:
        """Below `folder`, whole or not at all, and for this user only."""
        path = folder / "environments" / self.digest / f"{stem}.py"
        for part in (folder, path.parent):
            part.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_whole(path, self.text.encode(), 0o600)
        return path


def pickled(create: Callable[..., Any], folder: str | None = None) -> Pickled:
    """`folder`: of the environment's files; by default the script's, or a notebook's working directory. Raises what pickling raises."""
    import cloudpickle  # type: ignore[import-untyped]

    root = folder or script_folder()

    class Pickler(cloudpickle.Pickler):  # type: ignore[misc]
        def persistent_id(self, value: object) -> tuple[bool, str] | None:
            """Paths into the folder, which has another place on a host."""
            is_path = isinstance(value, pathlib.Path)
            rest = below(str(value), root) if is_path or type(value) is str else None
            return None if rest is None else (is_path, rest)

        def reducer_override(self, value: object) -> Any:
            """Code keeps its file's name for tracebacks, which newer versions of cloudpickle leave out. Linux has no WindowsPath."""
            if type(value) is pathlib.WindowsPath:
                return pathlib.Path, (value.as_posix(),)
            return (marshal.loads, (marshal.dumps(value),)) if isinstance(value, types.CodeType) else super().reducer_override(value)

    data = io.BytesIO()
    Pickler(data).dump(create)
    found = Fingerprint(create, root)
    digest = hashlib.sha256(found.digest.encode()).hexdigest()
    texts = {one for code in found.code for one in code.co_consts if isinstance(one, str) and len(one) <= PATH_CHARACTERS_MAX}
    modules = sorted(name for name in names_in(found.code, "IMPORT_NAME") if name)
    text = TEMPLATE.format(
        digest=digest,
        short=digest[:DIGEST_DIGITS],
        python="{}.{}".format(*sys.version_info[:2]) if found.code else None,
        folder=root,
        paths=[_from(root, os.path.abspath(path)) for path in [root, *sys.path] if isinstance(path, str)],
        payload=base64.b64encode(data.getvalue()).decode(),
        imports="".join(f"    import {name}\n" for name in modules),
        texts=sorted(texts),
    )
    return Pickled(digest[:DIGEST_DIGITS], text, found.environments[0].__name__ if found.environments else None)


def script_folder() -> str:
    main = sys.modules.get("__main__")
    file = getattr(main, "__file__", None)
    # With `python -m`, and under a console script such as pytest, the file is a tool's.
    is_script = isinstance(file, str) and file.endswith(".py") and getattr(main, "__spec__", None) is None
    return os.path.dirname(os.path.abspath(str(file))) if is_script else os.getcwd()


def _from(folder: str, path: str) -> str:
    rest = below(path, folder)
    return path if rest is None else f".{rest}"
