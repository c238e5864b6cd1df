"""One run of `npm run bench -- bridge`. Arguments: the run as JSON, and a data folder.

Prints a first line, one of JSON with the steps a second, and after training one with the final return.
"""

import json
import os
import sys
import time
from typing import Any

import gymnasium

# Drawn before the bare loop, so that it times nothing but the environment.
ACTIONS = 10_000
EPISODES = 10


def step_only(run: dict[str, Any]) -> None:
    env = gymnasium.make(run["env"])
    env.action_space.seed(run["seed"])
    actions = [env.action_space.sample() for _ in range(ACTIONS)]
    env.reset(seed=run["seed"])
    start = time.perf_counter()
    for step in range(run["steps"]):
        _, _, terminated, truncated, _ = env.step(actions[step % ACTIONS])
        if terminated or truncated:
            env.reset()
    print(
        json.dumps({"stepsPerSecond": run["steps"] / (time.perf_counter() - start)}),
        flush=True,
    )


def train(run: dict[str, Any], data_dir: str) -> None:
    import grapevine

    # When each number of steps was first reported. Starting up and saving are not timed.
    times: dict[int, float] = {}

    def note(statistics: grapevine.Statistics) -> None:
        if 0 < statistics.steps < run["steps"]:
            times.setdefault(statistics.steps, time.perf_counter())

    policy = grapevine.train(
        f"gym:{run['env']}",
        run["steps"],
        seed=run["seed"],
        processes=run["processes"],
        data_dir=data_dir,
        callback=note,
        verbose=False,
    )
    if len(times) < 2:
        sys.exit("The run was too short to time; give more --steps.")
    first, last = min(times), max(times)
    print(
        json.dumps({"stepsPerSecond": (last - first) / (times[last] - times[first])}),
        flush=True,
    )
    print(
        json.dumps({"finalReturn": policy.evaluate(episodes=EPISODES).mean}), flush=True
    )


def main() -> None:
    run = json.loads(sys.argv[1])
    cores = sorted(os.sched_getaffinity(0))
    if len(cores) < run["cores"]:
        sys.exit(f"This side needs {run['cores']} cores.")
    os.sched_setaffinity(0, cores[: run["cores"]])
    # MuJoCo writes its log to the working directory.
    os.chdir(sys.argv[2])
    print("ready", flush=True)
    if run["trains"]:
        train(run, "run")
    else:
        step_only(run)


if __name__ == "__main__":
    main()
