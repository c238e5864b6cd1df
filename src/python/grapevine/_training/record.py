"""`grapevine.record`: plays episodes in the caller's own process, so that the function may be anything and may look into the environment."""

from __future__ import annotations

import contextlib
import functools
import itertools
import numbers
import operator
import os
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import numpy as np

from .._spaces import bridge
from .demonstrations import Demonstrations
from .environment import EnvLike

# Steps after which an episode counts as endless.
EPISODE_STEPS_MAX = 200_000


def record(env: EnvLike, function: Any, episodes: int = 50, *, seed: int | None = 0, env_kwargs: Mapping[str, Any] | None = None) -> Demonstrations:
    """Plays a heuristic or another library's policy, and returns its episodes for `train(demonstrations=)`.

    >>> shown = grapevine.record(Shop, heuristic, episodes=50)
    >>> policy = grapevine.train(Shop, steps=200_000, demonstrations=shown)

    env: a Gymnasium environment: its class, a function that returns one, an id, a Python file, or an instance, which is played itself and left open
    function: takes an observation and returns an action; or a model with Stable-Baselines3's `predict`, which acts greedily unless it is
        a policy that needs sampling. A parameter `action_masks` gets the allowed actions as flags. A method `reset` is called before each episode
    seed: of the first episode
    env_kwargs: keyword arguments of the environment

    Continuous actions are clipped to their bounds before the step, as in training.
    Raises ValueError, with episode and step, for NaN, a wrong shape, or a discrete action outside the space or the mask.
    """
    if isinstance(episodes, bool) or not isinstance(episodes, numbers.Integral) or episodes < 1:
        raise ValueError(f"episodes must be a whole number above 0, not {episodes!r}.")
    rules = bridge("rules")
    if rules.acting(function) is None:
        raise TypeError(f"record() needs a function from an observation to an action, or a model with predict(), not {function!r:.100}.")
    try:
        with _opened(env, dict(env_kwargs or {})) as instance:
            recorder = _Recorder(instance)
            for episode in range(episodes):
                recorder.play(episode, rules.player(function), seed if episode == 0 else None)
    except bridge("refusal").Refusal as refusal:
        raise ValueError(f"Cannot record in this environment ({', '.join(map(str, refusal.json.values()))}); grapevine.train says more.") from None
    return Demonstrations(recorder.arrays.joined())


@contextlib.contextmanager
def _opened(env: EnvLike, arguments: dict[str, Any]) -> Iterator[Any]:
    import gymnasium

    is_instance = not isinstance(env, type) and hasattr(env, "step")
    if is_instance and arguments:
        raise TypeError("env_kwargs cannot change an instance that exists; give its class.")
    limit = arguments.pop("maxEpisodeSteps", None)
    instances = bridge("life.instances").instances
    made = env if is_instance else instances.make(lambda: _make(gymnasium, env, arguments, limit))
    if not isinstance(made, gymnasium.Env):
        raise TypeError(f"record() plays a single Gymnasium environment, in Python and with one agent, not {made!r:.100}.")
    try:
        yield bridge("tasks").limited(gymnasium, made, limit)
    finally:
        instances.close(made)


def _make(gymnasium: Any, env: Any, arguments: dict[str, Any], limit: int | None) -> Any:
    """`env` itself where it names no environment in Python."""
    if callable(env):
        return env(**arguments)
    if not isinstance(env, (str, os.PathLike)) or str(env).endswith((".ts", ".js", ".mts", ".mjs")):
        return env
    tasks, name = bridge("tasks"), os.fspath(env)
    if name.endswith(".py"):
        before, path = set(gymnasium.registry), os.path.abspath(name)
        task = tasks.from_file(gymnasium, path, tasks.import_file(path), before)
    else:
        module, _, plain = name.removeprefix("gym:").rpartition(":")
        if module:
            tasks.import_by_name(module)
        task = tasks.by_id(gymnasium, plain, None)
        limit = arguments.pop("max_episode_steps", limit)
    return task.make(arguments, limit or task.limit)


