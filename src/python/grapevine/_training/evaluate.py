"""`grapevine.evaluate`: several policies and rules on the same episodes, as `grapevine eval` plays them."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import numpy as np

from ..policy import Policy
from . import saved
from .command import answer, log
from .environment import Environment, EnvLike, environment_of
from .rules import in_python, is_in_python, is_rule_file, rule_flag, rule_name
from .statistics import info_metrics, played_episodes


@dataclass(frozen=True)
class EvaluationRow:
    """One player in one situation."""

    player: str
    #: The values of `vary` in this row.
    situation: Mapping[str, Any]
    mean: float
    #: The standard deviation of the returns, and the standard error of their mean.
    std: float
    error: float
    success_rate: float | None
    #: Means of the other numbers in the last `info` of an episode.
    info: Mapping[str, float]
    #: For each of those numbers that comes at every step, such as a cost: the mean of its sums over an episode.
    info_sums: Mapping[str, float] = field(default_factory=dict, kw_only=True)
    #: The return minus the baseline's, paired by episode, and its 95 % confidence interval. None in the baseline's own row.
    difference: float | None
    interval: tuple[float, float] | None
    #: "better" or "worse" if the interval lies on one side of 0, and otherwise "unclear".
    verdict: str | None
    returns: list[float] = field(repr=False)
    lengths: list[int] = field(repr=False)
    #: These are as in the result of `Policy.evaluate`.
    seeds: list[int | None] = field(repr=False)
    cut: list[int] = field(repr=False)
    broken: list[int] = field(repr=False)
    too_few_episodes: bool


@dataclass(frozen=True)
class EvaluationTable:
    """The result of `grapevine.evaluate`. It prints as a table, and `pandas.DataFrame(table.rows)` reads its rows."""

    rows: list[EvaluationRow]
    #: The player against which the others are measured.
    baseline: str
    text: str

    def __repr__(self) -> str:
        return self.text


def evaluate(
    players: Mapping[str, Any],
    episodes: int = 100,
    *,
    baseline: Any = None,
    vary: Mapping[str, Iterable[Any]] | None = None,
    deterministic: bool | None = None,
    seed: int | None = None,
    env: EnvLike | None = None,
    env_kwargs: Mapping[str, Any] | None = None,
    n_envs: int | None = None,
    accept: saved.Accepted = None,
) -> EvaluationTable:
    """Plays several policies and rules on the same episodes, and compares each with a baseline.

    >>> print(grapevine.evaluate({"ppo": ppo, "sac": sac}, baseline=pid, vary={"weather": ["mild", "cold"]}))

    players: by name, each a policy, the path of a policy or a data folder, or a rule as `record` takes it
    baseline: the player against which the others are measured; by default the first
    vary: keyword arguments of the environment, each with several values. All players are evaluated in every combination
    env: by default that of the first policy's training. The other arguments are those of `Policy.evaluate`
    """
    if not isinstance(players, Mapping) or not all(isinstance(name, str) for name in players):
        raise TypeError('evaluate() takes its players by name, such as {"ppo": policy, "pid": pid}.')
    named = list(players.items())
    if baseline is not None:
        first = next((one for one in named if one[1] is baseline), None) or (_name_of(baseline), baseline)
        named = [first, *(one for one in named if one is not first)]
    policy = next((player for _, player in named if isinstance(player, Policy)), None)
    data_dir = None if policy is None else policy.data_dir
    environment = _environment(policy, env, env_kwargs)
    if environment is not None and any(_is_rule(player) and is_in_python(player) for _, player in named):
        environment = in_python(environment)
    varied = [f"--vary=env.{name.removeprefix('env.')}={_listed(name, values)}" for name, values in (vary or {}).items()]

    def words(folder: Path) -> list[str]:
        paths = [_path_of(player, name, folder / str(at), environment) for at, (name, player) in enumerate(named)]
        how = saved.playing_flags(episodes, deterministic, seed, n_envs, accept, data_dir)
        return ["eval", *paths, f"--names={json.dumps([name for name, _ in named])}", *varied, *how, *saved.environment_flags(environment, folder)]

    said = answer(words, data_dir=data_dir).said
    for note in said["notes"]:
        log.warning("Grapevine: %s", note)
    return EvaluationTable([_row_of(row) for row in said["rows"]], said["baseline"], said["text"])


def _is_rule(player: Any) -> bool:
    return is_rule_file(player) or not isinstance(player, (Policy, str, os.PathLike))


def _name_of(player: Any) -> str:
    return rule_name(player) if _is_rule(player) else "baseline" if isinstance(player, Policy) else os.fspath(player)


def _environment(policy: Policy | None, env: EnvLike | None, env_kwargs: Mapping[str, Any] | None) -> Environment | None:
    """None if only the policies' files name it."""
    if policy is not None:
        return saved.played_in(policy._env if env is None else env, env_kwargs, policy.facts)
    if env is None and env_kwargs:
        raise TypeError("env_kwargs needs env= where the policies are given by their paths.")
    return None if env is None else environment_of(env, env_kwargs)


def _path_of(player: Any, name: str, folder: Path, environment: Environment | None) -> str:
    folder.mkdir()
    if isinstance(player, Policy):
        player.save(folder / "policy.safetensors")
        return str(folder / "policy.safetensors")
    return rule_flag(player, folder, environment, name)


def _listed(name: str, values: Iterable[Any]) -> str:
    try:
        is_list = not isinstance(values, (str, bytes, Mapping))
        texts = [json.dumps(value.item() if isinstance(value, np.generic) else value, ensure_ascii=False, allow_nan=False) for value in values]
    except (TypeError, ValueError):
        is_list, texts = False, []
    if not is_list or not texts:
        raise TypeError(f'vary["{name}"] must be a list of numbers, texts or lists of those, such as ["mild", "cold"], not {values!r:.100}.')
    return ",".join(texts)


def _row_of(said: Mapping[str, Any]) -> EvaluationRow:
    difference = said["difference"]
    interval = None if difference is None or difference["low"] is None else (float(difference["low"]), float(difference["high"]))
    return EvaluationRow(
        said["player"],
        said["situation"],
        mean=float(said["mean"]),
        std=float(said["std"]),
        error=float(said["error"]),
        **info_metrics(said),
        difference=difference and float(difference["mean"]),
        interval=interval,
        verdict=difference and difference["verdict"],
        **played_episodes(said),
    )
