"""Checkpoints that the daemon of a program wrote."""

from __future__ import annotations

import base64
import json
import math
import os
from pathlib import Path
from typing import Any

import numpy as np

from ._loop import arrays as _arrays
from ._parameters import Parameters, listed, log, plain_name
from ._tensors import read
from ._upgrade import is_of_kind


def load_parameters(path: str | os.PathLike[str], parameters: Any) -> None:
    """Sets the parameters of a loop, in place, to those of a checkpoint that it made: a file, or a data folder, of which the newest counts.

    `parameters`: what the loop gave to `Swarm`, in any order. Raises OSError, and ValueError where a name or shape differs; nothing is changed then.
    """
    path = Path(path)
    if path.is_dir():
        # Numbered ones; another is the best.
        found = sorted(path.glob("checkpoints/[0-9]*.safetensors"))
        if not found:
            raise FileNotFoundError(f"There is no checkpoint in {path}; name the data folder of a run.")
        path = found[-1]
    try:
        tensors, metadata = read(path.read_bytes())
    except ValueError as error:
        raise ValueError(f"{path} cannot be loaded: {error}.") from error
    if not is_of_kind(metadata, "checkpoint") or "parameters" not in tensors:
        raise ValueError(f"{path} is no checkpoint of Grapevine; name a data folder, or a file in its checkpoints/.")
    stored = _named(path, tensors["parameters"], metadata)
    if stored is None:
        raise ValueError(f"{path} was not made by a training loop; export its policy, and load that with grapevine.load_policy.")
    # The callback for Stable-Baselines3 also shares buffers that are not persistent.
    shared, entries = Parameters(parameters), Parameters(parameters, all_buffers=True).entries
    stored = {name if name in entries else plain_name(name): values for name, values in stored.items()}
    faults = [f"{name} is missing here" for name in stored if name not in entries]
    for name, entry in entries.items():
        if name in stored and stored[name].shape != entry.shape:
            faults.append(f"{name} has shape {stored[name].shape} there and {entry.shape} here")
        elif name not in stored and not entry.is_buffer:
            faults.append(f"{name} is missing there")
    if faults:
        there = tensors["parameters"].size
        what = "holds another model" if there == shared.size else f"has {there} numbers, and these parameters have {shared.size}"
        raise ValueError(f"{path} {what}: {listed(faults)}. Give the parameters that the loop shared.")
    kept = [name for name in shared.entries if name not in stored]
    for name, values in stored.items():
        _arrays.assign(entries[name].get(), values)
    if kept:
        log.warning("Grapevine: %s was saved without the buffers %s, which keep their values.", path, listed(kept))


def _named(path: Path, flat: np.ndarray, metadata: dict[str, str]) -> dict[str, np.ndarray] | None:
    """The parts of `flat` by the names and shapes in the checkpoint's manifest; None where it is not that of a training loop."""
    import cbor2

    try:
        manifest = cbor2.loads(base64.b64decode(json.loads(metadata["header"])["manifest"]))
        if "program" not in manifest:
            return None
        named, end = {}, 0
        for each in manifest["program"]["parameters"]:
            start, end = end, end + math.prod(each["shape"])
            named[each["name"]] = flat[start:end].reshape(each["shape"])
        return named
    except (KeyError, TypeError, ValueError, cbor2.CBORError) as error:
        raise ValueError(f"{path} cannot be loaded: its manifest is damaged ({error}).") from error
