"""The other side of `npm run bench -- vs-jax`, on one core. Prints its versions, then answers each line of JSON with one.

{work, seed, episodes} trains a case of cases.ts, and answers {steps, updates, cpuSeconds, seconds, returnMean}.
{products: {batch, units, layers, backward, count}} answers the CPU microseconds of NumPy's matrix products for one pass.
"""

import json
import os
import sys
import time
from importlib.metadata import version
from typing import Any

# Before JAX is imported: XLA makes a thread for each core that it may use.
if hasattr(os, "sched_setaffinity"):
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
os.environ.update(JAX_PLATFORMS="cpu", OPENBLAS_NUM_THREADS="1")
sys.dont_write_bytecode = True

import jax
import numpy
import threadpoolctl
from breakout import breakout_programs
from programs import Program, rejax_program
from rejax.evaluate import evaluate


class Compiled:
    """A program whose training is compiled, so that a run only executes it."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.train = jax.jit(program.train).lower(jax.random.PRNGKey(0)).compile()

    def run(self, seed: int, episodes: int) -> dict[str, float]:
        key, evaluation_key = jax.random.split(jax.random.PRNGKey(seed))
        cpu, wall = time.process_time(), time.perf_counter()
        weights, steps, updates = jax.block_until_ready(self.train(key))
        cost = {"cpuSeconds": time.process_time() - cpu, "seconds": time.perf_counter() - wall}
        program = self.program
        _, returns = evaluate(lambda seen, key: program.act(weights, seen, key), evaluation_key, program.env, program.env_params, episodes)
        return {"steps": int(steps), "updates": int(updates), **cost, "returnMean": float(returns.mean())}


#: By case. After its first run only the fastest program is left.
compiled: dict[str, list[Compiled]] = {}


def train(work: dict[str, Any], seed: int, episodes: int) -> dict[str, float]:
    name = json.dumps(work)
    if name not in compiled:
        programs = breakout_programs(work) if work["environment"].startswith("MinAtar/") else [rejax_program(work)]
        compiled[name] = [Compiled(program) for program in programs]
    result, fastest = min(((each.run(seed, episodes), each) for each in compiled[name]), key=lambda pair: pair[0]["cpuSeconds"])
    compiled[name] = [fastest]
    return result


def products(batch: int, units: int, layers: int, backward: bool, count: int) -> float:
    """Without biases, and into arrays that exist already."""
    random = numpy.random.default_rng(0)
    weights = list(random.normal(0, units**-0.5, (layers, units, units)).astype(numpy.float32))
    values, slopes = (list(random.uniform(-1, 1, (layers + 1, batch, units)).astype(numpy.float32)) for _ in range(2))
    gradients = [numpy.ones_like(layer) for layer in weights]
    calls = [(values[i], weights[i], values[i + 1]) for i in range(layers)]
    for i in reversed(range(layers if backward else 0)):
        calls.append((values[i].T, slopes[i + 1], gradients[i]))
        if i > 0:
            calls.append((slopes[i + 1], weights[i].T, slopes[i]))
    begin = time.process_time()
    for _ in range(count):
        for call in calls:
            numpy.dot(*call)
    return (time.process_time() - begin) / count * 1e6


def versions() -> str:
    found = [each for each in threadpoolctl.threadpool_info() if each["internal_api"] == "openblas"]
    own = next((each for each in found if "numpy" in each["filepath"]), next(iter(found), None))
    blas = "without OpenBLAS" if own is None else f"with OpenBLAS {own['version']} ({own['architecture']} kernels)"
    return ", ".join(f"{name} {version(name)}" for name in ("jax", "rejax", "gymnax", "numpy")) + f" {blas}"


print(versions(), flush=True)
for line in sys.stdin:
    question = json.loads(line)
    print(json.dumps(products(**question["products"]) if "products" in question else train(**question)), flush=True)
