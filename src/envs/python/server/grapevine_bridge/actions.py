"""Actions of any space as one choice, as numbers, or as several choices and numbers in one row; and back, in the types that the environment knows.

A number that is a bound of the space stays inside it: float32, in which it travels, may lie a little beyond what float64 has.
"""

import enum
import math
import sys

import numpy
from gymnasium import spaces

from .masks import MaskLayout, choices_layout
from .observations import NUMBERS_MAX, bounds, refuse

# Whole numbers of more values than this are told as numbers and rounded, not as choices.
CHOICES_MAX = 1_024
# An integer Box with at least this many values is taken for an amount, whose neighbouring values have similar effects.
AMOUNTS_MIN = 16
# How far a float32 may be from the float64 that it stands for, relative to it; four times the rounding, for what scaled it before.
ROUNDING = 2**-21


class Choices:
    """Whole numbers from `start` on, one for each of `counts`."""

    def __init__(self, counts, start, shape, dtype, is_box=False, clipped_to=None):
        self.clipped_to = clipped_to
        self.counts = [int(count) for count in numpy.asarray(counts).reshape(-1)]
        self.ordered = [is_box and count >= AMOUNTS_MIN for count in self.counts]
        self.start = numpy.asarray(start).reshape(-1)
        self.shape = shape
        self.dtype = dtype

    def read(self, choices, numbers):
        """`choices` [rows, k] and `numbers` [rows, m]: takes its columns, and returns the actions [rows, ...] and what is left."""
        own = choices[:, : len(self.counts)] + self.start
        if self.clipped_to is not None:
            own = numpy.clip(own, *self.clipped_to)
        return own.astype(self.dtype).reshape((len(own), *self.shape)), choices[:, len(self.counts) :], numbers


class Numbers:
    """A box of numbers."""

    counts = []
    ordered = []

    def __init__(self, space):
        self.space = space
        self.size = math.prod(space.shape)
        self.low, self.high = (side.reshape(-1).astype(numpy.float64) for side in (space.low, space.high))
        reach = ROUNDING * numpy.maximum(numpy.abs(self.low), numpy.abs(self.high))
        self.near = numpy.where(numpy.isfinite(reach), reach, 0)
        # Between these lies what is inside for sure, which two quick looks tell: on a few numbers argmin is several times as fast as min.
        self.inside = float(self.low.max(initial=-numpy.inf)), float(self.high.min(initial=numpy.inf))

    def read(self, choices, numbers):
        return self.natively(numbers[:, : self.size]), choices, numbers[:, self.size :]

    def natively(self, own):
        """The numbers [rows, size] as actions [rows, ...]."""
        if self.space.dtype.kind != "f":
            own = numpy.clip(numpy.rint(own), self.low, self.high)
        elif own.item(own.argmin()) < self.inside[0] or own.item(own.argmax()) > self.inside[1]:
            # What is clearly outside is the environment's to judge.
            own = own.astype(numpy.float64)
            own = numpy.where((own > self.high) & (own <= self.high + self.near), self.high, own)
            own = numpy.where((own < self.low) & (own >= self.low - self.near), self.low, own)
        return own.astype(self.space.dtype).reshape((len(own), *self.space.shape))


def require_room(space, outputs):
    """Refuses a space for which a network needs more `outputs` than a layer may have, before its masks and buffers are allocated."""
    if outputs > NUMBERS_MAX:
        raise refuse("action", space, "outputs", size=outputs, limit=NUMBERS_MAX)


def leaf_of(space):
    if isinstance(space, spaces.Discrete):
        return Choices(space.n, space.start, (), space.dtype)
    if isinstance(space, spaces.MultiDiscrete):
        return Choices(space.nvec, getattr(space, "start", numpy.zeros_like(space.nvec)), space.shape, space.dtype)
    if isinstance(space, spaces.MultiBinary):
        require_room(space, 2 * math.prod(space.shape))
        return Choices(numpy.full(space.shape, 2), numpy.zeros(space.shape, int), space.shape, space.dtype)
    if not isinstance(space, spaces.Box) or space.dtype.kind not in "buif":
        raise refuse("action", space)
    if space.dtype.kind != "f" and not getattr(space, "rounded", False):
        counts = space.high.astype(numpy.float64) - space.low + 1
        if (counts <= CHOICES_MAX).all():
            return Choices(counts, space.low, space.shape, space.dtype, is_box=True, clipped_to=getattr(space, "clipped_to", None))
    return Numbers(space)


