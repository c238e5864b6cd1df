"""Prints in how many pixels an observation with frameskip=1 differs from the current screen."""

import ale_py  # noqa: F401
import gymnasium
from grapevine_bridge import atari

env = atari.made(lambda arguments, _: gymnasium.make("ALE/Breakout-v5", **arguments), {"frameskip": 1}, None)
env.reset(seed=0)
for _ in range(40):
    seen, *_ = env.step(2)
now = atari.smaller(env.unwrapped.ale.getScreenGrayscale(), env.rows, env.columns)
print((seen != now).sum(), "pixels are left from the first screen of the episode")
