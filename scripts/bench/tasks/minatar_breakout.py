"""MinAtar's Breakout in Python, under a name that no preset has."""

import sys
from typing import Any

import gymnasium


def make() -> gymnasium.Env[Any, Any]:
    # MinAtar would spend seconds of each process on importing these, which only its rendering needs.
    sys.modules.update(dict.fromkeys(["matplotlib", "seaborn"]))
    from minatar.gym import BaseEnv

    return BaseEnv("breakout")
