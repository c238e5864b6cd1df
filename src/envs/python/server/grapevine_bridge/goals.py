"""`compute_reward` and `compute_terminated` of a goal-conditioned environment: called for batches of flat goals, and checked against `step`.

As in Stable-Baselines3 with `copy_info_dict=True`, they get arrays with a leading batch axis and an array of the steps' infos. `compute_terminated`
may also take one pair at a time. An info travels through the replay buffer as a line of JSON, unless neither function looks at it.
"""

from __future__ import annotations

import contextlib
import dis
import functools
import inspect
import json
import time
from collections.abc import Mapping, Sequence
from random import Random
from typing import Any, NamedTuple

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from .agents.random_play import random_actions
from .attributes import decoded, encoded
from .observations import OneHotPart, picture_axes
from .refusal import Trouble, reason_of
from .rewards import reward_of
from .worlds import SoloWorld

KEYS = ("achieved_goal", "desired_goal")
# Random steps whose rewards are compared, and seconds after which no further one begins.
CHECKED_STEPS = 100
CHECKED_S = 1.0
# Episodes whose goals are tried before compute_reward counts as blind to goals.
CHECKED_GOALS = 5
# Relative difference between two rewards that rounding explains.
TOLERANCE = 1e-3
# Flags in the first byte of an answer, as in envs/python/frames.ts.
WITH_TERMINATED, FAILED, NEW_ATTRIBUTES = 1, 2, 4
# As MAX_GOAL_INFO_BYTES in envs/javascript/adapting/goal-infos.ts.
INFO_BYTES = 2_048


class _Step(NamedTuple):
    achieved: NDArray[Any]
    #: Before and after it: a step that reaches the goal may already show the next one.
    desired: tuple[NDArray[Any], NDArray[Any]]
    reward: float
    terminated: bool
    info: str


def answer_goals(world: Any, form: Any, payload: bytes, has_new_attributes: bool) -> bytes:
    """The payload of REWARDS for that of GOALS. A step whose info is needed and was lost in a fault gets NaN."""
    parts = [dict(form.observations.parts)[(key,)] for key in KEYS]
    count = int.from_bytes(payload[:4], "little")
    pairs = numpy.frombuffer(payload, "<f4", 2 * count * parts[0].size, 4).reshape(count, 2, -1)
    lines = payload[4 + pairs.nbytes :].decode().splitlines()
    asked = numpy.flatnonzero([line != "" for line in lines]) if reads_info(world) else numpy.arange(count)
    rewards, terminated = numpy.full(count, numpy.nan, "<f4"), numpy.zeros(count, bool)
    flags = NEW_ATTRIBUTES if has_new_attributes else 0
    if asked.size > 0:
        achieved, desired = (_unflattened(part, pairs[asked, side]) for side, part in enumerate(parts))
        infos = _infos(lines)[asked]
        try:
            rewards[asked] = _rewards(world.env, achieved, desired, infos)
        except Trouble as trouble:
            return bytes([FAILED]) + str(trouble).encode()
        if (ends := _terminated(world.env, achieved, desired, infos)) is not None:
            terminated[asked] = ends
            flags |= WITH_TERMINATED
    return bytes([flags]) + rewards.tobytes() + terminated.tobytes()


def check_goals(world: Any, form: Any, may_step: bool = True) -> dict[str, Any]:
    """What the description says of goals: nothing, or why hindsight replay cannot use them (None: it can)."""
    if not _has_goals(world):
        return {}
    try:
        _require_alike(*(world.spaces[0][0][key] for key in KEYS))
        if may_step and (steps := _play(world, form)):
            _compare(world.env, steps)
            if reads_info(world):
                _require_use_of_goals(world, steps)
    except Trouble as trouble:
        return {"goals": {"fault": str(trouble)}}
    finally:
        # A goal function may have changed the instance, whose steps are timed next.
        with contextlib.suppress(Exception):
            world.reset(0, None)
    return {"goals": {"fault": None}}


def reads_info(world: Any) -> bool:
    """Whether a goal function may look at its info. Those of Gymnasium-Robotics do not, which saves the time and memory of their infos."""
    return _has_goals(world) and any(_uses_third_argument(_method(world.env, name)) for name in ("compute_reward", "compute_terminated"))


def encoded_info(info: Any) -> str:
    """The smallest entries that are plain data, up to INFO_BYTES."""
    entries = []
    for key, value in info.items() if isinstance(info, Mapping) else ():
        if not (isinstance(value, numpy.ndarray) and value.size > INFO_BYTES):
            with contextlib.suppress(TypeError, RecursionError):
                entries.append(json.dumps([encoded(key), encoded(value)], separators=(",", ":")))
    entries.sort(key=len)
    while sum(map(len, entries)) + len(entries) >= INFO_BYTES:
        entries.pop()
    return f"[{','.join(entries)}]"


def _infos(lines: Sequence[str]) -> NDArray[Any]:
    known = {line: {decoded(key): decoded(value) for key, value in json.loads(line or "[]")} for line in set(lines)}
    return numpy.array([known[line] for line in lines], object)


