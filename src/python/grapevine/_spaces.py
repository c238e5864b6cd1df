"""Observations and actions in the types of an environment of Gymnasium, by the code through which the daemon trains in such environments."""

from __future__ import annotations

import contextlib
import functools
import importlib
import logging
import operator
import sys
import types
from collections.abc import Mapping, Sized
from pathlib import Path
from typing import Any

import numpy as np

HERE = Path(__file__).resolve().parent
# In the wheel, and in a clone.
BRIDGES = [HERE / "daemon/lib/envs/python/server", HERE.parents[1] / "envs/python/server"]


def find_bridge() -> None:
    """Makes `grapevine_bridge` importable. Raises FileNotFoundError with what to do."""
    folder = next((str(folder) for folder in BRIDGES if folder.exists()), None)
    if folder is None:
        raise FileNotFoundError(
            f"Grapevine's daemon, whose code converts the spaces of environments, is not in {HERE}, so this copy of the package is incomplete; "
            "install the package again with pip, or use it from a whole clone."
        )
    if folder not in sys.path:
        sys.path.append(folder)


@functools.cache
def bridge(module: str) -> Any:
    """A module of `grapevine_bridge`."""
    find_bridge()
    return importlib.import_module(f"grapevine_bridge.{module}")


def spaces_in_file(stored: Any, max_rows: int | None = None) -> Spaces | None:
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
    return Spaces(types.SimpleNamespace(observation_space=restored(seen), action_space=restored(done)), None, max_rows)


class Spaces:
    def __init__(self, env: Any, agent: Any = None, max_rows: int | None = None, fit: Any = None) -> None:
        """`env`: one environment (of PettingZoo: the spaces of `agent`, by default of the first), or a vector of Gymnasium's or Stable-Baselines3's. `fit` checks and orders the pair of spaces. Raises ValueError for spaces that Grapevine cannot learn with."""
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
        if fit is not None:
            space, actions = fit((space, actions), env=env)
        self.observation_space, self.action_space = space, actions
        try:
            self._actions = Actions(actions)
            self.mask_layout = self._actions.masks
            self._read = without_flat_mask(space, self.mask_layout)
            self._observations = Observations(self._read, max_rows)
        except Refusal as refusal:
            raise ValueError(f"Grapevine has no policies for the space {refusal.json['space']}.") from refusal
        # The part whose shape says whether an observation is a batch.
        self._telling = min(self._observations.parts, key=lambda each: _is_sequence(each[1].space))
        self.width: int = self._observations.width
        self._mask_key = MASK if has_mask(space, self.mask_layout) else None

    def element_text(self, index: int) -> str:
        """An index of a row of `width` values, with its part if there are several."""
        from grapevine_bridge.observations import element_text

        return str(element_text(self._observations, index))

    def masks_in(self, observation: Any) -> list[Any] | None:
        """The action masks that observations bring along, one for each row; None where they have none."""
        masks = None if self._mask_key is None else observation.get(self._mask_key)
        if masks is None:
            return None
        return [_row(masks, i) for i in range(_length(masks))] if self._is_batch(observation) else [masks]

    def rows(self, observation: Any, dtype: type = np.float32) -> tuple[np.ndarray, bool]:
        """Observations [batch, width], and whether it was one alone. They are wider than `width` if a Sequence needs more room. Raises ValueError."""
        from grapevine_bridge.observations import Observations
        from grapevine_bridge.refusal import Refusal

        is_batch, space = self._is_batch(observation), self.observation_space
        rows = self._written_at_once(observation, is_batch, dtype)
        if rows is not None:
            return rows, not is_batch
        several = [observation] if not is_batch else [_row(observation, i, space) for i in range(self._batch_rows(observation))]
        observations = self._observations
        while True:
            try:
                return self._written(observations, several, is_batch, dtype), not is_batch
            except Refusal as refusal:
                needed = refusal.json["rows"]
            try:
                observations = Observations(self._read, needed)
            except Refusal as refusal:
                raise ValueError(f"With {needed} rows, the observation has more than the {refusal.json['limit']} numbers allowed; give fewer.") from None

    def _batch_rows(self, batch: Any) -> int:
        """Raises ValueError if its parts have different numbers of rows."""
        rows = _length(batch, self.observation_space)
        # A list of whole observations has no parts of its own.
        for name, _ in self._observations.parts if isinstance(batch, (dict, tuple)) else ():
            with contextlib.suppress(LookupError):
                values = functools.reduce(operator.getitem, name, batch)
                own = len(values) if isinstance(values, Sized) else "no"
                if own != rows:
                    raise ValueError(f"This batch has {rows} rows, but its part {'.'.join(map(str, name))} has {own}; give all parts equally many.")
        return rows

    def _written_at_once(self, observation: Any, is_batch: bool, dtype: type) -> np.ndarray | None:
        """None unless each part is an array of numbers that fits. Row by row, other forms are read too, and a fault is named."""
        if self._observations.sequences:
            return None
        rows, at = None, 0
        for name, part in self._observations.parts:
            try:
                values = np.asarray(functools.reduce(operator.getitem, name, observation))
            except (LookupError, TypeError, ValueError):
                return None
            values = values if is_batch else values[None]
            if values.ndim == 0 or values.dtype.kind not in "buif" or values.shape[1:] != part.space.shape or len(values) == 0:
                return None
            rows = np.empty((len(values), self.width), dtype) if rows is None else rows
            if len(values) != len(rows) or part.write_all(values, rows[:, at : at + part.size]):
                return None
            at += part.size
        return rows

    @staticmethod
    def _written(observations: Any, several: list[Any], is_batch: bool, dtype: type) -> np.ndarray:
        from grapevine_bridge.refusal import Trouble

        rows = np.zeros((len(several), observations.width), dtype)
        write = observations.writer(rows)
        for i, each in enumerate(several):
            try:
                write(i, each)
            except (Trouble, TypeError, ValueError, IndexError, OverflowError) as error:
                why = str(error).replace("returned", "it got", 1) if isinstance(error, Trouble) else f"{each!r:.200} is not in its space ({error})"
                raise ValueError(f"This policy cannot read {f'row {i} of the batch' if is_batch else 'the observation'}: {why}.") from None
        return rows

    def _is_batch(self, observation: Any) -> bool:
        """By its shape, as Stable-Baselines3 decides it; by the environment where that fits neither."""
        name, part = self._telling
        try:
            value = functools.reduce(operator.getitem, name, observation)
            if _is_sequence(part.space):
                return _is_batch_of_sequences(value, part, self._several)
            shape = np.shape(value)
        except (KeyError, IndexError, TypeError, ValueError):
            return self._several
        return shape != part.space.shape and (shape[1:] == part.space.shape or self._several)

    @functools.cached_property
    def _bounds(self) -> tuple[np.ndarray, ...]:
        return tuple(np.concatenate([getattr(box, side) for box in self._actions.numbers]) for side in ("low", "high"))

    def actions(self, actions: np.ndarray) -> Any:
        """From choices counted from 0 and numbers to what the environment takes, one for each row."""
        boxes = self._actions.numbers
        if boxes:
            # The environment's bounds may be narrower than those of training.
            low, high = self._bounds
            actions = np.concatenate([actions[:, : -len(low)], np.minimum(np.maximum(actions[:, -len(low) :], low), high)], axis=1)
        return self._actions.read(actions.astype("<i4" if self._actions.is_discrete else "<f4").tobytes(), len(actions))


