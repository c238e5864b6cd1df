"""Observations of any space as one row of numbers with a table of its parts, written straight into the frame.

Discrete values are one-hot. A picture is two or three-dimensional with byte bounds and a smallest side of at least 8; it is written as height,
width, channels, whichever way round the environment has it. A Sequence is a padded table (sequences.py).
"""

import itertools
import math

import numpy
from gymnasium import spaces

from .refusal import Refusal, Trouble
from .rewards import NUMBER_MAX
from .sequences import SequencePart, unset_rows

# As OBSERVATION_NUMBERS_MAX, ONE_HOT_MAX and PICTURE_SIDE_MIN in envs/contract/limits.ts, which say why.
NUMBERS_MAX = 4_194_304
ONE_HOT_MAX = 65_536
PICTURE_SIDE_MIN = 8
# As HOLE and HOLES_SIDE_MIN there.
HOLE = 2.0**-100
HOLES_SIDE_MIN = 12
# Bounds that differ from element to element are told for this many elements at most (3 MB of text); beyond it the widest two stand for all.
BOUNDS_MAX = 32_768
# Elements beyond which NumPy takes threads for a product, which would be in each other's way.
DOT_MAX = 10_000
# Characters of a space in a message.
SPACE_SHOWN = 200
# As in envs/contract/options/offsets.ts: an argument that is Grapevine's own.
OFFSETS = "observation offsets"
# The usual types of a Discrete observation, which need no check for a fraction.
INTEGERS = (int, numpy.int64)


def refuse(which, space, why="kind", **sizes):
    if why == "kind" and isinstance(space, spaces.Sequence):
        why = "sequence"
    return Refusal("space", which=which, space=str(space)[:SPACE_SHOWN], why=why, **sizes)


def bound(values):
    """One number where all are equal, else a list; infinities as text, which JSON has no numbers for."""
    flat = numpy.asarray(values).reshape(-1)
    numbers = [float(value) for value in (flat[:1] if (flat == flat[:1]).all() else flat)]
    words = [number if math.isfinite(number) else str(number).replace("inf", "Infinity") for number in numbers]
    return words[0] if len(set(words)) == 1 else words


def bounds(low, high):
    low, high = bound(low), bound(high)
    if isinstance(low, list) and len(low) > BOUNDS_MAX:
        low = bound(min(map(float, low)))
    if isinstance(high, list) and len(high) > BOUNDS_MAX:
        high = bound(max(map(float, high)))
    return {"low": low, "high": high}


def picture_axes(space):
    """The order that makes the axes height, width, channels, or None unless the Box declares an image (`pictureOf` in envs/javascript/adapting/observing.ts)."""
    shape = space.shape
    if len(shape) not in (2, 3) or not (numpy.all(space.low == 0) and numpy.all(space.high == 255)):
        return None
    if len(shape) == 2:
        axes = (0, 1)
    else:
        first, _, last = shape
        # Two equal sides are height and width; else there are fewer channels than pixels.
        channels_first = shape[0] != shape[1] and (shape[1] == shape[2] or first < last)
        axes = (1, 2, 0) if channels_first else (0, 1, 2)
    return axes if min(shape[axis] for axis in axes[:2]) >= PICTURE_SIDE_MIN else None


def may_have_holes(space):
    """Whether values that are not finite become HOLE, because the Box may be a depth image (envs/wrappers/holes.ts)."""
    is_float = isinstance(space, spaces.Box) and space.dtype.kind == "f"
    return is_float and any(min(sides) >= HOLES_SIDE_MIN for sides in zip(space.shape, space.shape[1:]))


def mark_holes(numbers):
    """Replaces the values of a flat array that cannot be learned from."""
    if not surely_numbers(numbers):
        numbers[~(numpy.abs(numbers) <= NUMBER_MAX)] = HOLE


def wrong(space, value):
    return Trouble(f"returned the observation {str(value)[:SPACE_SHOWN]}, which is not in {str(space)[:SPACE_SHOWN]}")


def surely_numbers(numbers):
    """Whether all float32 of a flat array can be learned from: the squares of others have no finite sum. It is quicker than a look at each."""
    if len(numbers) > DOT_MAX:
        return -NUMBER_MAX <= numbers.min() and numbers.max() <= NUMBER_MAX
    return math.isfinite(numbers.dot(numbers))


def require_numbers(numbers, observations=None):
    """Raises Trouble for a row with a value that cannot be learned from. The message names the part if the row is one of `observations`."""
    if surely_numbers(numbers):
        return
    wrong = numpy.flatnonzero(~(numpy.abs(numbers) <= NUMBER_MAX))
    if len(wrong) > 0:
        raise Trouble(f"returned an observation whose element {element_text(observations, wrong[0])} is {numbers[wrong[0]]}")


def element_text(observations, index):
    """As `elementText` in envs/contract/spans.ts: `3`, or `1 in "joints"` if there are several parts."""
    parts = observations.described()["parts"] if observations else ()
    for part in parts if len(parts) > 1 else ():
        size = math.prod(part["shape"])
        if index < size:
            return f'{index} in "{part["name"]}"'
        index -= size
    return str(index)


