"""One run of `npm run bench -- hindsight`. Arguments: `grapevine` or `sb3`, `bits` or a Gymnasium id, steps, seed, data folder, settings as JSON.

Prints a first line, and then one of JSON with the CPU time until training ended, imports and all processes included, and the greedy success rate.
"""

import contextlib
import ctypes
import json
import os
import sys
from pathlib import Path
from typing import Any

import gymnasium
from bits import Bits

# Fresh episodes of the final policy, and the seed of the first: far from those of training.
EPISODES = 200
EVALUATION_SEED = 1_000_000
PR_SET_CHILD_SUBREAPER = 36


def make_env(name: str) -> Any:
    return Bits() if name == "bits" else gymnasium.make(f"gymnasium_robotics:{name}")


def with_grapevine(name: str, steps: int, seed: int, data_dir: str, settings: dict[str, Any]) -> Any:
    import grapevine

    env = Path(__file__).with_name("bits.py") if name == "bits" else name
    return grapevine.train(str(env), steps=steps, seed=seed, data_dir=data_dir, verbose=False, **settings)


def with_sb3(name: str, steps: int, seed: int, *_: object) -> Any:
    from stable_baselines3 import DQN, SAC, HerReplayBuffer

    shared = {"replay_buffer_class": HerReplayBuffer, "gamma": 0.95, "learning_rate": 1e-3, "learning_starts": 1_000, "seed": seed, "device": "cpu"}
    if name != "bits":
        return SAC("MultiInputPolicy", make_env(name), policy_kwargs={"net_arch": [64, 64]}, **shared).learn(steps)
    # By default the target network would be updated twice in the whole run.
    return DQN("MultiInputPolicy", make_env(name), target_update_interval=500, batch_size=128, policy_kwargs={"net_arch": [256]}, **shared).learn(steps)


def success_rate(policy: Any, env: Any) -> float:
    successes = 0
    for episode in range(EPISODES):
        observation, _ = env.reset(seed=EVALUATION_SEED + episode)
        terminated = truncated = False
        while not (terminated or truncated):
            observation, _, terminated, truncated, info = env.step(policy.predict(observation, deterministic=True)[0])
        successes += bool(info["is_success"])
    return successes / EPISODES


def main() -> None:
    side, name, steps, seed, data_dir, settings = sys.argv[1:]
    # Workers that outlive their parent are counted too.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    print("started", flush=True)
    policy = {"grapevine": with_grapevine, "sb3": with_sb3}[side](name, int(steps), int(seed), data_dir, json.loads(settings))
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    print(json.dumps({"cpuSeconds": sum(os.times()[:4]), "success": success_rate(policy, make_env(name))}), flush=True)


if __name__ == "__main__":
    main()
