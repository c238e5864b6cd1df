"""Custom environments for the study of one peer's speed. Each imports its library itself, so that a task needs only its own."""

import sys
from typing import Any

import gymnasium

Env = gymnasium.Env[Any, Any]


def cheetah() -> Env:
    return gymnasium.make("HalfCheetah-v5")


def hopper() -> Env:
    return gymnasium.make("Hopper-v5")


def swimmer() -> Env:
    return gymnasium.make("Swimmer-v5")


def ant() -> Env:
    return gymnasium.make("Ant-v5")


def dm_cheetah() -> Env:
    from dm_control import suite
    from shimmy import DmControlCompatibilityV0

    return DmControlCompatibilityV0(suite.load("cheetah", "run"))


def asterix() -> Env:
    # MinAtar would spend seconds of each process on importing these, which only its rendering needs.
    sys.modules.update(dict.fromkeys(["matplotlib", "seaborn"]))
    from minatar.gym import BaseEnv

    return BaseEnv("asterix")
