"""The results that users get: `Statistics` in a callback, the `Summary` of a run, and an `Evaluation`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .curriculum import CURRENT, Curriculum


def info_metrics(said: Mapping[str, Any]) -> dict[str, Any]:
    """The fields `success_rate`, `info` and `info_sums`, from a message of the daemon. Values are converted to float, because JSON writes 1.0 as 1."""
    rate = said.get("successRate")
    info, sums = ({name: float(mean) for name, mean in said.get(key, {}).items()} for key in ("info", "infoSums"))
    return {"success_rate": None if rate is None else float(rate), "info": info, "info_sums": sums}


@dataclass(frozen=True)
class Statistics:
    """
    The progress of training, which a callback receives. Means cover the last 100 episodes since `set_attr` changed a value. They are None
    until the first episode has ended.
    """

    #: Environment steps of this peer, including those of earlier calls in the same data folder.
    steps: int
    #: Environment steps of all peers together.
    swarm_steps: int
    updates: int
    episodes: int
    #: Seconds since this call began to train.
    seconds: float
    return_mean: float | None
    #: The mean of `info["is_success"]`, or None if the environment does not report it.
    success_rate: float | None
    #: Means of the other numbers in the last `info` of an episode.
    info: Mapping[str, float]
    #: For each of those numbers that comes at every step, such as a cost: the mean of its sums over an episode.
    info_sums: Mapping[str, float] = field(default_factory=dict, kw_only=True)
    #: The number of other peers that are training in this run.
    peers: int
    data_dir: str
    #: The dashboard's URL.
    dashboard: str | None
    #: The invitation that other peers pass as `join`. It makes them trusted peers, so keep it out of logs.
    invitation: str | None = field(repr=False)
    #: The mean return of the latest evaluation with greedy actions, in `eval_env` or else the environment as it was given.
    #: None before the first evaluation.
    eval_mean: float | None = None
    #: This peer's steps at the latest evaluation.
    eval_steps: int | None = None
    #: "lower" or "upper" if `return_mean` includes episodes that may never end.
    return_bound: str | None = None

    def set_attr(self, name: str, value: Any) -> None:
        """
        Sets an attribute of every training instance of the environment, here and on `hosts`, before that instance's next reset. It also holds for
        instances that are created later, and when the run is continued. Evaluations keep the environment as it was given.
        Raises AttributeError for a name that neither the environment nor a wrapper has, and TypeError for a value that is no plain data.
        """
        _curriculum("set_attr").set(name, value)

    def env_method(self, name: str, *args: Any, **kwargs: Any) -> None:
        """
        Calls a method of every training instance, when `set_attr` would set an attribute. Nothing is returned. An instance gets every
        call that it has missed, or only the latest once a method has had more than 100. The arguments must be plain data.
        """
        _curriculum("env_method").call(name, args, kwargs)


def _curriculum(method: str) -> Curriculum:
    curriculum = CURRENT.get(None)
    if curriculum is None:
        raise RuntimeError(f"No callback is running in this thread; call {method} inside the callback of train().")
    return curriculum


@dataclass(frozen=True)
class RuleComparison:
    """The policy against the user's rule, on the same `episodes`."""

    name: str
    #: The rule's mean return.
    mean: float
    #: The policy's return minus the rule's, and its standard error.
    difference: float
    error: float
    episodes: int
    #: "better", "worse" or "unclear", of the policy.
    verdict: str


@dataclass(frozen=True)
class StartComparison:
    """The policy against the one that training began with, on the same `episodes`."""

    #: The steps at which training began with that policy: 0 unless the run was continued.
    steps: int
    #: The starting policy's mean return.
    mean: float
    #: The policy's return minus the starting policy's, and its standard error.
    gain: float
    error: float
    episodes: int
    #: What training has made of the starting policy: "better", "worse" or "unclear".
    verdict: str
    #: True if the starting policy itself was returned, because training made it worse. `gain` is then 0.
    is_kept: bool


@dataclass(frozen=True)
class Summary:
    """The result of a run, available as `policy.summary`. It describes the policy that was returned."""

    #: The mean return, and the standard deviation over `episodes` episodes. None if no episode has ended.
    mean: float | None
    std: float | None
    #: The mean returns of random actions and of the best constant action that was tried. None if they were not measured.
    random_mean: float | None
    constant_mean: float | None
    #: Whether the policy beats `random_mean` and `constant_mean` by more than noise. None if that is not known.
    learned: bool | None
    #: Whether the return was still rising. None if that is not known.
    improving: bool | None
    #: Environment steps of all peers together.
    steps: int
    #: Why training ended: "steps", "minutes", "plateau", "solved", "success" or "stopped".
    reason: str
    episodes: int
    #: Where `mean` comes from: "evaluation", or "training" for the last training episodes.
    source: str
    #: The summary in sentences, with advice on what to do next.
    text: str = field(repr=False)
    #: True if the policy has learned only with sampled actions. `mean` then describes those, and `evaluate` takes them.
    sampled: bool = False
    #: The number of evaluation episodes that were cut short. They count with their return so far, so `mean` is then a bound.
    cut_episodes: int = 0
    #: The mean return of the last training episodes when the policy was taken, to compare with `mean`. None if it is not known.
    training_mean: float | None = None
    #: The steps of each peer that made any, most first.
    peer_steps: tuple[int, ...] = ()
    #: How long the run has trained. None if that is not known.
    seconds: float | None = None
    #: The speed of the fastest peer alone. None with one peer, or if no speed alone was measured.
    alone_steps_per_second: float | None = None
    #: The mean of `is_success` over the episodes that reported it. None if none did.
    success_rate: float | None = None
    #: The comparison with the rule of `baseline=`. None without one.
    baseline: RuleComparison | None = None
    #: The comparison with the policy of `init_from=`, of `demonstrations=`, or of the run that was continued. None without one.
    start: StartComparison | None = None

    def __str__(self) -> str:
        return self.text


