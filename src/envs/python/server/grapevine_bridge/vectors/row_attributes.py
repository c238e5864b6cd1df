"""Reads the attributes of the environments in an AsyncVectorEnv's processes, such as those of `set_attr`, and gives them to new ones.

Those processes run this file by its path, so it imports nothing of its package.
"""

from __future__ import annotations

import contextlib
import copy
import functools
import io
import os
import pickle
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import gymnasium

# An environment or one of its wrappers: the module and name of its class, and a pickle of each attribute.
Layer = tuple[tuple[str, str], dict[str, bytes]]

READER = "_grapevine_reader"
# Seconds by which a file's time may lag behind the clock: two ticks of a kernel at 100 Hz.
FILE_TIME_LAG_S = 0.02


def read_rows(vector: Any) -> Sequence[list[Layer]]:
    """The layers of each row, outermost first. The vector stays as it was."""
    # `call` reaches only attributes, and an answer that cannot be pickled ends the process. `eval` runs in the frame of Gymnasium's worker.
    source = f"__import__('runpy').run_path({__file__!r})['pickled_layers'](locals().get('env'))"
    vector.call("__setattr__", READER, functools.partial(eval, source))
    rows: Sequence[list[Layer]] = vector.call(READER)
    vector.call("__delattr__", READER)
    return rows


def pickled_layers(env: Any) -> list[Layer]:
    return [
        ((type(layer).__module__, type(layer).__qualname__), {name: data for name, value in vars(layer).items() if (data := _pickle(value))})
        for layer in _layers(env)
    ]


def create_with(create: Callable[[], Any], attributes: Sequence[Mapping[str, Any]]) -> Any:
    """A new environment with these attributes in its layers. Equal values are left alone, since other objects may refer to them."""
    began = time.time() - FILE_TIME_LAG_S
    env = create()
    for layer, values in zip(_layers(env), attributes):
        own = vars(layer)
        for name, value in values.items():
            if name not in own or not (_pickle(own[name]) == _pickle(value) or _was_written(own[name], began)):
                own[name] = copy.deepcopy(value)
    return env


def _was_written(value: Any, since: float) -> bool:
    """Whether it is the path of something that the constructor created, such as the instance's temporary folder."""
    return isinstance(value, (str, os.PathLike)) and os.path.exists(value) and os.path.getmtime(value) >= since


def _layers(env: Any) -> Iterator[Any]:
    while env is not None:
        yield env
        env = env.env if isinstance(env, gymnasium.Wrapper) else None


class _Pickler(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, gymnasium.Env) or str(getattr(type(value), "__module__", "")).startswith(("multiprocessing", "mujoco", "Box2D")):
            raise pickle.PicklingError("it belongs to its process")
        return NotImplemented


def _pickle(value: Any) -> bytes | None:
    """None for what cannot have come through `set_attr`, which pickles its values too."""
    file = io.BytesIO()
    with contextlib.suppress(Exception):
        _Pickler(file).dump(value)
        return file.getvalue()
    return None
