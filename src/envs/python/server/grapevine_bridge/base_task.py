"""The class of all tasks. tasks.py finds the task of a request, and vectors/task.py has the subclass for vector environments."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .life.instances import instances


class Task:
    """A factory of environments, with the facts of its registration."""

    is_vector = False

    def __init__(self, make: Callable[[Any, Any], Any], spec: Any = None, module: str | None = None) -> None:
        """`make` takes keyword arguments as a mapping, and a step limit or None. `module` names the module that defines the environment."""
        self.make = lambda arguments, limit: instances.make(lambda: make(arguments, limit))
        self.threshold = None if spec is None or spec.reward_threshold is None else float(spec.reward_threshold)
        self.limit = None if spec is None else spec.max_episode_steps
        self.id = None if spec is None else spec.id
        self.module = module
        # The attribute `opponents` of the environment's file (agents/opponents.py).
        self.opponents: Any = None
