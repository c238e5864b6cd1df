"""The other side of `npm run bench -- vs-jax`, on one core. Prints its versions, then answers each line of JSON with one.

{work, seed, episodes} trains a case of cases.ts, and answers {steps, updates, cpuSeconds, seconds, returnMean}.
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


def versions() -> str:
    return ", ".join(f"{name} {version(name)}" for name in ("jax", "rejax", "gymnax", "numpy"))


print(versions(), flush=True)
for line in sys.stdin:
    print(json.dumps(train(**json.loads(line))), flush=True)
