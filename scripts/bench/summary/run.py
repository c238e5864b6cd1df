"""`grapevine.train` for summary.ts and plateau.ts. The truth beside its summary comes from many episodes that this script plays itself."""

import json
import sys
from pathlib import Path
from typing import Any

import grapevine
import gymnasium
import numpy as np

Env = gymnasium.Env[Any, Any]

TASKS = Path(__file__).parents[1] / "tasks"
# Far from the seeds of training.
TRUTH_SEED = 1_000_000
# For environments without a time limit.
MOST_STEPS = 1_000
ALL_CONSTANTS_UP_TO = 4


class Deaf(gymnasium.ActionWrapper[Any, Any, Any]):
    """Replaces every action with a random one."""

    def action(self, action: Any) -> Any:
        return self.action_space.sample()


def make(name: str) -> Env:
    if name.startswith("deaf:"):
        return Deaf(make(name.removeprefix("deaf:")))
    if ":" not in name:
        return gymnasium.make(name)
    file, _, kind = name.partition(":")
    sys.path.insert(0, str(TASKS))
    return getattr(__import__(file), kind)()


def returns(env: Env, act: Any, episodes: int) -> Any:
    totals = []
    for episode in range(episodes):
        (observation, info), total = env.reset(seed=TRUTH_SEED + episode), 0.0
        for _ in range(MOST_STEPS):
            observation, reward, terminated, truncated, info = env.step(act(observation, info.get("action_mask")))
            total += float(reward)
            if terminated or truncated:
                break
        totals.append(total)
    return np.array(totals)


def constants(space: Any) -> list[Any]:
    if isinstance(space, gymnasium.spaces.Box):
        return [space.low, (space.low + space.high) / 2, space.high]
    return list(range(space.n)) if space.n <= ALL_CONSTANTS_UP_TO else [0, space.n // 2, space.n - 1]


def main(run: dict[str, Any]) -> dict[str, float]:
    env = make(run["env"])
    policy = grapevine.train(env, run["steps"], seed=run["seed"], data_dir="run", verbose=False, **run.get("keywords", {}))
    summary, episodes = policy.summary, run["episodes"]
    own = returns(env, lambda seen, mask: policy.predict(seen, deterministic=True, action_masks=mask)[0], episodes)
    figures = {"steps": summary.steps, "plateau": summary.reason == "plateau", "finalReturn": own.mean(), "summaryMean": summary.mean}
    if run.get("baselines"):
        acts = [lambda *_: env.action_space.sample(), *(lambda *_, action=action: action for action in constants(env.action_space))]
        baselines = [returns(env, act, episodes) for act in acts]
        truth = all((own - other).mean() > 3 * (own - other).std(ddof=1) / episodes**0.5 for other in baselines)
        figures |= {"baseline": max(other.mean() for other in baselines), "truth": truth, "right": summary.learned == truth}
    return {name: float(value) for name, value in figures.items()}


if __name__ == "__main__":
    print(json.dumps(main(json.loads(sys.argv[1]))))