class Actions:
    """How actions of a space are read. Raises Refusal where they cannot be."""

    def __init__(self, space):
        self.space = space
        self.leaves = []
        self.build = self.builder(space)
        self.choices = [count for leaf in self.leaves for count in leaf.counts]
        self.numbers = [leaf for leaf in self.leaves if isinstance(leaf, Numbers)]
        self.width = len(self.choices) + sum(leaf.size for leaf in self.numbers)
        if self.width == 0:
            raise refuse("action", space, "empty")
        require_room(space, sum(self.choices) + sum(leaf.size for leaf in self.numbers))
        self.masks = mask_layout(space)
        self.is_discrete = self.width == 1 and len(self.choices) == 1

    def builder(self, space):
        """A function of the leaves' values for one row, in order, that puts the action together."""
        if isinstance(space, spaces.Dict):
            inner = [(key, self.builder(sub)) for key, sub in space.items()]
            return lambda values: {key: build(values) for key, build in inner}
        if isinstance(space, spaces.Tuple):
            builders = [self.builder(sub) for sub in space]
            return lambda values: tuple(build(values) for build in builders)
        self.leaves.append(leaf_of(space))
        return next

    def described(self):
        ordered = [flag for leaf in self.leaves for flag in leaf.ordered]
        order = {"ordered": ordered} if any(ordered) else {}
        if self.is_discrete:
            return {"kind": "discrete", "n": self.choices[0], **order}
        low, high = (numpy.concatenate([[], *(getattr(leaf, side) for leaf in self.numbers)]) for side in ("low", "high"))
        numbers = {"size": len(low), **(bounds(low, high) if len(low) > 0 else {"low": 0, "high": 0})}
        return {"kind": "composite", "choices": self.choices, **numbers, **order} if self.choices else {"kind": "box", **numbers}

    def read(self, payload, rows, batched=False):
        """The actions of `rows` rows: i32[rows] where they are one choice, else f32[rows, width]."""
        if self.build is next and not self.choices:
            return self.numbers[0].natively(numpy.frombuffer(payload, "<f4").reshape((rows, self.width)))
        if self.build is next and isinstance(self.space, spaces.Discrete):
            return numpy.frombuffer(payload, "<i4").astype(self.space.dtype) + self.space.start
        if self.is_discrete:
            choices = numpy.frombuffer(payload, "<i4").reshape((rows, 1))
            numbers = numpy.empty((rows, 0), numpy.float32)
        else:
            values = numpy.frombuffer(payload, "<f4").reshape((rows, self.width))
            choices = values[:, : len(self.choices)].astype(numpy.int64)
            numbers = values[:, len(self.choices) :]
        columns = []
        for leaf in self.leaves:
            own, choices, numbers = leaf.read(choices, numbers)
            columns.append(own)
        if self.build is next or batched:
            return self.build(iter(columns))
        return [self.build(iter(values)) for values in zip(*columns)]


def mask_layout(space):
    if isinstance(space, spaces.Dict):
        return MaskLayout("dict", parts={key: mask_layout(sub) for key, sub in space.items()})
    if isinstance(space, spaces.Tuple):
        return MaskLayout("list", parts=dict(enumerate(map(mask_layout, space))))
    if isinstance(space, spaces.MultiDiscrete):
        return choices_layout(space.nvec)
    return MaskLayout("bits" if isinstance(space, spaces.MultiBinary) else "choice", leaf_of(space).counts)


def names_of(env, actions):
    """What an environment calls its choices, or None: `get_action_meanings()`, a dictionary of them, or an enumeration beside its class."""
    if not actions.is_discrete:
        return None
    own = env.unwrapped
    candidates = [getattr(own, "actions", None), getattr(getattr(own, "action_type", None), "actions", None)]
    for place in (type(own), sys.modules.get(type(own).__module__)):
        candidates += [value for name, value in vars(place).items() if "action" in name.lower()] if place else []
    try:
        names = [str(name) for name in own.get_action_meanings()]
    except Exception:
        found = next((names for names in map(enumerated, candidates) if names and len(names) == actions.choices[0]), None)
        return found
    return names if len(names) == actions.choices[0] else None


def enumerated(value):
    """The names of an enumeration or dictionary of whole numbers, in their order."""
    if isinstance(value, enum.EnumMeta):
        value = {member.value: member.name for member in value}
    if not isinstance(value, dict) or not all(isinstance(key, int) and isinstance(name, str) for key, name in value.items()):
        return None
    return [value[key] for key in sorted(value)]
