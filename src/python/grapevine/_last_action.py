"""The last action as a policy with `action_history` sees it, as envs/wrappers/action-row.ts has it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray


class LastAction:
    """The stage `lastAction` of a policy's facts. Its state is the last action of each row."""

    def __init__(self, stage: Mapping[str, Any]) -> None:
        self._choices: list[int] = stage["choices"]
        low, high = np.array([pair or (-1, 1) for pair in stage["bounds"]], np.float64).reshape(-1, 2).T
        self._middle, self._half = (low + high) / 2, np.where(high > low, (high - low) / 2, 1)

    def seen(self, before: NDArray[np.float32] | None, fresh: NDArray[np.bool_]) -> NDArray[np.float32]:
        """`before`: what `after` gave at the last step. The rows that are `fresh` begin an episode, and get zeros."""
        rows = np.zeros((len(fresh), sum(self._choices) + len(self._middle)), np.float32)
        if before is not None:
            np.copyto(rows, before, where=~fresh[:, None])
        return rows

    def after(self, actions: NDArray[Any]) -> NDArray[np.float32]:
        """Of actions in the environment's units: the discrete components one-hot, and then the continuous ones in the policy's scale."""
        rows = actions.reshape(len(actions), -1)
        chosen = [rows[:, i, None] == np.arange(n) for i, n in enumerate(self._choices)]
        return np.concatenate([*chosen, (rows[:, len(chosen) :] - self._middle) / self._half], axis=1, dtype=np.float32)
