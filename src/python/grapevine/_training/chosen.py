"""Finds the summary of the policy that `train` returns, which need not be the policy that the daemon's summary describes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

Said = Mapping[str, Any]


def describing(facts: Said, chosen: Said | None, run: Said) -> Said:
    """An event `summary` for the policy with these `facts`. `run` is the daemon's event.

    `chosen` is that field of `grapevine export --json`, or None for the daemon's own last policy.
    """
    chosen = chosen or {"isLast": True, "host": None, "score": None}
    peer = run if chosen["host"] is None else chosen["host"]["summary"]
    known: list[Said] = [] if peer is None else [peer, peer.get("last", peer)]
    found = next((one for one in reversed(known) if one.get("version") == facts["version"]), None)
    if found is None and known and chosen["isLast"] and chosen["score"] is None:
        found = known[-1]
    if found is None:
        return _of_comparison(facts, chosen["score"] or {"count": 0, "cut": 0}, run)
    if chosen["host"] is None:
        return found
    return {**found, **{name: run[name] for name in ("steps", "reason", "improving")}, "lines": [found["lines"][0], *run["lines"][1:]]}


def _of_comparison(facts: Said, score: Said, run: Said) -> Said:
    """The baselines did not play in the comparison, so nothing is known of them."""
    episodes = score["count"]
    mean, std = (score["mean"], score["std"]) if episodes else (None, None)
    result = f"With greedy actions it returns {mean:,.2f} over {episodes:,} episodes" if episodes else "Its return is not known"
    line = f"This is the policy from step {facts['steps']:,}. {result}, and it was not compared with the baselines."
    figures = {"source": "evaluation", "mean": mean, "std": std, "episodes": episodes, "cutEpisodes": score["cut"]}
    of_run = {name: run[name] for name in ("steps", "reason", "improving")}
    return {**figures, **of_run, **dict.fromkeys(("randomMean", "constantMean", "learned")), "lines": [line, *run["lines"][1:2]]}
