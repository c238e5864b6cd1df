"""HalfCheetah under a name that no preset has."""

from typing import Any

import gymnasium


def make() -> gymnasium.Env[Any, Any]:
    return gymnasium.make("HalfCheetah-v5")
