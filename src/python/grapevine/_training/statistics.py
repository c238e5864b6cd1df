"""What training and evaluation report."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any


def info_metrics(said: Mapping[str, Any]) -> dict[str, Any]:
    """The fields `success_rate` and `info`, from a message of the daemon. JSON writes 1.0 as 1."""
    rate = said.get("successRate")
    return {"success_rate": None if rate is None else float(rate), "info": {name: float(mean) for name, mean in said.get("info", {}).items()}}


@dataclass(frozen=True)
class Statistics:
    """How training stands, as a callback gets it. Means are over the last 100 episodes, and None before the first has ended."""

    #: Environment steps of this peer, with those of earlier calls in the same data folder.
    steps: int
    #: The same of all peers together.
    swarm_steps: int
    updates: int
    episodes: int
    #: Since this call began to train.
    seconds: float
    return_mean: float | None
    #: From `info["is_success"]`; None where the environment has none.
    success_rate: float | None
    #: Means of the other numbers in the last `info` of an episode.
    info: Mapping[str, float]
    #: Other peers that train the run now.
    peers: int
    data_dir: str
    #: The dashboard's URL.
    dashboard: str | None
    #: What others give as `join`. It makes them trusted peers, so keep it out of logs.
    invitation: str | None = field(repr=False)


@dataclass(frozen=True)
class Evaluation:
    """Of whole episodes. `std` is over their returns, as in Stable-Baselines3's `evaluate_policy`."""

    mean: float
    std: float
    #: From `info["is_success"]`; None where the environment has none.
    success_rate: float | None
    #: Means of the other numbers in the last `info` of an episode.
    info: Mapping[str, float]
    returns: list[float] = field(repr=False)
    lengths: list[int] = field(repr=False)