def _is_sequence(space: Any) -> bool:
    return hasattr(space, "feature_space")


def _is_batch_of_sequences(value: Any, part: Any, if_both: bool) -> bool:
    """Whether `value` holds several Sequences, as a vector of Gymnasium gives them, and not the rows of one. `part`: a SequencePart."""
    from grapevine_bridge.refusal import Trouble

    def fits(rows: Any) -> bool:
        with contextlib.suppress(Trouble):
            return bool(part.leaves_of(rows))
        return False

    if isinstance(value, Mapping):
        return False
    row = part.space.feature_space.shape
    # Sequences of different lengths have no shape.
    with contextlib.suppress(ValueError):
        if row is not None and (array := np.asarray(value)).dtype != object:
            return array.ndim > 1 + len(row) or 0 in array.shape[1:2]
    if_both = if_both or (part.space.stack and isinstance(part.space.feature_space, Mapping))
    return any(map(fits, value)) and (if_both or not fits(value))


def _part(space: Any, key: Any) -> Any:
    with contextlib.suppress(AttributeError, LookupError, TypeError):
        return space.spaces[key]


def _row(observation: Any, i: int, space: Any = None) -> Any:
    if _is_sequence(space) or not isinstance(observation, (dict, tuple)):
        return observation[i]
    if isinstance(observation, dict):
        return {key: _row(part, i, _part(space, key)) for key, part in observation.items()}
    return tuple(_row(part, i, _part(space, key)) for key, part in enumerate(observation))


def _length(observation: Any, space: Any = None) -> int:
    while isinstance(observation, (dict, tuple)) and not _is_sequence(space):
        key = next(iter(observation)) if isinstance(observation, dict) else 0
        observation, space = observation[key], _part(space, key)
    return len(observation)
