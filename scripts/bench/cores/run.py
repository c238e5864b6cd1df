"""A bare loop or `grapevine.train`, for measures/pinned.ts. The run's `env` is a module's path, or PATH:NAME in Python, below scripts/bench."""

import importlib
import json
import math
import sys
import time
from pathlib import Path
from typing import Any

# Drawn before the bare loop, so that it times nothing but the environment.
ACTIONS = 10_000
BARE_SECONDS = 4
STEPS_PER_REPORT = 100
# A run outlasts its time limit until it has so many reports, because a long iteration gives only one.
REPORTS_MIN = 5
# Far from the seeds of training.
EVALUATION_SEED = 1_000_000


def find(env: str) -> Any:
    file, _, name = env.partition(":")
    path = Path(__file__).parents[1] / file
    if not name:
        return str(path)
    sys.path.insert(0, str(path.parent))
    return getattr(importlib.import_module(path.stem), name)


def step_only(run: dict[str, Any]) -> dict[str, Any]:
    env = find(run["env"])()
    env.action_space.seed(run["seed"])
    actions = [env.action_space.sample() for _ in range(ACTIONS)]
    env.reset(seed=run["seed"])
    progress, steps, end = [], 0, time.monotonic() + BARE_SECONDS
    while time.monotonic() < end:
        first = steps % ACTIONS
        for action in actions[first : first + STEPS_PER_REPORT]:
            _, _, terminated, truncated, _ = env.step(action)
            if terminated or truncated:
                env.reset()
        steps += STEPS_PER_REPORT
        progress.append((time.monotonic(), steps))
    return {"progress": progress, "figures": {}}


def value_of(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text


def train(run: dict[str, Any]) -> dict[str, Any]:
    import grapevine

    reports: list[tuple[float, grapevine.Statistics]] = []

    def goes_on(now: grapevine.Statistics) -> bool:
        if now.steps > 0:
            reports.append((time.monotonic(), now))
        return len(reports) < REPORTS_MIN or reports[-1][0] - reports[0][0] < run.get("limit", math.inf)

    policy = grapevine.train(
        find(run["env"]),
        run["steps"],
        algo=run.get("algo", "ppo"),
        seed=run["seed"],
        data_dir="run",
        callback=goes_on,
        verbose=False,
        **{name.removeprefix("set."): value_of(text) for name, text in run.get("flags", {}).items()},
    )
    _, last = reports[-1]
    final = None
    # Runs that the time limit ended have made unequal steps, so their returns cannot be compared.
    if last.steps >= run["steps"]:
        final = policy.evaluate(run["episodes"], seed=EVALUATION_SEED).mean if "episodes" in run else last.return_mean
    return {
        "progress": [(at, now.steps) for at, now in reports],
        "figures": {"updates": last.updates, **({} if final is None else {"finalReturn": final})},
    }


if __name__ == "__main__":
    given = json.loads(sys.argv[1])
    print(json.dumps(step_only(given) if given.get("bare") else train(given)))
