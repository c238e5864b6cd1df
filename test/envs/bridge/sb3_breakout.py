"""Plays Breakout in Stable-Baselines3's wrappers: sb3_breakout.py BRIDGE_FOLDER SEED GAMES. Prints the steps and the games as JSON.

The wrappers are those of its AtariWrapper, in their order. WarpFrame needs OpenCV, so the bridge shrinks the screens.
"""

import importlib.util
import json
import sys
import types

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv[1])

# The package without its __init__, and without the aliases of types: both import PyTorch, which takes seconds.
sys.modules["stable_baselines3"] = importlib.util.module_from_spec(importlib.util.find_spec("stable_baselines3"))
sys.modules["stable_baselines3.common.type_aliases"] = types.SimpleNamespace(AtariResetReturn=tuple, AtariStepReturn=tuple)

import ale_py
import gymnasium
import numpy
from grapevine_bridge import atari
from stable_baselines3.common.atari_wrappers import EpisodicLifeEnv, FireResetEnv, MaxAndSkipEnv, NoopResetEnv

gymnasium.register_envs(ale_py)
seed, games = int(sys.argv[2]), int(sys.argv[3])
monitor = gymnasium.wrappers.RecordEpisodeStatistics(gymnasium.make("BreakoutNoFrameskip-v4", obs_type="grayscale"))
env = FireResetEnv(EpisodicLifeEnv(MaxAndSkipEnv(NoopResetEnv(monitor))))
random = numpy.random.default_rng(0)


def digest(screen: numpy.ndarray) -> int:
    small = atari.smaller(screen, atari.shares(210), atari.shares(160)).ravel()
    return int(small @ numpy.arange(1, small.size + 1))


first, steps = digest(env.reset(seed=seed)[0]), []
while len(monitor.return_queue) < games:
    action, ended = int(random.integers(4)), len(monitor.return_queue)
    screen, reward, terminated, _, _ = env.step(action)
    over = len(monitor.return_queue) > ended
    if terminated:
        screen, _ = env.reset()
    steps.append({"action": action, "screen": digest(screen), "reward": reward, "terminated": bool(terminated), "over": over})
print(json.dumps({"first": first, "steps": steps, "scores": list(monitor.return_queue)}))