def summary_of(said: Mapping[str, Any]) -> Summary:
    """Builds a `Summary` from the daemon's `summary` event."""
    mean, std, random, constant = (None if said[name] is None else float(said[name]) for name in ("mean", "std", "randomMean", "constantMean"))
    same = {name: said[name] for name in ("learned", "improving", "steps", "reason", "episodes", "source")}
    same["training_mean"] = None if said.get("trainingMean") is None else float(said["trainingMean"])
    same["success_rate"] = None if said.get("successRate") is None else float(said["successRate"])
    same["baseline"] = RuleComparison(**said["baseline"]) if "baseline" in said else None
    if start := said.get("start"):
        same["start"] = StartComparison(start["steps"], float(start["mean"]), float(start["gain"]), float(start["error"]), start["episodes"], start["verdict"], start["isKept"])
    same["peer_steps"] = tuple(said.get("peerSteps", ()))
    same.update(seconds=said.get("seconds"), alone_steps_per_second=said.get("aloneStepsPerSecond"))
    return Summary(mean, std, random, constant, text="\n".join(said["lines"]), sampled=said.get("sampled", False), cut_episodes=said.get("cutEpisodes", 0), **same)


@dataclass(frozen=True)
class Seat:
    """The games that a policy played as one of the two players. A game is won where its return is above 0."""

    wins: int
    draws: int
    losses: int
    #: The mean return, or None if no game was played.
    mean: float | None


def game_results(said: Mapping[str, Any]) -> dict[str, Any]:
    """The fields of `Evaluation` for games, from the output of `grapevine eval`. Empty if the environment is not a game."""
    if "seats" not in said:
        return {}
    seats = tuple(Seat(one["wins"], one["draws"], one["losses"], None if one["mean"] is None else float(one["mean"])) for one in said["seats"])
    same = {name: said.get(name) for name in ("opponent", "wins", "draws", "losses", "exploitability")}
    return {**same, "seats": seats, "distinct_games": said["distinctGames"]}


def played_episodes(said: Mapping[str, Any]) -> dict[str, Any]:
    """The fields that list the episodes of an evaluation, from the output of `grapevine eval`."""
    same = {name: said[name] for name in ("lengths", "seeds", "cut", "broken")}
    return {**same, "returns": [float(one) for one in said["returns"]], "too_few_episodes": said["tooFewEpisodes"]}


@dataclass(frozen=True)
class Evaluation:
    """The result of playing whole episodes. `mean` and `std` describe their returns, as in Stable-Baselines3's `evaluate_policy`."""

    mean: float
    std: float
    #: The mean of `info["is_success"]`, or None if the environment does not report it.
    success_rate: float | None
    #: Means of the other numbers in the last `info` of an episode.
    info: Mapping[str, float]
    #: For each of those numbers that comes at every step, such as a cost: the mean of its sums over an episode.
    info_sums: Mapping[str, float] = field(default_factory=dict, kw_only=True)
    returns: list[float]
    lengths: list[int]
    #: The seed that `reset` got for each episode, or None for an episode that had none of its own.
    seeds: list[int | None]
    #: The indices of the episodes that were cut because they were stuck or endless, and of those that a fault of the environment ended.
    cut: list[int]
    broken: list[int]
    #: The 95 % confidence interval of `mean`, or None after a single episode.
    interval: tuple[float, float] | None
    #: True if the independent episodes are too few for that interval to be trusted.
    too_few_episodes: bool
    #: This and the fields below are None unless the environment is a turn-based game.
    opponent: str | None = None
    wins: int | None = None
    draws: int | None = None
    losses: int | None = None
    #: The results as player 0 and as player 1.
    seats: tuple[Seat, ...] | None = None
    #: The number of games that differ in the seat, a position or a move.
    distinct_games: int | None = None
    #: The mean return of a best response against the policy. Only KuhnPoker-v0 computes it.
    exploitability: float | None = None

    def __repr__(self) -> str:
        of_games = () if self.seats is None else ("opponent", "wins", "draws", "losses")
        shown = ("mean", "std", "success_rate", "info", *(("info_sums",) if self.info_sums else ()), *of_games)
        shown += ("too_few_episodes",) if self.too_few_episodes else ()
        return f"Evaluation({', '.join(f'{name}={getattr(self, name)!r}' for name in shown)})"
