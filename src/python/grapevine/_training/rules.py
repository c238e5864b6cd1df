"""The user's rule, as a file that the daemon's Python workers load."""

from __future__ import annotations

import dataclasses
import functools
import operator
import os
import re
from pathlib import Path
from typing import Any

from .._spaces import bridge
from .environment import SAME_BUILT_IN, Environment
from .fingerprint import is_environment
from .pickling import pickled


def is_rule_file(given: Any) -> bool:
    return isinstance(given, (str, os.PathLike)) and re.search(r"\.(py|m?[jt]s)(:\w+)?$", os.fspath(given)) is not None


def is_in_python(rule: Any) -> bool:
    return not isinstance(rule, (str, os.PathLike)) or re.search(r"\.py(:\w+)?$", os.fspath(rule)) is not None


def rule_name(rule: Any) -> str:
    if is_rule_file(rule):
        file, _, name = os.path.basename(rule).partition(":")
        return name or Path(file).stem
    name = getattr(rule, "__name__", type(rule).__name__)
    return name if name.isidentifier() else "baseline"


def rule_flag(rule: Any, folder: Path, environment: Environment | None, name: str | None = None) -> str:
    """The value of `--baseline`. A function or an object is pickled below `folder`, with the state that it has now, to play `environment`."""
    if isinstance(rule, (str, os.PathLike)):
        return os.path.abspath(os.path.expanduser(rule))
    rules = bridge("rules")
    if rules.acting(rule) is None:
        raise TypeError(f"A rule is {rules.FORMS}, or a Python file that has one, not {rule!r:.100}.")
    stem = re.sub(r"\W", "_", name or rule_name(rule))
    try:
        source = pickled(functools.partial(operator.itemgetter(0), [rule]), played=_instance_of(environment))
    except Exception as error:
        raise TypeError(f'The rule {stem} cannot be copied to a worker process ({error}); give its file instead, such as "rules.py:{stem}".') from error
    # No import statement can name a file with a hyphen, so the file hides no module that has the rule's name.
    path = dataclasses.replace(source, text=f"{source.text}\n\nglobals()[{stem!r}] = make()\n").write(folder, f"rule-{stem}")
    return f"{path}:{stem}"


def _instance_of(environment: Environment | None) -> Any:
    """The instance that the user gave, or None for any other form."""
    given = environment.given[0] if environment is not None and environment.given is not None else None
    return given if is_environment(type(given)) else None


def in_python(environment: Environment) -> Environment:
    """Gymnasium's own environment in place of a built-in one that equals it, because a rule in Python plays only in Python."""
    return dataclasses.replace(environment, source=f"gym:{environment.source}", is_stated=False) if environment.source in SAME_BUILT_IN else environment
