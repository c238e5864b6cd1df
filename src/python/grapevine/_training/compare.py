"""`grapevine.compare`: one `grapevine compare` for one call. cli/compare/request.ts defines the request, and sim/compare/rankings.ts the result."""

from __future__ import annotations

import contextlib
import dataclasses
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from .command import Command, Message
from .display import Display
from .environment import Environment, EnvLike, environment_of
from .errors import TrainingError, with_class_names
from .rankings import Comparison, comparison_of
from .signals import before_termination
from .train import _plain, _whole


def compare(
    env: EnvLike,
    steps: float | None = None,
    *,
    algo: str | Sequence[str] | None = None,
    vary: Mapping[str, Sequence[Any]] | None = None,
    seeds: int = 3,
    env_kwargs: Mapping[str, Any] | None = None,
    vector: bool = False,
    hosts: str | os.PathLike[str] | Sequence[str] | None = None,
    jobs: int | None = None,
    results: str | os.PathLike[str] = "compare.jsonl",
    verbose: bool = True,
    **settings: Any,
) -> Comparison:
    """Trains each combination of settings with several seeds, and ranks the settings. The same call resumes, and Ctrl-C returns the runs so far.

    >>> comparison = grapevine.compare(Room, steps=20_000, algo=["ppo", "sac"], vary={"gamma": [0.9, 0.99]}, seeds=5, hosts=["a:4", "b:4"])
    >>> policy = grapevine.load_policy(comparison.rankings[0].best.policy_file)

    env, env_kwargs, vector: as for `train`
    steps: the environment steps of each run
    algo: the algorithms to compare; by default the one that `train` would choose
    vary: the values to try, for hyperparameters and for the environment's arguments: {"learning_rate": [1e-3, 3e-4], "env.weather": ["mild", "cold"]}
    seeds: the number of runs of each setting
    hosts: further machines as for `train`, where "a:4" trains four runs at a time
    jobs: the runs at a time on this machine; by default one for each core, and 0 leaves all runs to `hosts`
    results: the file that keeps the results. The runs' data folders lie beside it, by default in compare-runs
    verbose: print the progress and the tables
    settings: hyperparameters of all runs; `cores` of each run (1); the `episodes` that score a run; files for the curves, `csv` and `svg`; the first
        `seed`; and train's `minutes`, `until`, `threshold`, `preset`, `search`, `eval_every`, `deterministic`, `accept`, `requirements`, `env_vars`,
        `include` and `exclude`

    A run that fails is listed among its setting's `failures`. Raises TypeError or ValueError for a wrong call, before any run begins.
    """
    file = Path(results).expanduser().absolute()
    named = {"steps": None if steps is None else _whole("steps", steps), "algo": algo, "seeds": seeds, "hosts": hosts or None, "jobs": jobs, "results": file}
    keywords = {name: _plain(name, value) for name, value in {**named, **settings}.items() if value is not None or name in settings}
    # A class or function is pickled into the runs' folder, where `grapevine eval --env` can name it.
    folder = file.with_name(f"{file.name.removesuffix('.jsonl')}-runs")
    environment = environment_of(env, env_kwargs, vector).stored_in(folder)
    request = {"vary": _varied(vary or {}, environment), "keywords": keywords, "set": environment.sets(), "threshold": environment.threshold}
    display = Display(bool(verbose), None)
    with contextlib.closing(display), Command(["compare", "--attached"], display.printed) as command, before_termination(command.terminate):
        command.say({**request, "env": environment.env_flag(folder)})
        found: list[Message] = []
        try:
            _follow(command, display, found)
        except KeyboardInterrupt:
            command.hang_up()
            _follow(command, display, found)
            if not found:
                raise
        if not found:
            raise command.failure() or TrainingError("The comparison was stopped before it had a result.")
        return comparison_of(found[0])


def _follow(command: Command, display: Display, found: list[Message]) -> None:
    """Shows what the command says until it has ended, and appends its result to `found`."""
    for message in command.messages():
        if message["event"] == "line":
            display.line(message["text"])
        elif message["event"] == "warning":
            display.warn(with_class_names(message["message"]))
        elif message["event"] == "comparison":
            found.append(message)


def _varied(vary: Mapping[str, Sequence[Any]], environment: Environment) -> dict[str, Any]:
    """The values of `vary` for the request, with those of the environment's arguments written as `--set` takes them."""
    example = 'vary={"gamma": [0.9, 0.99]}'
    if not isinstance(vary, Mapping):
        raise TypeError(f"vary must be a dictionary, as in {example}, not {vary!r}.")

    def written(value: Any) -> str:
        # JSON has no tuples, and the daemon also reads Python's literals.
        if isinstance(value, tuple):
            return repr(tuple(_plain("vary", value)))
        return dataclasses.replace(environment, options={"value": _plain("vary", value)}).sets()[0].partition("=")[2]

    varied: dict[str, Any] = {}
    for name, values in vary.items():
        if isinstance(values, (str, Mapping)) or not hasattr(values, "__len__") or len(values) == 0:
            raise TypeError(f"vary needs a list of the values to try for {name}, as in {example}, not {values!r}.")
        varied[name] = [written(value) if name.startswith("env.") else _plain(name, value) for value in values]
    return varied
