"""Action probabilities and values from the outputs of a policy's network; policies/inside.ts does the same. `allowed`: flags [rows, actions], or None."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._roles import counts_of

Outputs = Mapping[str, NDArray[Any]]


def probabilities_of(facts: Mapping[str, Any], outputs: Outputs, allowed: NDArray[np.bool_] | None) -> NDArray[Any]:
    """[rows, actions], in the order of a flat mask."""
    scores = outputs.get("advantage", outputs.get("q"))
    if scores is not None:
        greedy: NDArray[Any] = np.arange(scores.shape[1]) == _masked(scores, allowed).argmax(axis=1)[:, None]
        return greedy.astype(np.float64)
    parts = np.split(_masked(outputs["logits"], allowed), np.cumsum(counts_of(facts["action"]))[:-1], axis=1)
    weights = [np.exp(part - part.max(axis=1, keepdims=True)) for part in parts]
    return np.concatenate([part / part.sum(axis=1, keepdims=True) for part in weights], axis=1)


def values_of(facts: Mapping[str, Any], outputs: Outputs, allowed: NDArray[np.bool_] | None) -> NDArray[Any]:
    """[rows], in the units of the environment's rewards."""
    q = outputs.get("q")
    if "advantage" in outputs:
        q = outputs["value"] + outputs["advantage"] - outputs["advantage"].mean(axis=1, keepdims=True)
    if q is None and "value" not in outputs:
        raise ValueError(f"A policy of {facts['algorithm']} has no value function, since its critics stay in training; evaluate() measures its return.")
    if "rewardScale" not in facts and any(wrapper["id"] == "normaliseRewards" for wrapper in facts["wrappers"]):
        raise ValueError("This policy's file is of an earlier version, without the scale of its values; export it again with `grapevine export`.")
    values = outputs["value"][:, 0] if q is None else _masked(q, allowed).max(axis=1)
    return np.asarray(values * facts.get("rewardScale", 1), np.float64)


def _masked(scores: NDArray[Any], allowed: NDArray[np.bool_] | None) -> NDArray[Any]:
    return np.where(True if allowed is None else allowed, scores.astype(np.float64), -np.inf)
