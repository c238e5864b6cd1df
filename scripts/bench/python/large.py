"""
`large.py PARAMETERS`: two loops, each with its daemon, join and mix with the --max-memory that the messages name. Prints those, then one line of JSON.
Exits with code 1 where the loops do not come together, a daemon ends, or the last checkpoint is not the model.
"""

import json
import re
import sys
import tempfile
import time
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grapevine
import numpy as np

TENSORS = 50
#: Mixes that each loop takes, and the seconds in which it must.
MIXES = 5
MIXING_SECONDS = 900


def model(count: int, seed: int) -> dict[str, np.ndarray]:
    random = np.random.default_rng(seed)
    return {f"layer{i}": random.standard_normal(count // TENSORS, np.float32) for i in range(TENSORS)}


def distance(one: dict[str, np.ndarray], other: dict[str, np.ndarray]) -> float:
    """Root mean square of the differences."""
    return float(np.sqrt(np.mean([np.mean(np.square(one[name] - other[name]), dtype=np.float64) for name in one])))


def peak_bytes(swarm: grapevine.Swarm) -> int:
    assert swarm._line is not None and swarm._line._process is not None
    status = Path(f"/proc/{swarm._line._process.pid}/status").read_text()
    return 1024 * int(status.partition("VmHWM:")[2].split()[0])


def advised_flags(one: dict[str, np.ndarray], other: dict[str, np.ndarray], folder: str) -> list[str]:
    """Creates the run and tries to join it, both with default settings."""
    with warnings.catch_warnings(record=True) as said:
        warnings.simplefilter("always")
        first = grapevine.Swarm(one, data_dir=f"{folder}/a", flags=["--no-http"])
    with first:
        for warning in said:
            print("creator:", warning.message, flush=True)
        try:
            grapevine.Swarm(other, join=first.address, data_dir=f"{folder}/b", flags=["--no-http"]).close()
        except grapevine.Refused as refused:
            print("joiner:", refused, flush=True)
            return ["--max-memory", re.findall(r'"--max-memory", "(\w+)"', str(refused))[0]]
    return []


def measure(count: int, folder: str) -> dict[str, object]:
    one, other = model(count, 1), model(count, 2)
    advised = advised_flags(one, other, folder)
    flags = ["--no-http", *advised]
    # A daemon that ends, as one over its memory limit does, is a warning.
    warnings.simplefilter("error")
    with grapevine.Swarm(one, data_dir=f"{folder}/a", flags=flags) as first:
        began = time.monotonic()
        with ThreadPoolExecutor() as beside:
            joining = beside.submit(grapevine.Swarm, other, join=first.address, data_dir=f"{folder}/b", flags=flags)
            while not joining.done():
                first.updated()
                time.sleep(0.1)
        with joining.result() as second:
            joined = time.monotonic()
            print(f"joined with {' '.join(advised) or 'default settings'}", flush=True)
            assert distance(one, other) == 0
            for name in one:
                one[name] += 0.001
                other[name] -= 0.001
            before = distance(one, other)
            while min(first.mixes, second.mixes) < MIXES:
                assert time.monotonic() < joined + MIXING_SECONDS, "the loops do not mix"
                first.updated()
                second.updated()
                time.sleep(0.1)
            after = distance(one, other)
            assert after < before / 2
            figures = {
                "parameters": count,
                "flags": advised,
                "joinSeconds": round(joined - began, 1),
                "mixes": [first.mixes, second.mixes],
                "mixingSeconds": round(time.monotonic() - joined, 1),
                "distance": [float(f"{each:.2g}") for each in (before, after)],
                "peakBytesPerParameter": [round(peak_bytes(swarm) / count) for swarm in (first, second)],
            }
        one["layer0"][0] = 1000
    grapevine.load_parameters(f"{folder}/a", other)
    assert abs(other["layer0"][0] - 1000) < 1, "the last checkpoint is missing"
    return figures


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work:
        print(json.dumps(measure(int(sys.argv[1]), work)))
