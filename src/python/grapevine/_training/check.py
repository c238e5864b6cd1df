"""Whether the workers' copies play as the user's environment does. The bridge's life/rehearsal.py plays them, and the daemon's code compares the plays."""

from __future__ import annotations

import os
import pickle
import re
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np

from .._spaces import bridge
from .command import Message
from .display import Display
from .environment import OF_DAEMON, SAME_BUILT_IN, Environment
from .pickling import Original

FLOAT32_MAX = float(np.finfo(np.float32).max)

# Where Gymnasium has the environments of SAME_BUILT_IN.
BUILT_IN_PACKAGE = "gymnasium.envs.classic_control"

# The names of the number of instances, and the value 1 for one of them in YAML or JSON.
COUNTS = ("environments", "n_envs", "num_envs")
ONE_IN_CONFIG = re.compile(rf"({'|'.join(COUNTS)})['\"]?\s*[:=]\s*1\b".encode())


def may_play(request: Message, is_new: bool) -> bool:
    """False if the run may have a single instance, which gets no action that training did not choose (envs/host/grants.ts).

    The check begins before the daemon has read the settings. In a run that is joined or continued, the run's sample checks the workers' copy.
    """
    counts = [request["keywords"][name] for name in COUNTS if request["keywords"].get(name) is not None]
    if counts:
        return is_new and counts[-1] != 1
    config = request["config"]
    # A pipe can be read only once, and the daemon reports a file that cannot be read.
    is_readable = config is not None and os.path.isfile(config) and os.access(config, os.R_OK)
    return is_new and (config is None or (is_readable and not ONE_IN_CONFIG.search(Path(config).read_bytes().replace(b"\0", b""))))


class CopyCheck:
    """`begin` before the daemon hears of the environment, and `plays` after its rehearsal. `notes`: the folder that its workers write to."""

    def __init__(self, environment: Environment, notes: Path) -> None:
        self._environment, self._notes = environment, notes
        self._original = _of_id(environment.source) if isinstance(environment.source, str) else environment.source.original
        self._own: Any = None

    def begin(self) -> None:
        if self._original is None:
            return
        if any(mark in str(self._environment.options) for mark in ("{index", "{role}")):
            self._own = "each instance has its own arguments"
        else:
            self._own = self._play(None)
        if not isinstance(self._own, str):
            (self._notes / bridge("caller").ASKED).write_bytes(pickle.dumps((self._lengths(), not self._original.has_instance)))

    def plays(self, display: Display) -> Message | None:
        """What the daemon compares (session/train/compared-copy.ts), or None if there is nothing to compare or no value differs."""
        name, own = self._environment.name.removesuffix("-env"), self._own
        path = self._notes / bridge("caller").ANSWERED
        copy = pickle.loads(path.read_bytes()) if path.exists() else None
        # A built-in environment has no Python worker, and plays as Gymnasium's unchanged code does.
        if self._environment.source in SAME_BUILT_IN and own and not isinstance(own, str):
            copy = self._play(self._lengths(), unchanged=True)
        skipped = next((one for one in (own, copy) if isinstance(one, str)), None)
        if not skipped and own and copy and _bytes_of(own) != _bytes_of(copy):
            again = self._play(self._lengths())
            if not isinstance(again, str):
                return {"name": name, "failure": copy.failure, "own": _episodes(own), "again": _episodes(again), "copy": _episodes(copy)}
            skipped = again
        if skipped and own:
            display.line(f"The workers' copy of {name} was not compared with yours: {skipped}.")
        return None

    def _lengths(self) -> tuple[int, int]:
        return len(self._own.steps), len(self._own.episodes)

    def _play(self, lengths: tuple[int, int] | None, unchanged: bool = False) -> Any:
        """`unchanged`: the fork imports Gymnasium's environments again, without what this process did to them."""
        original = self._original
        assert original is not None
        options = bridge("life.rehearsal").of_constructor(self._environment.options)
        arguments = {name: value for name, value in options.items() if name not in OF_DAEMON}

        def create() -> Any:
            if unchanged:
                for module in [name for name in sys.modules if name.startswith(BUILT_IN_PACKAGE)]:
                    del sys.modules[module]
                vars(sys.modules["gymnasium.envs"]).pop(BUILT_IN_PACKAGE.rpartition(".")[2], None)
            chance = bridge("life.chance")
            chance.copied.clear()
            chance.copied[None] = dict(enumerate(original.generators))
            chance.seed_copied()
            return original.create(**arguments)

        played = bridge("life.rehearsal").rehearse(create, 0, lengths, not original.has_instance)
        return played if isinstance(played, str) or played.steps else f"another instance {played.failure}"


def _of_id(source: str) -> Original | None:
    """What `make` gives for an id in this process. None where the environment's package is not imported, so that nothing can have changed it."""
    gymnasium = sys.modules.get("gymnasium")
    if gymnasium is None or not (source.startswith("gym:") or source in SAME_BUILT_IN):
        return None
    tasks, env_id = bridge("tasks"), source.removeprefix("gym:")
    spec = gymnasium.registry.get(env_id) or bridge("agents.zoo").find(env_id)
    module = "" if spec is None else tasks.maker_of(spec)
    if module not in sys.modules and module.rpartition(".")[0] not in sys.modules:
        return None
    return Original(lambda **arguments: tasks.by_id(gymnasium, env_id, None).make(arguments, None), [], False)


def _episodes(played: Any) -> dict[str, Any]:
    """A play in the form that the daemon compares (`Played` in envs/rehearsal/sample/compare.ts). A value that is not a finite 32-bit float is left out."""
    episodes: list[dict[str, Any]] = []
    for step in _all_steps(played):
        if "reward" not in step:
            episodes.append({"frames": []})
        numbers = {name: values.astype(float).tolist() for name, values in step.items()}
        episodes[-1]["frames"].append({name: [value if abs(value) <= FLOAT32_MAX else None for value in values] for name, values in numbers.items()})
    return {"episodes": episodes}


def _all_steps(played: Any) -> Sequence[dict[str, Any]]:
    return [*played.steps, *(step for episode in played.episodes for step in episode)]


def _bytes_of(played: Any) -> list[bytes]:
    return [values.tobytes() for step in _all_steps(played) for values in step.values()]
