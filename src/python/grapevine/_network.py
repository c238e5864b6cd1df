"""
The network of an exported policy in NumPy: `Network(spec, graph, tensors)(observations)` gives its outputs by name.

`spec` and `graph` are what the file says of it (NetworkSpec and NetworkGraph of src/ports); `tensors` its weights by name. It computes in float64 and
agrees with the TypeScript loader to float32 rounding. What it cannot run raises BadPolicy.
"""

from __future__ import annotations

import math
from typing import Any, Callable, Mapping, Sequence

import numpy as np

from ._tables import TableRows

# Added to the variance by layer normalisation, as in learn/networks/layout.ts.
LAYER_NORM_EPSILON = 1e-5

Layer = Mapping[str, Any]
Tensors = Mapping[str, np.ndarray]


def _sigmoid(z: np.ndarray) -> np.ndarray:
    return 0.5 * (1 + np.tanh(0.5 * z))


ACTIVATIONS: Mapping[str, Callable[[np.ndarray], np.ndarray]] = {
    "linear": lambda z: z,
    "relu": lambda z: np.maximum(z, 0),
    "relu6": lambda z: np.clip(z, 0, 6),
    "elu": lambda z: np.where(z > 0, z, np.expm1(np.minimum(z, 0))),
    "sigmoid": _sigmoid,
    "silu": lambda z: z * _sigmoid(z),
    "softplus": lambda z: np.logaddexp(0, z),
    "tanh": np.tanh,
}


class BadPolicy(ValueError):
    """The file holds no policy that can be used here; the message says why."""


class Network:
    def __init__(self, spec: Mapping[str, Any], graph: Mapping[str, Any] | None, tensors: Tensors) -> None:
        if "own" in spec and graph is None:
            raise BadPolicy(
                f"The network is a custom model ({spec['own']['id']}), and the file holds its weights alone; "
                "export it again with --network MODULE."
            )
        self._input = [int(size) for size in spec["input"]]
        self._layers: Sequence[Layer]
        self._outputs: Sequence[Mapping[str, Any]]
        self._layers, self._outputs = (graph["layers"], graph["outputs"]) if graph is not None else described(spec)
        self._tensors = {name: tensor.astype(np.float64) for name, tensor in tensors.items()}
        # Units of its memory; 0: it has none.
        self.memory = int(spec.get("memory", 0))
        self._vectors = {vector["name"]: self._tensors[vector["name"]] for vector in spec["vectors"]}

    def __call__(self, observations: np.ndarray, remembered: np.ndarray | None = None, beyond: Sequence[np.ndarray] = ()) -> dict[str, np.ndarray]:
        """
        `observations`: [batch, ...]. Outputs are float32 [batch, size]; free vectors [size]. With a memory, `remembered` [batch, units] becomes what is
        remembered next. `beyond`: the further rows of each Sequence (_tables.py).
        """
        values = [observations.astype(np.float64).reshape(-1, *self._input)]
        tables = TableRows(self._tensors, beyond)
        for layer in self._layers:
            inputs = [values[value] for value in layer["inputs"]]
            if layer["kind"] == "memory" and remembered is not None:
                values.append(_remember(layer, inputs[0], remembered, self._tensors))
                remembered[:] = values[-1]
            elif layer["kind"] in ("pooledRows", "rowOutputs"):
                values.append((tables.pooled if layer["kind"] == "pooledRows" else tables.added)(layer, *inputs))
            else:
                values.append(_run(layer, inputs, self._tensors))
        outputs = {output["name"]: values[output["value"]] for output in self._outputs}
        return {name: value.astype(np.float32) for name, value in {**self._vectors, **outputs}.items()}


