"""The result of `grapevine.compare`. sim/compare/rankings.ts defines the same fields in camel case."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

Json = Mapping[str, Any]


@dataclass(frozen=True)
class Score:
    """A policy's mean return over whole episodes."""

    mean: float
    #: None for a single episode.
    standard_error: float | None
    episodes: int
    success_rate: float | None
    #: True if the actions were sampled, because only sampled ones beat random and constant actions.
    sampled: bool
    #: The seed with which `evaluate` plays these episodes.
    episode_seed: int


@dataclass(frozen=True)
class ComparedRun:
    seed: int
    score: Score
    #: The run's data folder on this machine.
    data_dir: str
    #: The policy that was scored, as a file for `load_policy`.
    policy_file: str
    host: str
    training_steps: int


@dataclass(frozen=True)
class Gap:
    """How far a setting is behind the first, on the seeds that both have finished."""

    mean: float
    interval: tuple[float, float] | None
    is_clear: bool
    #: The seeds with which a gap of this size would be clear. None if it is clear, or too small to find.
    seeds_needed: int | None
    #: The episodes that each run should play, if the seeds show a gap and the episodes are too few for it.
    episodes_needed: int | None
    #: True if this setting's policy beat the best policy on the fresh episodes.
    leads_on_fresh: bool


@dataclass(frozen=True)
class RankedSetting:
    label: str
    #: The algorithm and the varied values, as text. A text argument of the environment is private, and has its position instead, such as "#2".
    values: Mapping[str, str]
    #: The mean return over the finished seeds, or None if none has finished.
    mean: float | None
    #: The 95 % confidence interval of `mean`, from three seeds on.
    interval: tuple[float, float] | None
    behind: Gap | None
    runs: list[ComparedRun]
    #: The reason of each failed run, by its seed.
    failures: Mapping[int, str]


@dataclass(frozen=True)
class BestPolicy:
    """The policy with the highest score among the runs of the first setting."""

    seed: int
    data_dir: str
    policy_file: str
    #: Its score on episodes that had no part in choosing it, or None if those were not played.
    fresh: Score | None
    export_command: str


@dataclass(frozen=True)
class Ranking:
    #: The environment's arguments for this ranking. It is empty if there is only one ranking.
    situation: str
    #: The settings, best first.
    settings: list[RankedSetting]
    #: The label of the first setting if it is clearly above all others and the fresh episodes agree, and otherwise None.
    winner: str | None
    best: BestPolicy | None


@dataclass(frozen=True)
class Comparison:
    """What `compare` returns. Printing it shows the tables and conclusions."""

    #: A ranking for each combination of the environment's arguments that were varied beside other settings. Otherwise there is one.
    rankings: list[Ranking] = field(repr=False)
    #: The runs that have neither finished nor failed, as after Ctrl-C.
    unfinished: int
    text: str = field(repr=False)

    def __str__(self) -> str:
        return self.text


def comparison_of(message: Json) -> Comparison:
    return Comparison([_ranking(ranking) for ranking in message["rankings"]], message["unfinished"], message["text"])


def _ranking(ranking: Json) -> Ranking:
    best = ranking["best"]
    policy = best and BestPolicy(best["seed"], best["dataDir"], best["policyFile"], best["fresh"] and _score(best["fresh"]), best["exportCommand"])
    return Ranking(ranking["situation"], [_setting(setting) for setting in ranking["settings"]], ranking["winner"], policy)


def _setting(setting: Json) -> RankedSetting:
    score, gap = setting["score"] or {}, setting["behind"]
    return RankedSetting(
        label=setting["label"],
        values=setting["values"],
        mean=score.get("mean"),
        interval=_interval(score),
        behind=gap and Gap(gap["mean"], _interval(gap), gap["isClear"], gap["seedsNeeded"], gap["episodesNeeded"], gap["leadsOnFresh"]),
        runs=[ComparedRun(run["seed"], _score(run), run["dataDir"], run["policyFile"], run["host"], run["trainingSteps"]) for run in setting["runs"]],
        failures={failure["seed"]: failure["reason"] for failure in setting["failures"]},
    )


def _score(score: Json) -> Score:
    return Score(score["mean"], score["standardError"], score["episodes"], score.get("successRate"), score["sampled"], score["episodeSeed"])


def _interval(estimate: Json) -> tuple[float, float] | None:
    interval = estimate.get("interval")
    return None if interval is None else (interval[0], interval[1])
