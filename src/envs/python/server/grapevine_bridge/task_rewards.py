"""Measures a task's own rewards beneath the wrappers that scale them for learning. Returns are reported in those units.

- A normaliser scales by statistics of earlier episodes, so neither it nor anything around it can define a task. Rewards are measured
  beneath the innermost one.
- Clipping is undone, and what outer wrappers add to the clipped reward is kept. A RewardWrapper around a clip may compute anything from
  the clipped reward, so that clip belongs to the task.
- Any other wrapper, such as TransformReward, may shape or define the reward, and belongs to the task.

The wrappers stay in place and get the same calls, so the learner gets the rewards that they give.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .unsaved import DEPTH_MAX, is_normaliser
from .vectors.layers import has_base

CLIPS = ("ClipReward", "ClipRewardEnv")

#: The attribute of an outermost wrapper that holds its Meter.
METER = "_grapevine_meter"

#: The task's reward of a step, the reward that the wrappers gave, and whether a normaliser was among those wrappers.
Measured = tuple[Any, Any, bool]


def chain_of(env: Any) -> list[Any]:
    """A single environment's wrappers from the outermost on, and then the environment itself."""
    layers = [env]
    while len(layers) < DEPTH_MAX and hasattr(inner := getattr(layers[-1], "__dict__", {}).get("env"), "step"):
        layers.append(inner)
    return layers


class _Tap:
    """Stands in for a step method, and adds up its rewards. Unlike a closure, it follows its environment into a deep copy."""

    def __init__(self, env: Any, method: str) -> None:
        self._step = getattr(env, method)
        self.total: Any = 0.0
        setattr(env, method, self)

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        answer = self._step(*arguments, **keywords)
        # The sum is a new array, which a wrapper that clips in place does not reach.
        self.total = self.total + answer[1]
        return answer


def _tap(env: Any, method: str) -> _Tap:
    known = vars(env).get(method)
    return known if isinstance(known, _Tap) else _Tap(env, method)


class Scaling:
    """The scaling wrappers among `layers`, outermost first, whose `method` returns the rewards of a step."""

    def __init__(self, layers: Sequence[Any], method: str = "step") -> None:
        top = max((at + 1 for at, wrapper in enumerate(layers[:-1]) if is_normaliser(wrapper)), default=0)
        self.is_normalised = top > 0
        #: False if a RewardWrapper makes further clips, as in the environments of a vector, part of the task.
        self.undoes_clips = True
        self._top = _tap(layers[top], method) if top > 0 else None
        self._clips: list[tuple[_Tap, _Tap]] = []
        for wrapper, inner in zip(layers[top:], layers[top + 1 :], strict=False):
            if has_base(type(wrapper), *CLIPS):
                self._clips.append((_tap(wrapper, method), _tap(inner, method)))
            elif has_base(type(wrapper), "RewardWrapper", "VectorRewardWrapper"):
                self.undoes_clips = False
                break
        self._taps = [tap for pair in ((self._top,), *self._clips) for tap in pair if tap is not None]

    def __bool__(self) -> bool:
        return bool(self._taps)

    def begin_step(self) -> None:
        """One step of the outermost wrapper may be several of an inner one, which are added up from now on."""
        for tap in self._taps:
            tap.total = 0.0

    def beneath(self, given: Any) -> Any:
        """The task's reward of the step for which the outermost wrapper has returned `given`."""
        reward = given if self._top is None else self._top.total
        for clipped, unclipped in self._clips:
            reward = reward - clipped.total + unclipped.total
        return reward


class Meter:
    """Measures each step of a single environment."""

    def __init__(self, env: Any, scaling: Scaling) -> None:
        self._step, self._scaling = env.step, scaling
        self._last: Measured | None = None
        env.step = self.step
        setattr(env, METER, self)

    def step(self, *arguments: Any, **keywords: Any) -> Any:
        self._last = None
        self._scaling.begin_step()
        answer = self._step(*arguments, **keywords)
        self._last = self._scaling.beneath(answer[1]), answer[1], self._scaling.is_normalised
        return answer

    def __call__(self) -> Measured | None:
        """The last step's rewards. None if the environment has not stepped since the last call."""
        last, self._last = self._last, None
        return last


def meter_of(env: Any) -> Meter | None:
    """Begins to measure a single environment. None if none of its wrappers scales rewards."""
    known: Meter | None = getattr(env, "__dict__", {}).get(METER)
    if known is None and (scaling := Scaling(chain_of(env))):
        return Meter(env, scaling)
    return known