def rows_without(flags):
    """The rows in which any flag is false."""
    return () if flags.all() else numpy.flatnonzero(~flags.reshape(len(flags), -1).all(axis=1)).tolist()


class BoxPart:
    """A box as numbers, or as a picture."""

    # What is subtracted in float64 before a value is written, in the shape of the space.
    offset = None

    def __init__(self, space, native=None):
        if space.dtype.kind not in "buif":
            raise refuse("observation", space)
        self.space = space
        self.native = native or space.dtype
        self.shape = space.shape
        self.axes = picture_axes(space)
        self.size = math.prod(space.shape)
        self.is_byte = space.dtype == numpy.uint8 or space.dtype.kind == "b"
        self.has_holes = may_have_holes(space)

    def described(self):
        low, high = self.space.low, self.space.high
        if self.axes is None:
            axes = {"axes": [int(length) for length in self.shape]} if len(self.shape) > 1 else {}
            return {"kind": "vector", "shape": [self.size], **axes, **bounds(low, high)}
        shape = [self.shape[axis] for axis in self.axes]
        turned = {"channelsFirst": True} if self.axes[0] == 1 else {}
        return {"kind": "picture", "shape": shape if len(shape) == 3 else [*shape, 1], **turned, **bounds(low, high)}

    def writer(self, array):
        """`array`: [rows, size]."""
        shape, space, native, offset = self.shape, self.space, self.native, self.offset
        axes = self.axes or tuple(range(len(shape)))
        # Seen through this, what the environment has in its own order lands where ours says.
        view = array.reshape((len(array), *(shape[axis] for axis in axes)))
        view = view.transpose((0, *(1 + axes.index(axis) for axis in range(len(shape)))))
        exact, has_holes = array.dtype == numpy.uint8, self.has_holes

        def write(row, value):
            if getattr(value, "shape", None) != shape:
                value = numpy.asarray(value)
                if value.shape != shape:
                    raise Trouble(f"returned an observation of shape {list(value.shape)} where its space says {list(shape)}")
            view[row] = value if offset is None else numpy.asarray(value, numpy.float64) - offset
            if exact and value.dtype != native and not numpy.array_equal(view[row], value):
                raise wrong(space, value)
            if has_holes:
                mark_holes(array[row])

        return write

    def write_all(self, values, out):
        """Writes `values` [rows, *shape] to `out` [rows, size]. Returns the rows whose value is not in the space."""
        if self.offset is not None:
            values = values - self.offset
        if self.axes is not None:
            values = values.transpose(0, *(axis + 1 for axis in self.axes))
        view = out.reshape(values.shape)
        view[...] = values
        for row in out if self.has_holes else ():
            mark_holes(row)
        return rows_without(view == values) if out.dtype.kind == "u" and values.dtype != self.native else ()


class OneHotPart:
    """One or several choices, each as a row of zeros with a one."""

    is_byte = True

    def __init__(self, space, counts, start):
        self.space = space
        # Sums of unsigned integers would be uint64, and NumPy makes floats of uint64 plus int64.
        self.counts = numpy.asarray(counts).reshape(-1).astype(numpy.int64)
        self.start = numpy.asarray(start).reshape(-1)
        self.size = sum(numpy.asarray(counts).reshape(-1).tolist())
        if self.size > ONE_HOT_MAX:
            raise refuse("observation", space, "long", size=self.size, limit=ONE_HOT_MAX)

    def described(self):
        is_board = len(self.space.shape) == 2 and (self.counts == self.counts[0]).all()
        axes = {"axes": [*self.space.shape, int(self.counts[0])]} if is_board else {}
        return {"kind": "vector", "shape": [self.size], **axes, "low": 0, "high": 1}

    def places(self, values):
        """How far `values` [..., choices] lie above `start`. Integers of every dtype are subtracted as int64, which is exact even if they wrap.
        A fraction gives -1, which is outside every space."""
        if values.dtype.kind in "biu":
            return values.astype(numpy.int64, copy=False) - self.start.astype(numpy.int64, copy=False)
        return numpy.where(values == numpy.floor(values), values - self.start, -1)

    def writer(self, array):
        space, counts, start, shape = self.space, self.counts, self.start, self.space.shape
        firsts = numpy.cumsum(counts) - counts
        if len(counts) > 1:

            def write(row, value):
                chosen = self.places(numpy.asarray(value).reshape(-1))
                if chosen.shape != counts.shape or not ((chosen >= 0) & (chosen < counts)).all():
                    raise wrong(space, value)
                array[row] = 0
                array[row, firsts + chosen.astype(int, copy=False)] = 1

            return write
        count, first = int(counts[0]), int(start[0])

        def write_one(row, value):
            given = value if shape == () else numpy.asarray(value).reshape(-1)[0]
            chosen = int(given) - first
            if not 0 <= chosen < count or (type(given) not in INTEGERS and given != chosen + first):
                raise wrong(space, value)
            array[row] = 0
            array[row, chosen] = 1

        return write_one

    def write_all(self, values, out):
        """As of BoxPart."""
        chosen = self.places(values.reshape(len(out), -1))
        inside = (chosen >= 0) & (chosen < self.counts)
        out[:] = 0
        out[numpy.arange(len(out))[:, None], self.counts.cumsum() - self.counts + numpy.where(inside, chosen, 0).astype(int)] = 1
        return rows_without(inside)


