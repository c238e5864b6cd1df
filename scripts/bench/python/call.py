"""Times one call of `grapevine.train` for call.ts: python call.py ID STEPS SEED."""

import json
import os
import signal
import sys
import threading
import time
from pathlib import Path
from typing import Any

import grapevine
import gymnasium

SWIMMERS: dict[str, Any] = {
    "Id": "Swimmer-v5",
    "File": str(Path(__file__).parents[1] / "tasks/swimmer.py"),
    "Lambda": lambda: gymnasium.make("Swimmer-v5"),
}


def readme_corridor() -> object:
    """The class of the README's program, which call.ts has written to the working directory."""
    exec(Path("train.py").read_text().partition("policy = ")[0], globals())  # noqa: S102
    return globals()["Corridor"]


def interrupted(steps: int, seed: int) -> dict[str, float]:
    """Presses Ctrl-C after half of the steps. The time ends when the call has returned the policy and its summary."""
    pressed: list[float] = []

    def press(now: grapevine.Statistics) -> None:
        if now.steps >= steps / 2 and not pressed:
            pressed.append(time.monotonic())
            threading.Timer(0.01, os.kill, (os.getpid(), signal.SIGINT)).start()

    summary = grapevine.train(
        gymnasium.make("Swimmer-v5"), steps, seed=seed, verbose=False, callback=press
    ).summary
    return {
        "seconds": time.monotonic() - pressed[0],
        "judged": float(summary.random_mean is not None),
    }


def main(name: str, steps: int, seed: int) -> dict[str, float]:
    """The moments of the first and the last step lie between two reports, and follow from the mean speed."""
    if name == "Ctrl-C":
        return interrupted(steps, seed)
    reports: list[tuple[float, int]] = []
    env = (
        readme_corridor()
        if name == "Corridor"
        else SWIMMERS.get(name) or gymnasium.make(name)
    )
    began = time.monotonic()
    policy = grapevine.train(
        env,
        steps,
        seed=seed,
        verbose=False,
        callback=lambda now: reports.append((time.monotonic(), now.steps)),
    )
    ended, summary = time.monotonic(), policy.summary
    (first_at, first), *_, (last_at, last) = [
        report for report in reports if 0 < report[1] < steps
    ]
    step_seconds = (last_at - first_at) / (last - first)
    before, after = (
        first_at - first * step_seconds - began,
        ended - last_at - (summary.steps - last) * step_seconds,
    )
    times = {
        "seconds": ended - began,
        "before": before,
        "after": after,
        "outside": before + after,
    }
    return {
        **times,
        "training": 1 - (before + after) / (ended - began),
        "learned": float(summary.learned is True),
        "return": summary.mean,
    }


if __name__ == "__main__":
    print(json.dumps(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))))
