"""
NumPy arrays and PyTorch's tensors, on any device, read and changed in place alike. Nothing of PyTorch is imported.

A change never breaks a pending `backward`. Tensors are written through NumPy or `data`, because `detach()` shares their version counter.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray


def type_of(array: Any) -> str:
    return str(array.dtype).removeprefix("torch.")


def values_of(array: Any) -> NDArray[Any]:
    """Its own memory where NumPy can reach it, and a copy otherwise."""
    view = _view(array)
    if view is not None:
        return view
    tensor = array.detach().cpu()
    values: NDArray[Any] = (tensor.float() if type_of(array) == "bfloat16" else tensor).numpy()
    return values


def assign(array: Any, values: NDArray[Any]) -> None:
    view = _view(array)
    if view is None:
        array.data.copy_(sys.modules["torch"].tensor(values))
    else:
        view[...] = values


def add(array: Any, values: NDArray[Any]) -> None:
    """The sum is rounded to the type of `array` once."""
    view = _view(array)
    if view is None:
        array.data.add_(sys.modules["torch"].from_numpy(values).to(array.device))
    else:
        np.add(view, values, out=view, casting="unsafe")


def overlapping(arrays: Sequence[Any]) -> set[int]:
    """Indices of the arrays that may share memory with another one: the same array twice, a transpose, a slice."""
    found: set[int] = set()
    # Of the arrays so far on this device, the one that reaches furthest.
    last_device, last_end, last = "", 0, 0
    for (device, start, end), i in sorted((_extent(array), i) for i, array in enumerate(arrays)):
        if device == last_device and start < last_end:
            found |= {last, i}
        if device != last_device or end > last_end:
            last_device, last_end, last = device, end, i
    return found


def _extent(array: Any) -> tuple[str, int, int]:
    """Its device, the address of its first byte, and the address after its last."""
    view = _view(array)
    if view is None:
        device, start, size = str(array.device), array.data_ptr(), array.element_size()
        strides = [stride * size for stride in array.stride()]
    else:
        device, start, size, strides = "cpu", view.__array_interface__["data"][0], view.itemsize, list(view.strides)
    reaches = [(length - 1) * stride for length, stride in zip(array.shape, strides, strict=True)]
    return device, start + sum(min(0, reach) for reach in reaches), start + sum(max(0, reach) for reach in reaches) + size


def _view(array: Any) -> NDArray[Any] | None:
    """None for a tensor on another device, or of a type that NumPy lacks."""
    if isinstance(array, np.ndarray):
        return array
    if array.device.type != "cpu" or type_of(array) == "bfloat16":
        return None
    view: NDArray[Any] = array.detach().numpy()
    return view
