"""The layers of a policy's network as functions of float32 arrays. No function changes its inputs, and all can be pickled."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

import numpy as np
from numpy.typing import NDArray

Array = NDArray[Any]
Layer = Mapping[str, Any]
Tensors = Mapping[str, Array]

# NumPy takes an array as an operand sooner than a number.
ZERO = np.zeros((), np.float32)


def _sigmoid(z: Array) -> Array:
    out: Array = 0.5 * (1 + np.tanh(0.5 * z))
    return out


#: Each may overwrite its argument.
ACTIVATIONS: Mapping[str, Callable[[Array], Array]] = {
    "linear": lambda z: z,
    "relu": lambda z: np.maximum(z, ZERO, out=z),
    "relu6": lambda z: z.clip(0, 6),
    "elu": lambda z: np.where(z > 0, z, np.expm1(np.minimum(z, 0))),
    "sigmoid": _sigmoid,
    "silu": lambda z: z * _sigmoid(z),
    "softplus": lambda z: np.logaddexp(0, z),
    "tanh": lambda z: np.tanh(z, z),
}


def function_of(layer: Layer, tensors: Tensors) -> Callable[..., Array] | None:
    """A function of the layer's inputs, or None if its kind is not known."""
    kind = layer["kind"]
    # NumPy adds arrays of one shape sooner than it broadcasts, so a bias is a row.
    kernel, bias, gain = (tensors[layer[name]] if layer.get(name) else None for name in ("kernel", "bias", "gain"))
    bias, gain = (None if each is None else each.reshape(1, -1) for each in (bias, gain))
    if kind == "dense":
        return partial(_dense, kernel, bias, layer["activation"])
    if kind == "conv":
        return partial(_conv, kernel, bias, layer)
    if kind == "layerNorm":
        return partial(_norm, np.array(layer["epsilon"], np.float32), gain, bias, {})
    plain: Mapping[str, Callable[..., Array]]
    plain = {"pool": _pool, "activation": _activation, "reshape": _reshape, "slice": _slice, "concatenate": _concatenate, "add": _add}
    return partial(plain[kind], layer) if kind in plain else None


def _dense(kernel: Any, bias: Array | None, activation: str, x: Array) -> Array:
    z = x.dot(kernel) if x.ndim == 2 else x @ kernel
    if bias is not None:
        z += bias
    return ACTIVATIONS[activation](z)


def _conv(kernel: Any, bias: Array | None, layer: Layer, x: Array) -> Array:
    patches = _windows(x, kernel.shape[:2], layer, 0).transpose(0, 1, 2, 4, 5, 3)
    flat = kernel.reshape(-1, kernel.shape[-1])
    return _dense(flat, bias, layer["activation"], patches.reshape(-1, len(flat))).reshape(*patches.shape[:3], -1)


def _norm(epsilon: Array, gain: Array | None, bias: Array | None, means: dict[int, Array], x: Array) -> Array:
    """`means` keeps the column whose product with a row is that row's mean, which is several times faster than `mean`."""
    width = x.shape[-1]
    if width not in means:
        means[width] = np.full((width, 1), 1 / width, np.float32)
    rows, mean = x.reshape(-1, width), means[width]
    z: Array = rows - rows.dot(mean)
    z /= np.sqrt((z * z).dot(mean) + epsilon)
    if gain is not None:
        z *= gain
    if bias is not None:
        z += bias
    return z.reshape(x.shape)


def _pool(layer: Layer, x: Array) -> Array:
    # What padding adds counts for nothing.
    is_max = layer["of"] == "max"
    windows = _windows(x, layer["size"], layer, -np.inf if is_max else np.nan)
    out: Array = windows.max(axis=(4, 5)) if is_max else np.nanmean(windows, axis=(4, 5))
    return out


def _activation(layer: Layer, x: Array) -> Array:
    return ACTIVATIONS[layer["activation"]](x.copy())


def _reshape(layer: Layer, x: Array) -> Array:
    return x.reshape(len(x), *layer["shape"])


def _slice(layer: Layer, x: Array) -> Array:
    return x[:, layer["start"] : layer["start"] + layer["size"]]


def _concatenate(layer: Layer, *inputs: Array) -> Array:
    joined: Array = np.concatenate(inputs, axis=layer["axis"] + 1)
    return joined


def _add(_: Layer, first: Array, *others: Array) -> Array:
    return sum(others, start=first)


def remember(tensors: Tensors, x: Array, before: Array) -> Array:
    """The next states of a gated recurrent unit, as in learn/maths/gru.ts."""
    units = before.shape[1]
    seen = x.dot(tensors["memory/input/kernel"]) + tensors["memory/input/bias"]
    recalled = before.dot(tensors["memory/state/kernel"]) + tensors["memory/state/bias"]
    gates = _sigmoid(seen[:, : 2 * units] + recalled[:, : 2 * units])
    new = np.tanh(seen[:, 2 * units :] + gates[:, :units] * recalled[:, 2 * units :])
    after: Array = new + gates[:, units:] * (before - new)
    return after


def _windows(x: Array, size: Sequence[int], layer: Layer, outside: float) -> Array:
    """What each place of a window covers in images [batch, height, width, channels]: [batch, rows, columns, channels, *size]."""
    if layer["padding"] == "same":
        around = [(0, 0)]
        for length, wide, stride in zip(x.shape[1:3], size, layer["strides"], strict=True):
            missing = max((math.ceil(length / stride) - 1) * stride + wide - length, 0)
            around.append((missing // 2, missing - missing // 2))
        x = np.pad(x, [*around, (0, 0)], constant_values=outside)
    x = np.ascontiguousarray(x)
    (down, across), (image, row, column, channel) = layer["strides"], x.strides
    shape = len(x), (x.shape[1] - size[0]) // down + 1, (x.shape[2] - size[1]) // across + 1, x.shape[3], *size
    # This checks that the view lies within the array, and is twenty times sooner than sliding_window_view.
    return np.ndarray(shape, x.dtype, x, strides=(image, row * down, column * across, channel, row, column))
