"""`Swarm(hosts=...)` in the script that the user started: what its daemon needs to run this script on hosts (ProgramScript in src/ports/program.ts)."""

from __future__ import annotations

import ast
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from .. import _daemon
from .._parameters import log
from .._spaces import bridge
from .._training.values import is_own
from .refused import Refused

#: Seconds that the script waits for its copies to reach their `Swarm`. Later ones join while it trains.
JOINING_SECONDS = 120.0

#: Seconds that a launcher may need to stop its hosts, if it has to log in again.
STOPPING_SECONDS = 50.0


def flags_of(name: str, given: str | os.PathLike[str] | Sequence[str | os.PathLike[str]] | None) -> list[str]:
    """A keyword that takes one value or several, as flags."""
    values = given if isinstance(given, Sequence) and not isinstance(given, str) else [] if given is None else [given]
    if not all(isinstance(value, (str, os.PathLike)) for value in values):
        raise TypeError(f"{name} must be a text, a path or a list of them, not {given!r}.")
    return [f"--{name}={os.fspath(value)}" for value in values]


def describe_script(is_first: bool) -> dict[str, Any]:
    """`is_first`: this process has had no other `Swarm`. Raises Refused where running it again would not lead to this one."""
    files, main = bridge("files"), sys.modules["__main__"]
    script = os.path.abspath(getattr(main, "__file__", None) or "")
    if not os.path.isfile(script) or files.INSTALLED.search(script) or Path(script).is_relative_to(Path(os.__file__).parent):
        raise Refused("hosts= runs your script on each host, and a notebook, a prompt or an installed program is none; save the code as train.py, and run: python train.py")
    if not is_first:
        raise Refused("hosts= works only in a script's first Swarm, because hosts run it from its beginning; reuse one Swarm or callback, or start the script once for each run.")
    spec = getattr(main, "__spec__", None)
    is_module = spec is not None and spec.name != "__main__"
    modules = {script: _root_of(spec.name, script) if spec and is_module else os.path.dirname(script), **_own_modules()}
    sources, data = list(modules), set()
    arguments: list[ast.AST] = [ast.Constant(os.path.abspath(word.split("=")[-1]).removeprefix(os.getcwd())) for word in sys.argv[1:]]
    for source in sources:
        nodes = list(ast.walk(files.parse(source)))
        for path in files.imported_by(nodes, source, modules[source]):
            if path not in modules:
                modules[path] = modules[source]
                sources.append(path)
        for folder in {os.getcwd(), modules[script]}:
            data.update(files.named_by([*nodes, *arguments], source, folder, formats=("",)))
    return {
        "words": [*(["-m", spec.name] if spec and is_module else [script]), *sys.argv[1:]],
        "sources": sources,
        "data": sorted(data),
        "importRoots": list(dict.fromkeys(modules.values())),
        "packages": [name for name in files.installed_modules() if name != "grapevine"],
        "client": str(_daemon.HERE),
    }


def report(event: Mapping[str, Any]) -> None:
    """A failure is logged: a warning would end a program that runs with `-W error`, although the other hosts continue."""
    line = "".join(letter if letter.isprintable() or letter == "\n" else " " for letter in f"Grapevine: host {event['host']}: {event['message']}")
    if event["state"] in ("failed", "disconnected"):
        log.warning("%s", line)
    else:
        print(line, file=sys.stderr)


def stop_all(data_dir: str) -> None:
    """For hosts whose launcher has ended without stopping them."""
    words = [*_daemon.command(), "stop", "--all", f"--data-dir={data_dir}"]
    done = subprocess.run(words, env=_daemon.environment("loop"), capture_output=True, encoding="utf-8", errors="replace", check=False)
    if done.returncode != 0:
        log.warning("%s", done.stderr.strip())


def _own_modules() -> dict[str, str]:
    """The files of imported modules that pip did not install, each with the folder from which it is imported."""
    found = {name: getattr(module, "__dict__", {}).get("__file__") for name, module in list(sys.modules.items())}
    paths = {name: os.path.abspath(file) for name, file in found.items() if isinstance(file, str) and os.path.isfile(file)}
    # Half of a package with compiled parts would hide the host's whole one.
    left_out = {"__main__", "__mp_main__", "sitecustomize", *(name.partition(".")[0] for name, path in paths.items() if not path.endswith(".py"))}
    return {path: _root_of(name, path) for name, path in paths.items() if is_own(name) and name.partition(".")[0] not in left_out}


def _root_of(name: str, path: str) -> str:
    depth = name.count(".") + 1 + (os.path.basename(path) == "__init__.py")
    return os.path.abspath(os.path.join(path, *[os.pardir] * depth))
