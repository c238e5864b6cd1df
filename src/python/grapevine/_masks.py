"""The action masks that `Policy.predict` is given, read by the code that reads them in training."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._spaces import Spaces, find_bridge


def allowed_flags(masks: Any, counts: Sequence[int], spaces: Spaces | None, rows: int, single: bool) -> NDArray[np.bool_]:
    """
    Flags [rows, sum of counts]. `counts`: the values of each choice; `spaces`: of the environment, where it is known; `single`: the observation was
    no batch. Raises ValueError.
    """
    find_bridge()
    from grapevine_bridge.masks import BadMask, choices_layout

    layout = choices_layout(counts, "row") if spaces is None else spaces.mask_layout
    masks = np.array(masks.to_numpy().tolist()) if hasattr(masks, "to_numpy") else masks
    failures = []
    for each in _readings(masks, rows, single):
        try:
            return np.array([layout.allowed(mask) for mask in each], bool)
        except BadMask as failure:
            failures.append(failure.mask)
    message = f"Action masks of this policy have {layout.size} flags for each observation"
    if isinstance(masks, np.ndarray) and masks.dtype != object and masks.size * 2 != rows * layout.size:
        raise ValueError(f"{message}, and these have the shape {list(masks.shape)}.")
    hint = " To read masks in the form of an action space, give the environment: load_policy(path, env)." if spaces is None else ""
    raise ValueError(f"{message}, and this is {failures[0]}.{hint}")


def _readings(masks: Any, rows: int, single: bool) -> Iterator[Sequence[Any]]:
    """The ways in which `masks` may hold one mask for each row, the likeliest first."""
    if single:
        yield [masks]
    is_batched = isinstance(masks, Mapping) or (isinstance(masks, tuple) and any(getattr(part, "ndim", 0) > 1 for part in masks))
    if is_batched and _has_rows(masks, rows):
        yield [_row(masks, i) for i in range(rows)]
    if isinstance(masks, (list, tuple, np.ndarray)) and getattr(masks, "ndim", 1) > 0 and len(masks) == rows:
        yield list(masks)
    elif hasattr(masks, "shape") and len(masks.shape) > 1 and len(masks) == rows:
        yield list(np.asarray(masks))
    if not single and (getattr(masks, "ndim", 1) < 2 or len(masks) != rows):
        # One for all rows.
        yield [masks] * rows


def _has_rows(masks: Any, rows: int) -> bool:
    """Whether it is batched as Gymnasium's vector environments do it: the structure of one mask, with `rows` rows in each array."""
    if isinstance(masks, (Mapping, tuple)):
        return all(_has_rows(part, rows) for part in (masks.values() if isinstance(masks, Mapping) else masks))
    return masks is None or (isinstance(masks, np.ndarray) and masks.ndim > 0 and len(masks) == rows)


def _row(masks: Any, i: int) -> Any:
    if isinstance(masks, Mapping):
        return {key: _row(part, i) for key, part in masks.items()}
    if isinstance(masks, tuple):
        return tuple(_row(part, i) for part in masks)
    return None if masks is None else masks[i]
