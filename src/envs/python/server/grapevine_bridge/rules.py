"""A user's own controller: a function from an observation to an action, or an object that acts and may have `reset`.

`grapevine.record` plays one in the caller's process. An evaluation plays one beside each instance (envs/identity/rule.ts).
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import os
import sys
from collections.abc import Callable, Mapping
from typing import Any

import numpy as np

from .refusal import Refusal, reason_of
from .signatures import signature

#: From an observation and a function that gives its action mask, to the action.
Player = Callable[[Any, Callable[[], Any]], Any]

ENV_PARAMETERS = ("env", "environment")

FORMS = "a function from an observation to an action, or an object with predict(), act() or __call__()"


def acting(rule: Any) -> Callable[..., Any] | None:
    """The function or method of `rule` that gives an action."""
    found = (getattr(rule, "predict", None), getattr(rule, "act", None), rule)
    return next((act for act in found if callable(act)), None)


def player(rule: Any) -> Player:
    """Begins an episode of `rule`, which must be `acting`."""
    act = acting(rule)
    assert act is not None
    try:
        taken = set(signature(act).parameters)
    except ValueError:
        taken = set()
    predicts = {"state", "episode_start", "deterministic"} <= taken
    facts = getattr(rule, "facts", None) or getattr(getattr(act, "__self__", None), "facts", None)
    is_greedy = not (isinstance(facts, Mapping) and facts.get("needsSampling"))
    owner = getattr(act, "__self__", rule)
    reset = getattr(owner, "reset", None)
    # The rule may be a method of the environment, whose episode has just begun.
    if callable(reset) and not (hasattr(owner, "step") and hasattr(owner, "action_space") and hasattr(owner, "unwrapped")):
        reset()
    state, is_first = None, True

    def play(observation: Any, mask_of: Callable[[], Any]) -> Any:
        nonlocal state, is_first
        mask = np.asarray(mask_of() if "action_masks" in taken else ())
        masks = {"action_masks": mask.astype(bool)} if mask.size > 0 else {}
        if not predicts:
            return act(observation, **masks)
        action, state = act(observation, state=state, episode_start=np.array([is_first]), deterministic=is_greedy, **masks)
        is_first = False
        return action[()] if isinstance(action, np.ndarray) else action

    return play


def clipped(space: Any, action: Any) -> Any:
    """An action that is malformed or within its bounds is returned as it is."""
    from gymnasium import spaces

    with contextlib.suppress(KeyError, IndexError, TypeError, ValueError):
        if isinstance(space, spaces.Dict):
            return {**action, **{key: clipped(part, action[key]) for key, part in space.items()}}
        if isinstance(space, spaces.Tuple):
            return tuple(clipped(part, action[i]) for i, part in enumerate(space))
        if isinstance(space, spaces.Box) and np.issubdtype(space.dtype, np.floating):
            values = np.asarray(action, float).reshape(space.shape)
            if np.isfinite(values).all() and ((values < space.low) | (values > space.high)).any():
                return np.clip(values, space.low, space.high).astype(space.dtype).reshape(np.shape(action))
    return action


def loaded(path: str, name: str | None, env: Any) -> Any:
    """
    The rule `name` of a file, for playing `env`. Without a name it is `rule`, or the file's only function or class. A class is instantiated.
    Raises Refusal.
    """
    from .held.paths import playing
    from .tasks import import_file

    refused = functools.partial(refusal_of, path, name)
    # The environment's own file is not run a second time.
    known = (module for module in list(sys.modules.values()) if getattr(module, "__dict__", {}).get("__file__") == path)
    playing.append(env)
    try:
        # A pickled rule is loaded for one instance.
        module = next((module for module in known if "PAYLOAD" not in vars(module)), None) or import_file(path)
    except Refusal as refusal:
        missing = refusal.json.get("missing")
        raise refused(f"imports {missing}, which is not installed" if missing else f"{refusal.json.get('reason')} when it was imported") from None
    finally:
        playing.pop()
    own = [key for key, value in vars(module).items() if callable(value) and getattr(value, "__module__", None) == module.__name__]
    public = [key for key in own if not key.startswith("_")]
    name = name or ("rule" if "rule" in vars(module) or len(public) != 1 else public[0])
    if name not in vars(module):
        file = os.path.basename(path)
        choice = f"; write {file}:NAME, where NAME is one of {', '.join(public)}" if public else f"; define {FORMS}"
        raise refused(f"is not there, because {file} has no `{name}`{choice}")
    rule = vars(module)[name]
    try:
        rule = _created(rule, env) if isinstance(rule, type) else rule
    except Exception as error:  # noqa: BLE001
        raise refused(f"{reason_of(error)} when it was created") from None
    if acting(rule) is None:
        raise refused(f"is {rule!r:.100}; it must be {FORMS}")
    return rule


def _created(kind: type, env: Any) -> Any:
    """A constructor gets the environment if it requires one. A default may stand for a model that the rule makes itself."""
    try:
        parameters = signature(kind).parameters
    except ValueError:
        return kind()
    name = next((name for name in ENV_PARAMETERS if name in parameters and parameters[name].default is inspect.Parameter.empty), None)
    if name is None:
        return kind()
    return kind(env) if parameters[name].kind is inspect.Parameter.POSITIONAL_ONLY else kind(**{name: env})


def refusal_of(path: str, name: str | None, reason: str) -> Refusal:
    """`reason` follows the rule's name."""
    return Refusal("rule", name=name or os.path.splitext(os.path.basename(path))[0], why=reason)