class _Recorder:
    def __init__(self, env: Any) -> None:
        form, self._format = bridge("form"), bridge("demonstrations")
        self._env, self._world = env, bridge("worlds").SoloWorld(env)
        self._form = form.Form(self._world, form.found_mask(self._world, form.Form(self._world, None)))
        self.arrays = self._format.Arrays()

    def play(self, episode: int, player: Callable[[Any, Any], Any], seed: int | None) -> None:
        """Exceptions of the function and of the environment stay their own."""
        observation, info = self._env.reset(seed=seed)
        with _at(episode, 0):
            mask = self._observe(observation, info, False)
        for step in range(EPISODE_STEPS_MAX):
            action = player(observation, functools.partial(np.asarray, mask))
            with _at(episode, step):
                action = bridge("rules").clipped(self._env.action_space, action)
                self._act(action, mask)
            observation, reward, terminated, truncated, info = self._env.step(action)
            with _at(episode, step):
                self._add("rewards", (), reward)
                self._add("terminations", (), bool(terminated))
                self._add("truncations", (), bool(truncated))
            with _at(episode, step + 1):
                mask = self._observe(observation, info, bool(terminated or truncated))
            if terminated or truncated:
                return
        raise ValueError(f"Episode {episode} has not ended after {EPISODE_STEPS_MAX:,} steps; wrap the environment in gymnasium.wrappers.TimeLimit.")

    def _observe(self, observation: Any, info: Any, over: bool) -> Any:
        for name, space, value in self._format.leaves("observations", self._env.observation_space, observation):
            self._add(name, space.shape, value, bridge("observations").may_have_holes(space))
        for path, part in self._form.observations.parts:
            if part in self._form.observations.sequences:
                table = part.table_of(functools.reduce(operator.getitem, path, observation))
                bridge("observations").require_numbers(table.reshape(-1).astype(np.float32))
                self.arrays.add_table("/".join(map(str, ("observations", *path))), table)
        mask = self._form.allowed(self._world, 0, observation, info, over)
        if self._form.mask is not None:
            self.arrays.add("action_masks", [mask])
        return mask

    def _act(self, action: Any, mask: Any) -> None:
        chosen: list[int] = []
        for (name, space, value), leaf in zip(self._format.leaves("actions", self._env.action_space, action), self._form.actions.leaves):
            values = self._add(name, space.shape, value).reshape(-1).astype(float)
            if leaf.counts:
                values -= leaf.start
                is_inside = (values >= 0) & (values < leaf.counts) & (values % 1 == 0)
                chosen += map(int, values)
            else:
                is_inside = (values >= leaf.low - leaf.near) & (values <= leaf.high + leaf.near)
            if not is_inside.all():
                raise ValueError(f"the action {value!s:.200} is outside its space {space}")
        firsts = itertools.accumulate(self._form.actions.choices, initial=0)
        if not all(mask[first + choice] for first, choice in zip(firsts, chosen)):
            raise ValueError(f"the action mask forbids the action {action!s:.200}; a function with a parameter action_masks is given the mask")

    def _add(self, name: str, shape: tuple[int, ...], value: Any, has_holes: bool = False) -> Any:
        array = np.asarray(value)
        if array.dtype.kind not in "buif" or not (has_holes or np.isfinite(array).all()):
            raise ValueError(f'"{name}" must be finite numbers, not {value!s:.200}')
        if array.squeeze().shape != tuple(size for size in shape if size != 1):
            raise ValueError(f'"{name}" has the shape {list(array.shape)} where its space has {list(shape)}')
        self.arrays.add(name, array.reshape((1, *shape)))
        return array


@contextlib.contextmanager
def _at(episode: int, step: int) -> Iterator[None]:
    try:
        yield
    except (ValueError, bridge("refusal").Trouble) as error:
        subject = "" if isinstance(error, ValueError) else "the environment "
        raise ValueError(f"Cannot record episode {episode}, step {step}: {subject}{str(error).rstrip('.')}.") from None
