"""An environment that ignores the actions that it is given, and takes those of the user's rule."""

from __future__ import annotations

import functools
from typing import Any

import gymnasium
import numpy as np
from gymnasium import spaces

from .held.binding import Binding, Unbound
from .mask_sources import MASK, METHOD
from .refusal import Refusal, reason_of
from .rules import Player, clipped, loaded, player, refusal_of


class Ruled(gymnasium.Wrapper):  # type: ignore[misc,type-arg,unused-ignore]
    """A fault of the rule raises Refusal, because the episode that it ends must not be scored."""

    def __init__(self, env: Any, file: str, name: str | None) -> None:
        super().__init__(env)
        self._refused = functools.partial(refusal_of, file, name)
        self._rule = loaded(file, name, env)
        self._binding = Binding(self._rule, env)
        self._player: Player | None = None
        self._seen: tuple[Any, Any] = (None, {})

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> Any:
        self._player = None
        self._seen = self.env.reset(seed=seed, options=options)
        return self._seen

    def step(self, _given: Any) -> Any:
        try:
            chosen = self._binding.call(self._choose, self._choose_anew)
        except Refusal:
            raise
        except Unbound as error:
            raise self._refused(str(error)) from None
        except Exception as error:  # noqa: BLE001
            raise self._refused(reason_of(error)) from None
        space = self.env.action_space
        try:
            action = _formed(space, clipped(space, chosen))
        except (KeyError, IndexError, TypeError, ValueError):
            raise self._refused(f"chose {chosen!r:.100}, which is no action of {space}") from None
        answer = self.env.step(action)
        self._seen = answer[0], answer[-1]
        return answer

    def _choose(self) -> Any:
        self._player = self._player or player(self._rule)
        return self._player(self._seen[0], self._mask)

    def _choose_anew(self) -> Any:
        self._player = None
        return self._choose()

    def _mask(self) -> Any:
        if self.env.has_wrapper_attr(METHOD):
            found = self.env.get_wrapper_attr(METHOD)
            mask = found() if callable(found) else found
        else:
            mask = next((holder[MASK] for holder in reversed(self._seen) if isinstance(holder, dict) and MASK in holder), None)
        return () if mask is None else np.concatenate(mask) if isinstance(mask, tuple) else mask


def _formed(space: Any, action: Any) -> Any:
    """`action` as a policy would give it, so that a plain number serves for a Box of one. Raises ValueError if `space` lacks it."""
    if isinstance(space, spaces.Dict):
        return {key: _formed(part, action[key]) for key, part in space.items()}
    if isinstance(space, spaces.Tuple):
        return tuple(_formed(part, value) for part, value in zip(space, action, strict=True))
    values = np.asarray(action, float).reshape(space.shape)
    is_whole = not np.issubdtype(space.dtype, np.floating)
    if not np.isfinite(values).all() or (is_whole and ((values % 1).any() or not space.contains(values.astype(space.dtype)[()]))):
        raise ValueError(action)
    return int(values) if isinstance(space, spaces.Discrete) else values.astype(space.dtype)
