"""One run of `npm run bench -- train`. Arguments: `grapevine` or `sb3`, a Gymnasium id or courier's file, threshold, seed, seconds, data folder.

Prints a first line, one of JSON when the call that trains has returned, and one with the final return. Each side imports its library itself, because
that is part of its time.
"""

import json
import sys
import time
from pathlib import Path
from typing import Any

# Fresh episodes of the final policy, and the seed of the first: far from those of training.
EPISODES = 100
EVALUATION_SEED = 1_000_000
# More than any run makes within its limit. With its defaults nothing in Stable-Baselines3's PPO depends on this number.
SB3_STEPS = 10**9


def make_env(name: str) -> Any:
    if not name.endswith(".py"):
        import gymnasium

        return gymnasium.make(name)
    sys.path.insert(0, str(Path(name).parent))
    from courier import Courier

    return Courier()


def with_grapevine(name: str, threshold: float, seed: int, deadline: float, data_dir: str) -> tuple[Any, bool, int]:
    import grapevine

    print("imported", flush=True)
    steps = 0

    def goes_on(statistics: grapevine.Statistics) -> bool:
        nonlocal steps
        steps = statistics.steps
        return time.monotonic() < deadline

    # A bare id would be Grapevine's own port of the environment.
    env = name if name.endswith(".py") else f"gym:{name}"
    policy = grapevine.train(env, seed=seed, until="solved", threshold=threshold, data_dir=data_dir, callback=goes_on)
    return policy, time.monotonic() < deadline, steps


def with_sb3(name: str, threshold: float, seed: int, deadline: float, _data_dir: str) -> tuple[Any, bool, int]:
    from stable_baselines3 import PPO

    sys.path.insert(0, str(Path(__file__).parents[1] / "machines"))
    from sb3_courier import Watch

    watch = Watch(0, threshold, deadline)
    model = PPO("MlpPolicy", make_env(name), seed=seed, device="cpu").learn(SB3_STEPS, watch)
    return model, watch.seconds is not None, model.num_timesteps


def final_return(policy: Any, env: Any) -> float:
    total = 0.0
    for episode in range(EPISODES):
        observation, _ = env.reset(seed=EVALUATION_SEED + episode)
        over = False
        while not over:
            action, _ = policy.predict(observation, deterministic=True)
            observation, reward, terminated, truncated, _ = env.step(int(action))
            total += float(reward)
            over = terminated or truncated
    return total / EPISODES


def main() -> None:
    side, name, threshold, seed, seconds, data_dir = sys.argv[1:]
    train = {"grapevine": with_grapevine, "sb3": with_sb3}[side]
    policy, reached, steps = train(name, float(threshold), int(seed), time.monotonic() + float(seconds), data_dir)
    print(json.dumps({"reached": reached, "steps": steps}), flush=True)
    print(json.dumps({"finalReturn": final_return(policy, make_env(name))}), flush=True)


if __name__ == "__main__":
    main()
