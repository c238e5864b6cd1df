"""What a policy that was trained in trials sees behind each observation, as envs/wrappers/trials/feedback.ts has it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np


class Trial:
    """One step of a batch of trials. `before`: what `after` gave at the last step, or None; `starts`: the rows whose episode begins."""

    def __init__(self, facts: Mapping[str, Any], before: np.ndarray | None, starts: np.ndarray, reward: Any) -> None:
        action = facts["action"]
        self._choices = [action["n"]] if action["kind"] == "discrete" else action.get("choices", [])
        if before is None:
            before = np.zeros((len(starts), 1 + sum(self._choices) + action.get("size", 0)), np.float32)
        episodes = before[:, 0]
        #: The rows whose trial begins.
        self.fresh = (episodes == 0) | (starts & (episodes >= facts["trialEpisodes"]))
        rewards = np.asarray(np.nan if reward is None else reward, np.float32).reshape(-1)
        if len(rewards) not in (1, len(starts)) or not (np.isfinite(rewards) | self.fresh).all():
            raise ValueError(
                f"This policy was trained in trials, and needs the reward of its last action for each observation, not {reward!r}: "
                "predict(observation, episode_start=done, reward=reward)."
            )
        outcome = np.stack([np.broadcast_to(rewards, starts.shape), starts], axis=1)
        #: [rows, numbers]
        self.feedback = np.where(self.fresh[:, None], 0, np.concatenate([before[:, 1:], outcome], axis=1)).astype(np.float32)
        self._episodes = np.where(self.fresh, 1, episodes + starts)

    def after(self, actions: np.ndarray) -> np.ndarray:
        """The episodes that each trial has begun, and its last action."""
        rows = actions.reshape(len(actions), -1)
        chosen = [rows[:, i, None] == np.arange(n) for i, n in enumerate(self._choices)]
        return np.concatenate([self._episodes[:, None], *chosen, rows[:, len(chosen) :]], axis=1).astype(np.float32)
