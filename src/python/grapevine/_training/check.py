"""Whether the workers' copies play as the user's environment does. The bridge's life/rehearsal.py plays them."""

from __future__ import annotations

import pickle
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np

from .display import Display
from .environment import OF_DAEMON, SAME_BUILT_IN, Environment
from .pickling import Original
from .values import bridge

# Workers compute with one thread, so sums may be rounded differently.
TOLERANCE = 1e-5

# Where Gymnasium has the environments of SAME_BUILT_IN.
BUILT_IN_PACKAGE = "gymnasium.envs.classic_control"


class CopyCheck:
    """`begin` before the daemon hears of the environment, and `report` once it is ready. `notes`: the folder that its workers write to."""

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

    def report(self, display: Display) -> None:
        name, own = self._environment.name.removesuffix("-env"), self._own
        path = self._notes / bridge("caller").ANSWERED
        copy = pickle.loads(path.read_bytes()) if path.exists() else None
        # A built-in environment has no Python worker, and plays as Gymnasium's unchanged code does.
        if self._environment.source in SAME_BUILT_IN and own and not isinstance(own, str):
            copy = self._play(self._lengths(), unchanged=True)
        skipped = next((one for one in (own, copy) if isinstance(one, str)), None)
        if not skipped and own and copy and (difference := _difference(own, copy)):
            again = self._play(self._lengths())
            if isinstance(again, str) or _difference(own, again):
                skipped = again if isinstance(again, str) else "it does not repeat itself with the same seed"
            else:
                display.warn(
                    f"The workers' copy of {name} differs from yours: with the same seed and actions, {difference}. Training and evaluate() use the copy. "
                    "Something that this process changed did not reach the workers, such as a value in an installed package or an attribute that "
                    "pickling drops. Make that change in a function that creates the environment, and give that: grapevine.train(make_env)."
                )
        if skipped and own:
            display.line(f"The workers' copy of {name} was not compared with yours: {skipped}.")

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


def _all_steps(played: Any) -> Sequence[dict[str, Any]]:
    return [*played.steps, *(step for episode in played.episodes for step in episode)]


def _difference(own: Any, copy: Any) -> str | None:
    """The first, in words."""
    episode = step = 0
    for ours, theirs in zip(_all_steps(own), _all_steps(copy)):
        episode, step = (episode, step + 1) if "reward" in ours else (episode + 1, 0)
        where = f"in step {step} of episode {episode}" if step else f"in episode {episode}"
        for name, here in ours.items():
            there = theirs.get(name, np.zeros(0))
            if here.size != there.size:
                return f"{name} {where} has {here.size} values here and {there.size} there"
            if here.tobytes() != there.tobytes():
                for at in np.flatnonzero(~np.isclose(here, there, TOLERANCE, TOLERANCE, equal_nan=True)):
                    return f"{name}{f'[{at}]' if here.size > 1 else ''} {where} is {here[at]} here and {there[at]} there"
    return f"only the copy {copy.failure}" if copy.failure else None
