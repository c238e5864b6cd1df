"""The other side of `npm run bench -- vs-jax`, on one core. Prints its versions, then answers each line of JSON with one.

{work, seed, episodes} trains a case of cases.ts, and answers {steps, updates, cpuSeconds, seconds, returnMean}.
{products: {batch, units, layers, backward, count}} answers the CPU microseconds of NumPy's matrix products for one pass.
"""

import functools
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
from breakout import breakout_program
from programs import Program, rejax_program
from rejax.evaluate import evaluate


class Compiled:
    """A program whose training is compiled, so that a run only executes it."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.train = jax.jit(program.train).lower(jax.random.PRNGKey(0)).compile()

    def timed(self, key: jax.Array) -> tuple[Any, dict[str, float]]:
        """The policy's weights, and what they cost."""
        cpu, wall = time.process_time(), time.perf_counter()
        weights, steps, updates = jax.block_until_ready(self.train(key))
        cost = {"cpuSeconds": time.process_time() - cpu, "seconds": time.perf_counter() - wall}
        return weights, {"steps": int(steps), "updates": int(updates), **cost}


def program_of(work: dict[str, Any]) -> Program:
    """Of Breakout, with the convolution that is faster on this CPU in two iterations."""
    if not work["environment"].startswith("MinAtar/"):
        return rejax_program(work)
    trial = {**work, "steps": 2 * work["hyperparameters"]["environments"] * work["hyperparameters"]["rolloutLength"]}
    native, patches = (Compiled(breakout_program(trial, each)).timed(jax.random.PRNGKey(0))[1] for each in (False, True))
    return breakout_program(work, patches["cpuSeconds"] < native["cpuSeconds"])


#: By case.
compiled: dict[str, Compiled] = {}


def train(work: dict[str, Any], seed: int, episodes: int) -> dict[str, float]:
    name = json.dumps(work)
    if name not in compiled:
        compiled[name] = Compiled(program_of(work))
    key, evaluation_key = jax.random.split(jax.random.PRNGKey(seed))
    weights, cost = compiled[name].timed(key)
    program = compiled[name].program
    _, returns = evaluate(functools.partial(program.act, weights), evaluation_key, program.env, program.env_params, episodes)
    return {**cost, "returnMean": float(returns.mean())}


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
