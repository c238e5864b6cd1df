"""Observations and actions in the types of an environment of Gymnasium, by the code through which the daemon trains in such environments."""

from __future__ import annotations

import functools
import operator
import sys
from pathlib import Path
from typing import Any

import numpy as np

HERE = Path(__file__).resolve().parent
# In the wheel, and in a clone.
BRIDGES = [HERE / "daemon/lib/envs/bridge/python", HERE.parents[1] / "envs/bridge/python"]


def find_bridge() -> None:
    """Makes `grapevine_bridge` importable."""
    folder = str(next(folder for folder in BRIDGES if folder.exists()))
    if folder not in sys.path:
        sys.path.append(folder)


class Spaces:
    def __init__(self, env: Any, agent: Any = None) -> None:
        """`env`: one environment (of PettingZoo: the spaces of `agent`, by default of the first), or a vector of Gymnasium's or Stable-Baselines3's. Raises ValueError for spaces that Grapevine cannot learn with."""
        find_bridge()
        from grapevine_bridge.actions import Actions
        from grapevine_bridge.mask_sources import MASK, has_mask, without_flat_mask
        from grapevine_bridge.observations import Observations
        from grapevine_bridge.refusal import Refusal

        self._several = hasattr(env, "num_envs")
        space, actions = (getattr(env, f"single_{kind}", getattr(env, kind)) for kind in ("observation_space", "action_space"))
        if callable(space):
            agent = env.possible_agents[0] if agent is None else agent
            space, actions = space(agent), actions(agent)
        self.observation_space, self.action_space = space, actions
        try:
            self._actions = Actions(actions)
            self.mask_layout = self._actions.masks
            self._observations = Observations(without_flat_mask(space, self.mask_layout))
        except Refusal as refusal:
            raise ValueError(f"Grapevine has no policies for the space {refusal.json['space']}.") from refusal
        self.width: int = self._observations.width
        self._mask_key = MASK if has_mask(space, self.mask_layout) else None

    def masks_in(self, observation: Any) -> list[Any] | None:
        """The action masks that observations bring along, one for each row; None where they have none."""
        masks = None if self._mask_key is None else observation.get(self._mask_key)
        if masks is None:
            return None
        return [_row(masks, i) for i in range(_length(masks))] if self._is_batch(observation) else [masks]

    def rows(self, observation: Any) -> tuple[np.ndarray, bool]:
        """Observations [batch, width], and whether it was one alone."""
        is_batch = self._is_batch(observation)
        several = [observation] if not is_batch else [_row(observation, i) for i in range(_length(observation))]
        rows = np.zeros((len(several), self.width), np.float32)
        write = self._observations.writer(rows)
        for i, each in enumerate(several):
            write(i, each)
        return rows, not is_batch

    def _is_batch(self, observation: Any) -> bool:
        """By its shape, as Stable-Baselines3 decides it; by the environment where that fits neither."""
        name, part = self._observations.parts[0]
        try:
            shape = np.shape(functools.reduce(operator.getitem, name, observation))
        except (KeyError, IndexError, TypeError, ValueError):
            return self._several
        return shape != part.space.shape and (shape[1:] == part.space.shape or self._several)

    def actions(self, actions: np.ndarray) -> Any:
        """From choices counted from 0 and numbers to what the environment takes, one for each row."""
        return self._actions.read(actions.astype("<i4" if self._actions.is_discrete else "<f4").tobytes(), len(actions))


def _row(observation: Any, i: int) -> Any:
    if isinstance(observation, dict):
        return {key: _row(part, i) for key, part in observation.items()}
    return tuple(_row(part, i) for part in observation) if isinstance(observation, tuple) else observation[i]


def _length(observation: Any) -> int:
    while isinstance(observation, (dict, tuple)):
        observation = next(iter(observation.values() if isinstance(observation, dict) else observation))
    return len(observation)