def _has_goals(world: Any) -> bool:
    space = world.spaces[0][0]
    has_keys = isinstance(world, SoloWorld) and isinstance(space, spaces.Dict) and all(key in space.spaces for key in KEYS)
    return has_keys and _method(world.env, "compute_reward") is not None


def _uses_third_argument(method: Any) -> bool:
    """True in doubt."""
    return method is not None and (not inspect.ismethod(method) or _uses_fourth_parameter(getattr(method.__func__, "__code__", None)))


@functools.cache
def _uses_fourth_parameter(code: Any) -> bool:
    name = next(iter(code.co_varnames[3 : code.co_argcount]), None) if code else None
    # One instruction may load two variables.
    return name is None or name in code.co_cellvars or any(name in (one.argval if type(one.argval) is tuple else [one.argval]) for one in dis.Bytecode(code))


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
    elif part.offset is not None:
        return numpy.reshape(rows + part.offset.reshape(-1), (len(rows), *part.space.shape))
    return rows.astype(getattr(part, "native", part.space.dtype)).reshape(len(rows), *part.space.shape)


def _rewards(env: Any, achieved: NDArray[Any], desired: NDArray[Any], infos: NDArray[Any]) -> NDArray[Any]:
    count, batch = len(achieved), f"a batch of goals of shape {achieved.shape}"
    try:
        rewards = numpy.asarray(_method(env, "compute_reward")(achieved.copy(), desired.copy(), infos), "<f4")
    except Exception as error:  # noqa: BLE001
        raise Trouble(f"compute_reward {reason_of(error)} for {batch} with an array of their infos") from None
    if rewards.size != count:
        raise Trouble(f"compute_reward returned shape {rewards.shape} for {batch}, not one reward for each (use axis=-1)")
    return rewards.reshape(count)


def _terminated(env: Any, achieved: NDArray[Any], desired: NDArray[Any], infos: NDArray[Any]) -> NDArray[Any] | None:
    """None where the environment does not tell from the goals alone."""
    compute = _method(env, "compute_terminated")
    if compute is None:
        return None
    count = len(achieved)
    for call in (lambda: compute(achieved, desired, infos), lambda: [compute(*one) for one in zip(achieved, desired, infos)]):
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
    steps: list[_Step] = []
    random, end = Random(0), time.monotonic() + CHECKED_S

    def goal(key: str) -> NDArray[Any]:
        return numpy.array(observation[key], world.spaces[0][0][key].dtype)

    try:
        (observation,), (info,) = world.reset(0, None)
        while not steps or (len(steps) < CHECKED_STEPS and time.monotonic() < end):
            before = goal(KEYS[1])
            observation, reward, terminated, truncated, info = world.env.step(*random_actions(world, form, [observation], [info], random))
            steps.append(_Step(goal(KEYS[0]), (before, goal(KEYS[1])), reward_of(reward), bool(terminated), encoded_info(info)))
            if terminated or truncated:
                (observation,), (info,) = world.reset(None, None)
    except Exception:  # noqa: BLE001, S110
        # A step that fails is reported in training.
        pass
    return steps


def _compare(env: Any, steps: list[_Step]) -> None:
    # Each step's two desired goals, and its achieved one, which random steps seldom have as their goal.
    achieved = numpy.stack([step.achieved for step in steps for _ in range(3)])
    desired = numpy.stack([goal for step in steps for goal in (*step.desired, step.achieved)])
    infos = _infos([step.info for step in steps for _ in range(3)])
    rewards, terminated = _rewards(env, achieved, desired, infos), _terminated(env, achieved, desired, infos)
    for at, step in enumerate(steps):
        real = slice(3 * at, 3 * at + 2)
        if not numpy.isclose(rewards[real], step.reward, TOLERANCE, TOLERANCE).any():
            rule = "the reward must follow from the two goals and the info"
            raise Trouble(f"compute_reward gives {rewards[3 * at]:g} where step {at + 1} gave {step.reward:g}; {rule}")
        if terminated is not None and terminated[real].all() and not step.terminated:
            raise Trouble(f"compute_terminated is true where step {at + 1} did not terminate")
    (alone,) = _rewards(env, achieved[-1:], desired[-1:], infos[-1:])
    if not numpy.isclose(alone, rewards[-1], TOLERANCE, TOLERANCE):
        raise Trouble(f"compute_reward gives {alone:g} for a reached goal alone and {rewards[-1]:g} in a batch (use axis=-1)")


def _require_use_of_goals(world: Any, steps: list[_Step]) -> None:
    """A reward that is read from the info, such as its `is_success`, would stay that of the real goal."""
    achieved, infos = numpy.stack([step.achieved for step in steps]), _infos([step.info for step in steps])
    reached, goals = _rewards(world.env, achieved, achieved, infos), numpy.stack([step.desired[0] for step in steps])
    for seed in range(1, CHECKED_GOALS + 1):
        if (achieved == goals).all() or (_rewards(world.env, achieved, goals, infos) != reached).any():
            return
        # That episode may have begun at its goal.
        with contextlib.suppress(Exception):
            goals[:] = world.reset(seed, None)[0][0][KEYS[1]]
    raise Trouble("compute_reward gives the same whether the goal is reached or not; it must compare the two goals, since an info is that of the real goal")
