"""`compute_reward` and `compute_terminated` of a goal-conditioned environment: called for batches of flat goals, and checked against `step`.

As in Stable-Baselines3, they get arrays with a leading batch axis and an array of empty infos. `compute_terminated` may also take one pair at a time.
"""

from __future__ import annotations

import time
from random import Random
from typing import Any, NamedTuple

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from .agents.random_play import random_actions
from .observations import OneHotPart, picture_axes
from .refusal import Trouble, reason_of
from .rewards import reward_of
from .worlds import SoloWorld

KEYS = ("achieved_goal", "desired_goal")
# Random steps whose rewards are compared, and seconds after which no further one begins.
CHECKED_STEPS = 100
CHECKED_S = 1.0
# Relative difference between two rewards that rounding explains.
TOLERANCE = 1e-3
# The first byte of an answer, as in envs/python/frames.ts.
REWARDS, WITH_TERMINATED, FAILED = b"\0", b"\1", b"\2"


class _Step(NamedTuple):
    achieved: NDArray[Any]
    #: Before and after it: a step that reaches the goal may already show the next one.
    desired: tuple[NDArray[Any], NDArray[Any]]
    reward: float
    terminated: bool


def answer_goals(world: Any, form: Any, payload: bytes) -> bytes:
    """The payload of REWARDS for that of GOALS."""
    parts = [dict(form.observations.parts)[(key,)] for key in KEYS]
    pairs = numpy.frombuffer(payload, "<f4").reshape(-1, 2, parts[0].size)
    achieved, desired = (_unflattened(part, pairs[:, side]) for side, part in enumerate(parts))
    try:
        rewards, terminated = _rewards(world.env, achieved, desired), _terminated(world.env, achieved, desired)
    except Trouble as trouble:
        return FAILED + str(trouble).encode()
    return REWARDS + rewards.tobytes() if terminated is None else WITH_TERMINATED + rewards.tobytes() + terminated.tobytes()


def check_goals(world: Any, form: Any) -> dict[str, Any]:
    """What the description says of goals: nothing, or why hindsight replay cannot use them (None: it can)."""
    space = world.spaces[0][0]
    has_goals = isinstance(world, SoloWorld) and isinstance(space, spaces.Dict) and all(key in space.spaces for key in KEYS)
    if not has_goals or _method(world.env, "compute_reward") is None:
        return {}
    try:
        _require_alike(*(space[key] for key in KEYS))
        if steps := _play(world, form):
            _compare(world.env, steps)
    except Trouble as trouble:
        return {"goals": {"fault": str(trouble)}}
    return {"goals": {"fault": None}}


def _method(env: Any, name: str) -> Any:
    """That of the outermost wrapper that has one."""
    try:
        found = env.get_wrapper_attr(name) if hasattr(env, "get_wrapper_attr") else getattr(env, name)
    except AttributeError:
        return None
    return found if callable(found) else None


def _unflattened(part: Any, rows: NDArray[Any]) -> NDArray[Any]:
    if isinstance(part, OneHotPart):
        rows = numpy.stack([flags.argmax(1) for flags in numpy.split(rows, part.counts.cumsum()[:-1], 1)], 1) + part.start
    return rows.astype(getattr(part, "native", part.space.dtype)).reshape(len(rows), *part.space.shape)


def _infos(count: int) -> NDArray[Any]:
    return numpy.full(count, {}, object)


def _rewards(env: Any, achieved: NDArray[Any], desired: NDArray[Any]) -> NDArray[Any]:
    count, batch = len(achieved), f"a batch of goals of shape {achieved.shape}"
    try:
        rewards = numpy.asarray(_method(env, "compute_reward")(achieved.copy(), desired.copy(), _infos(count)), "<f4")
    except Exception as error:  # noqa: BLE001
        raise Trouble(f"compute_reward {reason_of(error)} for {batch} with empty infos") from None
    if rewards.size != count:
        raise Trouble(f"compute_reward returned shape {rewards.shape} for {batch}, not one reward for each (use axis=-1)")
    return rewards.reshape(count)


def _terminated(env: Any, achieved: NDArray[Any], desired: NDArray[Any]) -> NDArray[Any] | None:
    """None where the environment does not tell from the goals alone."""
    compute = _method(env, "compute_terminated")
    if compute is None:
        return None
    count = len(achieved)
    for call in (lambda: compute(achieved, desired, _infos(count)), lambda: [compute(*pair, {}) for pair in zip(achieved, desired)]):
        try:
            return numpy.asarray(call(), bool).reshape(count)
        except Exception:  # noqa: BLE001, S112
            continue
    return None


def _require_alike(achieved: Any, desired: Any) -> None:
    def is_flat(space: Any) -> bool:
        return space.shape is not None and not (isinstance(space, spaces.Box) and picture_axes(space))

    if not (is_flat(achieved) and is_flat(desired) and achieved.shape == desired.shape and spaces.flatdim(achieved) == spaces.flatdim(desired)):
        raise Trouble("achieved_goal and desired_goal must have the same shape, and be neither images nor nested")


def _play(world: Any, form: Any) -> list[_Step]:
    """Leaves the world at the start of an episode."""
    steps: list[_Step] = []
    random, end = Random(0), time.monotonic() + CHECKED_S

    def goal(key: str) -> NDArray[Any]:
        return numpy.array(observation[key], world.spaces[0][0][key].dtype)

    try:
        (observation,), (info,) = world.reset(0, None)
        while not steps or (len(steps) < CHECKED_STEPS and time.monotonic() < end):
            before = goal(KEYS[1])
            observation, reward, terminated, truncated, info = world.env.step(*random_actions(world, form, [observation], [info], random))
            steps.append(_Step(goal(KEYS[0]), (before, goal(KEYS[1])), reward_of(reward), bool(terminated)))
            if terminated or truncated:
                (observation,), (info,) = world.reset(None, None)
        world.reset(0, None)
    except Exception:  # noqa: BLE001, S110
        # A step that fails is reported in training.
        pass
    return steps


def _compare(env: Any, steps: list[_Step]) -> None:
    # Each step's two desired goals, and its achieved one, which random steps seldom have as their goal.
    achieved = numpy.stack([step.achieved for step in steps for _ in range(3)])
    desired = numpy.stack([goal for step in steps for goal in (*step.desired, step.achieved)])
    rewards, terminated = _rewards(env, achieved, desired), _terminated(env, achieved, desired)
    for at, step in enumerate(steps):
        real = slice(3 * at, 3 * at + 2)
        if not numpy.isclose(rewards[real], step.reward, TOLERANCE, TOLERANCE).any():
            rule = "the reward must follow from the two goals alone"
            raise Trouble(f"compute_reward gives {rewards[3 * at]:g} where step {at + 1} gave {step.reward:g}; {rule}")
        if terminated is not None and terminated[real].all() and not step.terminated:
            raise Trouble(f"compute_terminated is true where step {at + 1} did not terminate")
    (alone,) = _rewards(env, achieved[-1:], desired[-1:])
    if not numpy.isclose(alone, rewards[-1], TOLERANCE, TOLERANCE):
        raise Trouble(f"compute_reward gives {alone:g} for a reached goal alone and {rewards[-1]:g} in a batch (use axis=-1)")
