"""Swimmer, as a user's file."""

from typing import Any

import gymnasium


def make() -> gymnasium.Env[Any, Any]:
    return gymnasium.make("Swimmer-v5")