def says_nothing(space):
    """A text that is the same in every episode, as the missions of most MiniGrid tasks are; those of BabyAI differ, and have a class of their own."""
    return type(space).__name__ == "MissionSpace" and space.ordered_placeholders is None


def parts_of(space, name=()):
    """(name, where to find it in an observation, part) of every leaf, in order."""
    if isinstance(space, spaces.Dict):
        inner = [part for key, sub in space.items() if not says_nothing(sub) for part in parts_of(sub, (*name, key))]
    elif isinstance(space, spaces.Tuple):
        inner = [part for key, sub in enumerate(space) for part in parts_of(sub, (*name, key))]
    elif isinstance(space, spaces.Discrete):
        inner = [(name, OneHotPart(space, space.n, space.start))]
    elif isinstance(space, spaces.MultiDiscrete):
        inner = [(name, OneHotPart(space, space.nvec, getattr(space, "start", numpy.zeros_like(space.nvec))))]
    elif isinstance(space, spaces.MultiBinary):
        inner = [(name, BoxPart(spaces.Box(0, 1, space.shape, numpy.uint8), space.dtype))]
    elif isinstance(space, spaces.Box):
        inner = [(name, BoxPart(space))]
    elif isinstance(space, spaces.Sequence):
        inner = [(name, SequencePart(space, name, row_parts(space)))]
    else:
        raise refuse("observation", space, "graph" if isinstance(space, spaces.Graph) else "kind")
    return inner


def row_parts(space):
    """The leaves of a row of a Sequence."""
    leaves = [(name, part) for name, part in parts_of(space.feature_space) if part.size > 0]
    if any(isinstance(part, SequencePart) for _, part in leaves):
        raise refuse("observation", space, "nested")
    if any(isinstance(part, BoxPart) and part.axes is not None for _, part in leaves):
        raise refuse("observation", space, "images")
    if not leaves:
        raise refuse("observation", space, "empty")
    for _, part in leaves:
        part.has_holes = False
    return leaves


class Observations:
    """How a space is written. Raises Refusal where it cannot be. `max_rows`: the rows that each Sequence holds; None leaves room for very many."""

    def __init__(self, space, max_rows=None):
        self.parts = [(name, part) for name, part in parts_of(space) if part.size > 0]
        self.sequences = [part for _, part in self.parts if isinstance(part, SequencePart)]
        for part in self.sequences:
            part.max_rows = max_rows or unset_rows(sum(one.width for one in self.sequences))
        self.width = sum(part.size for _, part in self.parts)
        if self.width == 0:
            raise refuse("observation", space, "empty")
        if self.width > NUMBERS_MAX:
            raise refuse("observation", space, "rows" if self.sequences else "large", size=self.width, limit=NUMBERS_MAX)
        self.is_byte = all(part.is_byte for _, part in self.parts)

    def subtract(self, offsets):
        """From now on, each input among the pairs `offsets` is written less its offset. Inputs are numbered as in envs/contract/options/offsets.ts."""
        first = 0
        for _, part in self.parts:
            for _, leaf in part.leaves if isinstance(part, SequencePart) else [((), part)]:
                own = {at - first: offset for at, offset in offsets if 0 <= at - first < leaf.size}
                if own and isinstance(leaf, BoxPart) and not leaf.is_byte:
                    leaf.offset = numpy.zeros(leaf.shape)
                    leaf.offset.put(list(own), list(own.values()))
                first += leaf.size

    def described(self):
        parts = [{"name": ".".join(map(str, name)) or "observation", **part.described()} for name, part in self.parts]
        # Networks take a plain vector, or three dimensions as they are.
        native = list(self.parts[0][1].space.shape or ()) if len(parts) == 1 and parts[0]["kind"] == "vector" else []
        return {"type": "u8" if self.is_byte else "f32", "shape": native if len(native) == 3 else None, "parts": parts}

    def writer(self, array, places=None):
        """
        A function of a row and an observation, which it writes to that row of `array` [rows, width]. It raises Trouble for one that does not fit.
        `places`: the column with which each part begins, where they do not follow each other.
        """
        places = places or itertools.accumulate((part.size for _, part in self.parts), initial=0)
        writers = [(name, part.writer(array[:, at : at + part.size])) for (name, part), at in zip(self.parts, places)]
        if len(writers) == 1 and writers[0][0] == ():
            return writers[0][1]

        def write(row, observation):
            for name, write_part in writers:
                value = observation
                for key in name:
                    try:
                        value = value[key]
                    except (KeyError, IndexError, TypeError):
                        raise Trouble(f"returned an observation without {'.'.join(map(str, name))}") from None
                write_part(row, value)

        return write
