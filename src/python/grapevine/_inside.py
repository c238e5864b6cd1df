"""Action distributions and values from the outputs of a policy's network; policies/inside.ts does the same. `allowed`: flags [rows, actions], or None."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._network import Network
from ._pieces import in_pieces
from ._roles import counts_of

Outputs = Mapping[str, Any]

#: The key, among the outputs, of the rows that the network read. No output can have this name.
INPUT = "(input)"
#: The key of the flattened observations, as the environment gave them.
OBSERVED = "(observed)"
#: The key of the further rows of each Sequence (_tables.py), normalised.
BEYOND = "(beyond)"


def critic_only(facts: Mapping[str, Any]) -> list[str]:
    """The parts of the observation that only the critics read in training, such as "observation.state"."""
    return list(facts.get("environment", {}).get("spaces", {}).get("criticOnly", ()))


def probabilities_of(facts: Mapping[str, Any], outputs: Outputs, allowed: NDArray[np.bool_] | None) -> NDArray[Any]:
    """[rows, actions], in the order of a flat mask."""
    scores = outputs.get("advantage", outputs.get("q"))
    if scores is not None:
        greedy: NDArray[Any] = np.arange(scores.shape[1]) == _masked(scores, allowed).argmax(axis=1)[:, None]
        return greedy.astype(np.float64)
    parts = np.split(_masked(outputs["logits"], allowed), np.cumsum(counts_of(facts["action"]))[:-1], axis=1)
    weights = [np.exp(part - part.max(axis=1, keepdims=True)) for part in parts]
    return np.concatenate([part / part.sum(axis=1, keepdims=True) for part in weights], axis=1)


def gaussian_of(facts: Mapping[str, Any], outputs: Outputs) -> tuple[NDArray[Any], NDArray[Any]]:
    """Means and standard deviations, both [rows, continuous actions]: in the environment's units and before clipping, or for SAC before tanh."""
    mean = outputs["mean"].astype(np.float64)
    std = np.exp(outputs["logStd"].astype(np.float64)) * np.ones_like(mean)
    for stage in facts["action"]["stages"]:
        if stage["kind"] == "squash":
            return mean, std.clip(*np.exp(stage["logStd"]))
        if stage["kind"] == "rescale":
            start, end = stage["from"]
            slope = np.subtract(stage["high"], stage["low"]) / (end - start)
            mean, std = stage["low"] + slope * (mean - start), np.abs(slope) * std
    return mean, std


def values_of(facts: Mapping[str, Any], outputs: Outputs, allowed: NDArray[np.bool_] | None, critics: Network | None) -> NDArray[Any]:
    """[rows], in the units of the environment's rewards."""
    if critic_only(facts):
        raise ValueError("This policy has no value, because it is the actor alone: its critic needs the keys in critic_only, and stays in the run's data folder.")
    q = _learned_q(outputs, allowed)
    if q is not None:
        return _in_reward_units(facts, outputs, q.max(axis=1))
    return _in_reward_units(facts, outputs, outputs["value"][:, 0] if "value" in outputs else _soft_values(facts, outputs, critics))


def q_values_of(facts: Mapping[str, Any], outputs: Outputs, allowed: NDArray[np.bool_] | None) -> NDArray[Any]:
    """[rows, actions], in the units of the environment's rewards."""
    q = _learned_q(outputs, allowed)
    if q is None:
        raise ValueError(f"A policy of {facts['algorithm']} has no Q value for each action, as DQN (apex) has; call value() for its expected return.")
    return _in_reward_units(facts, outputs, q)


def _learned_q(outputs: Outputs, allowed: NDArray[np.bool_] | None) -> NDArray[Any] | None:
    """Minus infinity for a forbidden action; None: the policy is no DQN."""
    q = outputs.get("q")
    if "advantage" in outputs:
        q = outputs["value"] + outputs["advantage"] - outputs["advantage"].mean(axis=1, keepdims=True)
    return None if q is None else _masked(q, allowed)


def _soft_values(facts: Mapping[str, Any], outputs: Outputs, critics: Network | None) -> NDArray[Any]:
    """Of SAC: the smaller of the two critics' Q values for the deterministic action."""
    if critics is None:
        raise ValueError(
            "This policy was saved without its critics, so it has no value. Take it from a checkpoint of the peer that trained it, "
            "or train the run a little further."
        )
    centre, radius = np.array([(each["centre"], each["radius"]) for each in facts["network"].get("usefulRange", ())] or [(0, 1)], np.float32).T
    x = np.concatenate([outputs[INPUT], (np.tanh(outputs["mean"]) - centre) / radius], axis=1)
    q = in_pieces(lambda rows: critics(x[rows], None, [each[rows] for each in outputs[BEYOND]]), x)
    smaller: NDArray[Any] = np.minimum(q["q1"], q["q2"])[:, 0]
    return smaller


def _in_reward_units(facts: Mapping[str, Any], outputs: Outputs, learned: NDArray[Any]) -> NDArray[Any]:
    """The one place where the output of a critic becomes a return in the environment's units."""
    if facts.get("rewardScale", 1) is None:
        raise ValueError("This policy's file lacks the scale of its values; export it again with `grapevine export`.")
    offsets = _offsets(facts["valueOffset"], outputs[OBSERVED]) if "valueOffset" in facts else 0
    # Rows of Q values are infinite where an action is forbidden, and the scale is 0 while returns have not varied.
    scaled = np.multiply(learned, facts.get("rewardScale", 1), out=learned.astype(np.float64), where=np.isfinite(learned))
    return np.asarray((scaled.T + offsets).T, np.float64)


def _offsets(offset: Mapping[str, Any], observed: NDArray[Any]) -> Any:
    """What a value lacks: a mean, and for each step that is left the constant that training took from every reward."""
    mean, centre, gamma, length, clock = (offset[key] for key in ("mean", "centre", "gamma", "length", "clock"))
    if length is None:
        return mean + (0 if gamma == 1 else centre / (1 - gamma))
    # Without a clock the critic cannot tell the steps of an episode apart, so half of them count as left.
    left = (length + 1) / 2 if clock is None else length - (observed[:, clock["index"]].astype(np.float64) - clock["start"]) / clock["tick"]
    for flag in reversed(offset.get("flags", [])):
        left = np.where(observed[:, flag["index"]] == 1, length - flag["steps"], left)
    return mean + centre * (left if gamma == 1 else (1 - gamma**left) / (1 - gamma))


def _masked(scores: NDArray[Any], allowed: NDArray[np.bool_] | None) -> NDArray[Any]:
    return np.where(True if allowed is None else allowed, scores.astype(np.float64), -np.inf)
