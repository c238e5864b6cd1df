"""Reads the `eval_env` of `grapevine.train`, which takes every form that `env` takes."""

from __future__ import annotations

import dataclasses
import hashlib
import os
import re
from collections.abc import Mapping
from typing import Any

from .._spaces import bridge
from .environment import Environment, EnvLike, environment_of
from .fingerprint import is_environment


def eval_environment_of(trained: Environment, env: EnvLike | None, kwargs: Mapping[str, Any] | None, vector: bool | None) -> Environment | None:
    """None if evaluations play the training environment. Raises as `environment_of` does, under the names of the evaluation's keywords."""
    if kwargs is not None and not isinstance(kwargs, Mapping):
        raise TypeError(f"eval_env_kwargs must be a dictionary of the environment's keyword arguments, not {kwargs!r}.")
    if env is None and vector is not None:
        raise TypeError("eval_vector describes eval_env, which is not given; give eval_env=, or leave eval_vector out.")
    if env is None and not kwargs:
        return None
    if vector is None:
        is_single = isinstance(env, type) and is_environment(env)
        vector = trained.vector and callable(env) and not is_single and bool(bridge("vectors.task").takes_count(env))
    try:
        read = trained.with_arguments(kwargs) if env is None else environment_of(env, kwargs, vector)
    except (TypeError, ValueError, FileNotFoundError) as error:
        reason = re.sub(r"\b(env_kwargs|vector(?==| must))", r"eval_\1", str(error)).replace("grapevine.train(", "grapevine.train(..., eval_env=")
        error.args = (f"The evaluation environment cannot be used. {reason}",)
        raise
    read = _apart_from(trained, read)
    # Under the training environment's name, a command would pass it the arguments of training.
    return dataclasses.replace(read, name=f"eval-{read.name}") if trained.options and read.source != trained.source else read


def with_code_of_evaluations(trained: Environment, evaluated: Environment) -> Environment:
    """The environment to name to a command that compares the run's policies."""
    is_id = isinstance(evaluated.source, str) and not os.path.isabs(evaluated.source)
    return trained if is_id or evaluated.source == trained.source else evaluated


def _apart_from(trained: Environment, read: Environment) -> Environment:
    """Different environments can have one digest, as two lambdas on one line do. The second pickle must not then replace the first."""
    source = read.source
    if isinstance(source, str) or isinstance(trained.source, str) or source.digest != trained.source.digest:
        return read
    if _pickled_objects(read) == _pickled_objects(trained):
        return dataclasses.replace(read, source=trained.source)
    digest = hashlib.sha256(source.digest.encode()).hexdigest()[: len(source.digest)]
    return dataclasses.replace(read, source=dataclasses.replace(source, digest=digest, text=source.text.replace(source.digest, digest)))


def _pickled_objects(environment: Environment) -> object:
    assert environment.given is not None
    env, arguments = environment.given
    return id(env), environment.vector, {name: id(value) for name, value in arguments.items() if name not in environment.options}
