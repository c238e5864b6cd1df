"""The CPU time of a step in the Python workers, in `evaluate` and in training, for worker-step.ts: python worker.py ID STEPS SEED. Needs Linux."""

import json
import os
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import grapevine


def below(pid: str) -> list[str]:
    children = [
        child
        for task in Path(f"/proc/{pid}/task").iterdir()
        for child in (task / "children").read_text().split()
    ]
    return [one for child in children for one in [child, *below(child)]]


def worker_seconds(call: Callable[[], object]) -> float:
    """A worker's time is its last reading before it ended."""
    seconds: dict[str, float] = {}
    thread = threading.Thread(target=call)
    thread.start()
    while thread.is_alive():
        with suppress(OSError):
            for pid in below(str(os.getpid())):
                if "python" in Path(f"/proc/{pid}/exe").readlink().name:
                    seconds[pid] = (
                        int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e9
                    )
        thread.join(0.05)
    return sum(seconds.values())


def main(env: str, steps: int, seed: int) -> dict[str, float]:
    """Each figure is the difference between a long and a short call, which leaves out their start."""
    policies: list[grapevine.Policy] = []
    lengths: list[int] = []

    def training(count: int) -> float:
        return worker_seconds(
            lambda: policies.append(
                grapevine.train(env, count, seed=seed, eval_every=0, verbose=False)
            )
        )

    def evaluating(episodes: int) -> float:
        return worker_seconds(
            lambda: lengths.append(
                sum(policies[0].evaluate(episodes, seed=seed).lengths)
            )
        )

    trained = (training(steps) - training(steps // 10)) / (
        policies[0].summary.steps - policies[1].summary.steps
    )
    short = evaluating(10)
    evaluated = (evaluating(10 + 10 * steps // lengths[0]) - short) / (
        lengths[1] - lengths[0]
    )
    return {
        "ratio": evaluated / trained,
        "evaluated": 1e6 * evaluated,
        "trained": 1e6 * trained,
        "return": policies[0].summary.mean or 0,
    }


print(json.dumps(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))))