def described(spec: Mapping[str, Any]) -> tuple[list[Layer], list[Mapping[str, Any]]]:
    """The layers of a network of Grapevine's own in one list, and its outputs: value 0 is the observation, layer i makes value i + 1."""
    layers: list[Layer] = []

    def add(layer: Layer) -> int:
        layers.append(layer)
        return len(layers)

    def flat(value: int) -> int:
        return add({"kind": "reshape", "name": "flatten", "inputs": [value], "shape": [-1]})

    def chain(specs: Sequence[Layer], value: int, prefix: str) -> int:
        counts = {"dense": 0, "conv": 0, "norm": 0}
        for each in specs:
            kind = "norm" if each["kind"] == "layerNorm" else each["kind"]
            if kind not in counts:
                raise BadPolicy(f"The network of this policy has a layer of the kind {kind}, which is not known here; install a newer grapevine-rl.")
            counts[kind] += 1
            name = f"{prefix}{kind}{counts[kind]}"
            layer = {"kind": each["kind"], "name": name, "inputs": [value], "bias": f"{name}/bias"}
            if kind == "norm":
                layer |= {"gain": f"{name}/gain", "epsilon": LAYER_NORM_EPSILON}
            else:
                layer |= {"kernel": f"{name}/kernel", "activation": each["activation"]}
            if kind == "conv":
                layer |= {"strides": [each["stride"]] * 2, "padding": "valid"}
            if kind == "dense":
                layer["inputs"] = [flat(value)]
            value = add(layer)
        return value

    start, made = 0, []
    for part in spec.get("parts") or []:
        size = math.prod(part["shape"])
        value = add({"kind": "slice", "name": part["name"], "inputs": [0], "start": start, "size": size})
        value = add({"kind": "reshape", "name": part["name"], "inputs": [value], "shape": part["shape"]})
        if "table" in part:
            inputs = [value]
            if "actions" in part["table"]:
                actions = math.prod(spec["parts"][-1]["shape"])
                inputs.append(add({"kind": "slice", "name": "action", "inputs": [0], "start": spec["input"][0] - actions, "size": actions}))
            value = add({"kind": "pooledRows", "name": part["name"], "inputs": inputs, "table": part["table"]})
        made.append(flat(chain(part["layers"], value, f"part/{part['name']}/")))
        start += size
    joined = add({"kind": "concatenate", "name": "parts", "inputs": made, "axis": 0}) if made else 0
    seen = torso = chain(spec["torso"], joined, "")
    if "memory" in spec:
        torso = add({"kind": "memory", "name": "memory", "inputs": [flat(torso)]})
    outputs: list[Mapping[str, Any]] = []
    for head in spec["heads"]:
        name = head["name"]
        hidden = flat(chain(head["layers"], torso, f"{name}/"))
        output = {"kind": "dense", "name": name, "inputs": [hidden], "kernel": f"{name}/kernel", "bias": f"{name}/bias", "activation": "linear"}
        value = add(output)
        for i, rows in enumerate(head.get("rows", ()), 1):
            value = add({"kind": "rowOutputs", "name": f"{name}/rows{i}", "inputs": [seen if "memory" in spec else hidden, value], "rows": rows})
        outputs.append({"name": name, "value": value})
    return layers, outputs


def _remember(layer: Layer, x: np.ndarray, before: np.ndarray, tensors: Tensors) -> np.ndarray:
    """The next states of a gated recurrent unit, as in learn/maths/gru.ts."""
    seen = np.split(x @ tensors["memory/input/kernel"] + tensors["memory/input/bias"], 3, axis=1)
    recalled = np.split(before @ tensors["memory/state/kernel"] + tensors["memory/state/bias"], 3, axis=1)
    reset, keep = _sigmoid(seen[0] + recalled[0]), _sigmoid(seen[1] + recalled[1])
    return (1 - keep) * np.tanh(seen[2] + reset * recalled[2]) + keep * before


def _run(layer: Layer, inputs: Sequence[np.ndarray], tensors: Tensors) -> np.ndarray:
    x, kind = inputs[0], layer["kind"]
    bias = tensors[layer["bias"]] if layer.get("bias") else 0
    if kind == "dense":
        return ACTIVATIONS[layer["activation"]](x @ tensors[layer["kernel"]] + bias)
    if kind == "conv":
        kernel = tensors[layer["kernel"]]
        windows = _windows(x, kernel.shape[:2], layer, 0)
        return ACTIVATIONS[layer["activation"]](np.tensordot(windows, kernel, axes=([4, 5, 3], [0, 1, 2])) + bias)
    if kind == "pool":
        if layer["of"] == "max":
            return _windows(x, layer["size"], layer, -np.inf).max(axis=(4, 5))
        # What padding adds counts for nothing.
        return np.nanmean(_windows(x, layer["size"], layer, np.nan), axis=(4, 5))
    if kind == "layerNorm":
        scaled = (x - x.mean(-1, keepdims=True)) / np.sqrt(x.var(-1, keepdims=True) + layer["epsilon"])
        return scaled * (tensors[layer["gain"]] if layer.get("gain") else 1) + bias
    if kind == "activation":
        return ACTIVATIONS[layer["activation"]](x)
    if kind == "reshape":
        return x.reshape(len(x), *layer["shape"])
    if kind == "slice":
        return x[:, layer["start"] : layer["start"] + layer["size"]]
    if kind == "concatenate":
        return np.concatenate(inputs, axis=layer["axis"] + 1)
    if kind == "add":
        return sum(inputs[1:], start=x)
    raise BadPolicy(f"The network of this policy has a layer of the kind {kind}, which is not known here; install a newer grapevine-rl.")


def _windows(x: np.ndarray, size: Sequence[int], layer: Layer, outside: float) -> np.ndarray:
    """What each place of a window covers in pictures [batch, height, width, channels]: [batch, rows, columns, channels, *size]."""
    if layer["padding"] == "same":
        around = [(0, 0)]
        for length, wide, stride in zip(x.shape[1:3], size, layer["strides"]):
            missing = max((math.ceil(length / stride) - 1) * stride + wide - length, 0)
            around.append((missing // 2, missing - missing // 2))
        x = np.pad(x, [*around, (0, 0)], constant_values=outside)
    down, across = layer["strides"]
    return np.lib.stride_tricks.sliding_window_view(x, tuple(size), axis=(1, 2))[:, ::down, ::across]
