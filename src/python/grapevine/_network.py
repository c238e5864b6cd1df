"""
The network of an exported policy in NumPy: `Network(spec, graph, tensors)(observations)` gives its outputs by name.

`spec` and `graph` are what the file says of it (NetworkSpec and NetworkGraph of src/ports); `tensors` its weights by name. It computes in float32, as the
engines do, and agrees with them up to rounding. What it cannot run raises BadPolicy.
"""

from __future__ import annotations

import math
from typing import Any, Callable, Mapping, Sequence

import numpy as np

from ._layers import Layer, Tensors, function_of, remember
from ._tables import TableRows

# Added to the variance by layer normalisation, as in learn/networks/layout.ts.
LAYER_NORM_EPSILON = 1e-5

# The number of the value that a layer makes, the layer, and its function. A recurrent or table layer has none, because it needs more than its inputs.
Step = tuple[int, Layer, Callable[..., np.ndarray] | None]
STATEFUL = ("memory", "pooledRows", "rowOutputs")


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
        self._tensors = {name: np.array(tensor, np.float32) for name, tensor in tensors.items()}
        # Units of its memory; 0: it has none.
        self.memory = int(spec.get("memory", 0))
        self._vectors = {vector["name"]: self._tensors[vector["name"]] for vector in spec["vectors"]}
        self._plans: dict[str | None, tuple[list[Step], dict[str, int]]] = {}

    def __call__(
        self, observations: np.ndarray, remembered: np.ndarray | None = None, beyond: Sequence[np.ndarray] = (), omitted: str | None = None
    ) -> dict[str, np.ndarray]:
        """
        `observations`: [batch, ...]. Outputs are float32 [batch, size]; free vectors [size]. With a memory, `remembered` [batch, units] becomes what is
        remembered next. `beyond`: the further rows of each Sequence (_tables.py). The output `omitted` is not computed.
        """
        steps, outputs = self._plans.get(omitted) or self._plan(omitted)
        values = {0: np.asarray(observations, np.float32).reshape(-1, *self._input)}
        tables = None
        for made, layer, function in steps:
            inputs = layer["inputs"]
            if function is not None:
                values[made] = function(values[inputs[0]]) if len(inputs) == 1 else function(*(values[value] for value in inputs))
            elif layer["kind"] == "memory":
                values[made] = remembered[:] = remember(self._tensors, values[inputs[0]], remembered)
            else:
                tables = tables or TableRows(self._tensors, beyond)
                values[made] = (tables.pooled if layer["kind"] == "pooledRows" else tables.added)(layer, *(values[value] for value in inputs))
        return self._vectors | {name: values[value] for name, value in outputs.items()}

    def _plan(self, omitted: str | None) -> tuple[list[Step], dict[str, int]]:
        """The layers that the other outputs depend on, and the value of each of those outputs."""
        outputs = {output["name"]: output["value"] for output in self._outputs if output["name"] != omitted}
        read, steps = set(outputs.values()), []
        for made, layer in reversed(list(enumerate(self._layers, 1))):
            if made not in read:
                continue
            function = None if layer["kind"] in STATEFUL else function_of(layer, self._tensors)
            if function is None and layer["kind"] not in STATEFUL:
                raise BadPolicy(f"The network of this policy has a layer of the kind {layer['kind']}, which is not known here; install a newer grapevine-rl.")
            read.update(layer["inputs"])
            steps.append((made, layer, function))
        self._plans[omitted] = steps[::-1], outputs
        return self._plans[omitted]


def described(spec: Mapping[str, Any]) -> tuple[list[Layer], list[Mapping[str, Any]]]:
    """The layers of a network of Grapevine's own in one list, and its outputs: value 0 is the observation, layer i makes value i + 1."""
    layers: list[Layer] = []

    def add(layer: Layer) -> int:
        layers.append(layer)
        return len(layers)

    def flat(value: int) -> int:
        if value > 0 and (layers[value - 1]["kind"] in ("dense", "memory") or layers[value - 1].get("shape") == [-1]):
            return value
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
