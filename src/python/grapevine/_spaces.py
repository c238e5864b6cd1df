"""Observations and actions in the types of an environment of Gymnasium, by the code through which the daemon trains in such environments."""

from __future__ import annotations

import functools
import logging
import operator
import sys
import types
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


def spaces_in_file(stored: Any) -> Spaces | None:
    """Of an entry of a policy's `spaces`. None where plain arrays are the same, which need no Gymnasium, and with a warning where that is missing."""
    seen, done = stored["observation"], stored["action"]
    is_vector = [space["kind"] == "Box" and len(space["shape"]) == 1 for space in (seen, done)]
    if is_vector[0] and (done.get("dtype"), done.get("start")) == (("float32", None) if is_vector[1] else ("int64", 0)):
        return None
    find_bridge()
    try:
        from grapevine_bridge.stored_spaces import restored
    except ModuleNotFoundError:
        logging.getLogger("grapevine").warning(
            "Grapevine: Without Gymnasium this policy takes and gives plain arrays, with discrete actions counted from 0; "
            "for the spaces of its environment, install it with: pip install gymnasium"
        )
        return None
    return Spaces(types.SimpleNamespace(observation_space=restored(seen), action_space=restored(done)))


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
        """Observations [batch, width], and whether it was one alone. Raises ValueError."""
        from grapevine_bridge.refusal import Trouble

        is_batch = self._is_batch(observation)
        several = [observation] if not is_batch else [_row(observation, i) for i in range(_length(observation))]
        rows = np.zeros((len(several), self.width), np.float32)
        write = self._observations.writer(rows)
        for i, each in enumerate(several):
            try:
                write(i, each)
            except (Trouble, TypeError, ValueError, IndexError, OverflowError) as error:
                why = str(error).replace("returned", "it got", 1) if isinstance(error, Trouble) else f"{each!r:.200} is not in its space ({error})"
                raise ValueError(f"This policy cannot read {f'row {i} of the batch' if is_batch else 'the observation'}: {why}.") from None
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
