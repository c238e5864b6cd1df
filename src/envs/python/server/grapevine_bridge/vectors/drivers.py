"""One interface to Gymnasium's VectorEnv, Stable-Baselines3's VecEnv, EnvPool and SuperSuit. Observations and infos keep their own form."""

from __future__ import annotations

import contextlib
import functools
import warnings
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import gymnasium
import numpy

from ..attributes import METHOD as CALLED
from ..attributes import set_attribute, set_or_call, settable_names
from ..mask_sources import MASK, METHOD
from ..refusal import Refusal
from ..unsaved import statistics_in
from .batched import Array, Misshapen, array_of, taken
from .copies import recipe_of
from .layers import games_in, has_base, is_pool, is_supersuit, layers_of, link_of
from .seeds import RowSeeds

# The values of Gymnasium's AutoresetMode.
NEXT_STEP, SAME_STEP, DISABLED = "NextStep", "SameStep", "Disabled"
# Gymnasium 1.0 has neither modes nor `reset_mask`, and always resets in the next step.
HAS_MODES = hasattr(gymnasium.vector, "AutoresetMode")
# The seeds of EnvPool and ale-py are 32-bit signed integers.
NATIVE_SEEDS = 2**31
# Keys of Stable-Baselines3's infos.
TIME_LIMIT, TERMINAL = "TimeLimit.truncated", "terminal_observation"
WITHOUT_SUPERSUIT = "give the PettingZoo environment itself"


def refusal(reason: str, remedy: str = "correct the environment") -> Refusal:
    return Refusal("vector", reason=reason, remedy=remedy)


def driver_of(env: Any, count: int) -> Driver:
    """For a vector that should have `count` environments. Closes one that cannot be used, and raises Refusal."""
    try:
        _require_usable(env, count)
        return _driver_class(env)(env)
    except Exception:
        with contextlib.suppress(Exception):
            env.close()
        raise


def _driver_class(env: Any) -> type[Driver]:
    inner = layers_of(env)[-1]
    if is_supersuit(inner):
        return SuperSuitDriver
    if has_base(type(env), "VecEnv"):
        return BaselinesDriver
    if has_base(type(inner), "AsyncVectorEnv") and not inner.shared_memory:
        return PipedDriver
    return PoolDriver if is_pool(env) else Driver


def _require_usable(env: Any, count: int) -> None:
    name = type(env).__name__
    *wrappers, inner = layers_of(env)
    if is_supersuit(inner) and not games_in(inner):
        raise refusal("SuperSuit's vector has no PettingZoo environment in this process", f"give num_cpus=0, or {WITHOUT_SUPERSUIT}")
    if is_supersuit(inner) and env.num_envs != count:
        reason = f"SuperSuit's vector has {env.num_envs} rows, one for each agent, where {count} were asked for"
        raise refusal(reason, f"give the vector instead of a function, or {WITHOUT_SUPERSUIT}")
    needed = ["num_envs"] if has_base(type(env), "VecEnv") or is_supersuit(inner) else ["num_envs", "single_observation_space", "single_action_space"]
    if missing := [one for one in needed if not hasattr(env, one)]:
        kinds = "a VectorEnv of Gymnasium, a VecEnv of Stable-Baselines3 or envpool.make_gymnasium(...)"
        raise refusal(f"{name} has no {missing[0]}", f"return {kinds}")
    if env.num_envs != count:
        raise refusal(f"{name} has {env.num_envs} environments where {count} were asked for", "create as many as the function's argument says")
    if is_pool(inner) and (inner.is_async or inner.config["max_num_players"] != 1):
        raise refusal(f"{name} is asynchronous or has several players", "leave out batch_size and max_num_players")
    for wrapper in wrappers:
        if vars(wrapper).get("training", True) and statistics_in(wrapper):
            reason = f"the running statistics of {type(wrapper).__name__} would not reach the policy"
            raise refusal(reason, "remove that wrapper, since Grapevine has its own normalisers and saves them with the policy")


class Driver:
    """Drives a VectorEnv of Gymnasium. The subclasses state how the other libraries differ."""

    #: The adjacent rows that play in one environment.
    agents = 1

    def __init__(self, env: Any) -> None:
        self.layers = layers_of(env)
        self.name = type(env).__name__
        self.size = int(env.num_envs)
        self.observation_space, self.action_space = self._spaces()
        self.mode = self._mode()
        #: Whether `reset_rows` works. A wrapper or a custom class may ignore `reset_mask`, unless its mode depends on it.
        self.resets_rows = self.mode == DISABLED or is_pool(env) or (HAS_MODES and self.name in ("SyncVectorEnv", "AsyncVectorEnv"))
        #: `make_world` sets `unwrapped.render_mode` where the function has no such argument.
        self.unwrapped = self
        self.render_mode: str | None = None
        self._actions: Any = None
        self._has_instances = has_base(type(self.layers[-1]), "SyncVectorEnv", "DummyVecEnv")
        self.has_processes = has_base(type(self.layers[-1]), "AsyncVectorEnv", "SubprocVecEnv")
        #: Whether the rows are single environments, which can each take a seed.
        self.seeds_rows = self._has_instances or self.has_processes
        #: The seeds that the first rows should get, if the next reset has the first of them.
        self.row_seeds: Sequence[int | None] = ()

    def reset(self, seed: int | None, options: Any) -> tuple[Any, Any]:
        """Observations and infos of all rows."""
        seed = self._seeded(seed)
        return self._values(self.layers[0].reset(seed=seed, options=options), "reset", "observations", "infos")

    def reset_rows(self, flags: Array) -> tuple[Any, Any]:
        """The observations of the flagged rows alone, and infos for `masks_in`."""
        observations, infos = self.reset(None, {"reset_mask": flags.copy()})
        return taken(observations, flags, self.observation_space), {key: taken(infos[key], flags) for key in (MASK, f"_{MASK}") if infos.get(key) is not None}

    def autoreset_rows(self, flags: Array) -> tuple[Any, Any]:
        """As `reset_rows`, for rows that the vector's next step would reset."""
        return self.reset_rows(flags)

    def step(self, actions: Any, payload: Any) -> tuple[Any, Any, Array, Array, Any]:
        """`actions`: the Actions that reads `payload`."""
        self._actions = actions.read(payload, self.size, batched=True)
        answer = self.layers[0].step(self._actions)
        observations, rewards, ends, cuts, infos = self._values(answer, "step", "observations", "rewards", "terminations", "truncations", "infos")
        return observations, rewards, self._flags(ends, "terminations"), self._flags(cuts, "truncations"), infos

    def info_of(self, infos: Any, row: int) -> dict[str, Any]:
        return _row_of(infos, row, self.size)

    def final_of(self, infos: Any, row: int) -> tuple[Any, dict[str, Any]]:
        """The last observation and info of an episode, in the mode SAME_STEP."""
        finals = infos.get("final_obs")
        final = None if finals is None else finals[row] if isinstance(finals, list) else taken(finals, row)
        if final is None:
            raise refusal(f'{self.name} ended an episode without info["final_obs"], which the autoreset mode SAME_STEP requires')
        last = infos.get("final_info", {})
        return final, self.info_of(last, row) if isinstance(last, Mapping) else last[row] or {}

    def masks_in(self, infos: Any) -> Any:
        """The masks for the observations that came with `infos`, or None."""
        masks, given = infos.get(MASK), infos.get(f"_{MASK}")
        if masks is None or (not isinstance(masks, Mapping) and (given is None or given.all())):
            return masks
        size = self.size if given is None else len(given)
        return [_row_of(infos, row, size).get(MASK) for row in range(size)]

    def masker(self) -> Callable[[], Any] | None:
        """A function that returns the masks of all rows, if the vector or its environments have the method for it."""
        for layer in self.layers:
            if METHOD in dir(layer):
                return getattr(layer, METHOD)  # type: ignore[no-any-return]
        if (self._has_instances or self.has_processes) and all(self.call("has_wrapper_attr", METHOD)):
            return lambda: self.call(METHOD)
        return None

    def instances(self) -> list[Any]:
        """The single environments, where the vector has them in this process."""
        return list(self.layers[-1].envs) if self._has_instances else []

    def attribute_names(self) -> set[str] | None:
        """What `set_attr` may set; None where only other processes know."""
        return None if self.has_processes else {name for one in [*self.layers, *self.instances()[:1]] for name in settable_names(one)}

    def set_attr(self, name: str, value: Callable[[], Any]) -> None:
        """`value` returns a new copy each time."""
        has_singles = self._has_instances or self.has_processes
        holder = next((layer for layer in self.layers[: -1 if has_singles else None] if name.removesuffix(CALLED) in dir(layer)), None)
        if holder is not None or not has_singles:
            set_or_call(self.layers[-1] if holder is None else holder, name, value())
        elif self._has_instances:
            for env in self.instances():
                set_attribute(env, name, value())
        elif name.endswith(CALLED):
            args, kwargs = value()
            self.call(name.removesuffix(CALLED), *args, **kwargs)
        elif all(self.call("has_wrapper_attr", name)):
            self.call("set_wrapper_attr", name, value())
        else:
            raise AttributeError(f"The environments of {self.name} have no attribute {name!r} for set_attr")

    def picture(self, row: int) -> Any:
        inner = self.layers[-1]
        if is_pool(inner):
            inner._render_mode = self.render_mode or inner.render_mode
            return inner.render(env_ids=[row])[0]
        if self.render_mode is not None:
            (inner.envs[row].unwrapped if self._has_instances else inner).render_mode = self.render_mode
        if self._has_instances:
            return inner.envs[row].render()
        return (inner.get_images() if has_base(type(inner), "VecEnv") else inner.render())[row]

    def close(self) -> None:
        self.layers[0].close()

    def _spaces(self) -> tuple[Any, Any]:
        return self.layers[0].single_observation_space, self.layers[0].single_action_space

    def _mode(self) -> str:
        # In some versions of Gymnasium all vectors of one environment class share their metadata, so the attribute is asked first.
        declared = (getattr(self.layers[0], "metadata", None) or {}).get("autoreset_mode", None if HAS_MODES else NEXT_STEP)
        declared = getattr(self.layers[0], "autoreset_mode", declared)
        mode = str(getattr(declared, "value", declared))
        if mode not in (NEXT_STEP, SAME_STEP, DISABLED):
            reason = "declares no autoreset mode" if declared is None else f"has the unknown autoreset mode {declared!r}"
            raise refusal(f"{self.name} {reason}", 'set metadata["autoreset_mode"] to a gymnasium.vector.AutoresetMode')
        return mode

    def call(self, method: str, *arguments: Any, **keywords: Any) -> list[Any]:
        inner = self.layers[-1]
        return list((inner.env_method if has_base(type(inner), "VecEnv") else inner.call)(method, *arguments, **keywords))

    def _seeded(self, seed: int | None) -> int | None:
        """The seed to pass on. An EnvPool takes one only in its constructor, so the pool is replaced."""
        inner = self.layers[-1]
        if seed is not None and self.seeds_rows:
            return RowSeeds(seed, self.row_seeds)
        if seed is None or not (is_pool(inner) or has_base(type(inner), "AtariVectorEnv")):
            return seed
        seed %= NATIVE_SEEDS - self.size
        if (recipe := recipe_of(inner)) is None:
            return seed
        self.layers[-1] = recipe(seed=seed)
        for wrapper in self.layers[-2:-1]:
            setattr(wrapper, str(link_of(wrapper)), self.layers[-1])
        inner.close()
        # Wrappers still need the seed, and pass it on.
        warnings.filterwarnings("ignore", "EnvPool seeds are fixed|The `seed` function in envpool")
        return seed

    def _flags(self, flags: Any, what: str) -> Array:
        return array_of(flags, (self.size,), what).astype(bool)

    def _values(self, answer: Any, method: str, *names: str) -> tuple[Any, ...]:
        if not isinstance(answer, (tuple, list)) or len(answer) != len(names):
            raise Misshapen(f"returned something other than {', '.join(names)} from {method}")
        self._require_infos(answer[-1])
        return tuple(answer)

    def _require_infos(self, infos: Any) -> None:
        if not isinstance(infos, Mapping):
            raise Misshapen(f"returned infos as a {type(infos).__name__} where a dictionary of arrays is needed")


class PipedDriver(Driver):
    """Drives an AsyncVectorEnv without shared memory. In the mode NEXT_STEP its workers reset after an episode even if `reset` came between."""

    def __init__(self, env: Any) -> None:
        super().__init__(env)
        self.resets_rows = self.resets_rows and self.mode != NEXT_STEP
        self._due = numpy.zeros(self.size, bool)

    def reset(self, seed: int | None, options: Any) -> tuple[Any, Any]:
        inner = self.layers[-1]
        # Only these workers take the step that resets, since a step of all could end further episodes.
        for row in numpy.flatnonzero(self._due):
            inner.parent_pipes[row].send(("step", inner.single_action_space.sample()))
        inner._raise_if_errors([not is_due or pipe.recv()[1] for is_due, pipe in zip(self._due, inner.parent_pipes)])
        self._due[:] = False
        return super().reset(seed, options)

    def step(self, actions: Any, payload: Any) -> tuple[Any, Any, Array, Array, Any]:
        _, _, terminated, truncated, _ = answer = super().step(actions, payload)
        if self.mode == NEXT_STEP:
            self._due = terminated | truncated
        return answer


class PoolDriver(Driver):
    """Drives an EnvPool without wrappers."""

    def autoreset_rows(self, flags: Array) -> tuple[Any, Any]:
        """With `episodic_life`, a step continues the game after a lost life, and `reset` would begin a new one."""
        observations, *_, infos = self.layers[0].step(taken(self._actions, flags), numpy.flatnonzero(flags).astype(numpy.int32))
        return observations, infos

    def reset_rows(self, flags: Array) -> tuple[Any, Any]:
        observations, infos = self.layers[0].reset(numpy.flatnonzero(flags).astype(numpy.int32))
        return observations, infos

    def info_of(self, infos: Any, row: int) -> dict[str, Any]:
        return {key: value for key, value in super().info_of(infos, row).items() if key not in ("env_id", "elapsed_step")}


class BaselinesDriver(Driver):
    """Drives a VecEnv of Stable-Baselines3, whose infos are a list."""

    def reset(self, seed: int | None, options: Any) -> tuple[Any, Any]:
        env = self.layers[0]
        if seed is not None:
            env.seed(self._seeded(seed))
        if options is not None:
            env.set_options(options)
        return env.reset(), self._reset_infos()

    def step(self, actions: Any, payload: Any) -> tuple[Any, Any, Array, Array, Any]:
        answer = self.layers[0].step(actions.read(payload, self.size))
        observations, rewards, dones, infos = self._values(answer, "step", "observations", "rewards", "dones", "infos")
        done, truncated = self._flags(dones, "dones"), numpy.zeros(self.size, bool)
        for row in done.nonzero()[0]:
            truncated[row] = infos[row].get(TIME_LIMIT, False)
        return observations, rewards, done & ~truncated, truncated, infos

    def info_of(self, infos: Any, row: int) -> dict[str, Any]:
        return {key: value for key, value in infos[row].items() if key not in (TIME_LIMIT, TERMINAL)}

    def final_of(self, infos: Any, row: int) -> tuple[Any, dict[str, Any]]:
        if TERMINAL not in infos[row]:
            raise refusal(f'{self.name} ended an episode without info["{TERMINAL}"]')
        return infos[row][TERMINAL], self.info_of(infos, row)

    def masks_in(self, infos: Any) -> Any:
        current = [first if TERMINAL in info else info for info, first in zip(infos, self._reset_infos())]
        return [info.get(MASK) for info in current] if any(MASK in info for info in current) else None

    def _reset_infos(self) -> Any:
        """A wrapper has its own list, which stays empty."""
        return getattr(self.layers[-1], "reset_infos", None) or [{}] * self.size

    def _spaces(self) -> tuple[Any, Any]:
        return self.layers[0].observation_space, self.layers[0].action_space

    def _mode(self) -> str:
        return SAME_STEP

    def _require_infos(self, infos: Any) -> None:
        if not isinstance(infos, (list, tuple)) or len(infos) != self.size:
            raise Misshapen(f"returned infos that are not a list of {self.size} dictionaries")


class SuperSuitDriver(BaselinesDriver):
    """Drives a vector of SuperSuit with either `base_class`. Both have the spaces, infos and autoreset of Stable-Baselines3."""

    def __init__(self, env: Any) -> None:
        super().__init__(env)
        inner = self.layers[-1]
        self._games = games_in(inner)
        self.agents = self.size // len(self._games)
        # SuperSuit's VecEnv passes on neither seeds nor truncations, so both are exchanged with the vector inside it.
        self._answers: dict[str, Any] = {}
        inner.step = functools.partial(self._noting, "step")

    def reset(self, seed: int | None, options: Any) -> tuple[Any, Any]:
        env, inner = self.layers[0], self.layers[-1]
        inner.reset = lambda *_, **__: self._noting("reset", seed=seed, options=options)
        answer = env.reset()
        return (answer, self._answers["reset"][1]) if has_base(type(env), "VecEnv") else answer

    def step(self, actions: Any, payload: Any) -> tuple[Any, Any, Array, Array, Any]:
        # A MarkovVectorEnv calls its own `reset` after an episode, which must not get the seed again.
        vars(self.layers[-1]).pop("reset", None)
        observations, rewards, *_, infos = self.layers[0].step(actions.read(payload, self.size, batched=True))
        self._require_infos(infos)
        _, _, ends, cuts, _ = self._answers["step"]
        return observations, rewards, self._flags(ends, "terminations"), self._flags(cuts, "truncations"), infos

    def final_of(self, infos: Any, row: int) -> tuple[Any, dict[str, Any]]:
        if TERMINAL not in infos[row]:
            raise refusal("an agent of SuperSuit's vector finished before the others", f"add black_death_v3, or {WITHOUT_SUPERSUIT}")
        # The mask is that of the next episode.
        return infos[row][TERMINAL], {**self.info_of(infos, row), MASK: None}

    def masks_in(self, infos: Any) -> Any:
        return [info.get(MASK) for info in infos] if any(MASK in info for info in infos) else None

    def attribute_names(self) -> set[str] | None:
        return set(settable_names(self._games[0]))

    def set_attr(self, name: str, value: Callable[[], Any]) -> None:
        for game in self._games:
            set_attribute(game, name, value())

    def picture(self, row: int) -> Any:
        game = self._games[row // self.agents]
        game.unwrapped.render_mode = self.render_mode or game.unwrapped.render_mode
        return game.render()

    def _noting(self, method: str, *arguments: Any, **keywords: Any) -> Any:
        inner = self.layers[-1]
        self._answers[method] = getattr(type(inner), method)(inner, *arguments, **keywords)
        return self._answers[method]


def _row_of(infos: Mapping[Any, Any], row: int, size: int) -> dict[str, Any]:
    """One environment's info. In Gymnasium's dictionary of arrays, `_key` flags the rows that have `key`."""

    def is_column(value: Any) -> bool:
        return len(value) == size if isinstance(value, (list, tuple)) else getattr(value, "shape", ())[:1] == (size,)

    info = {}
    for key, value in infos.items():
        given = infos.get(f"_{key}", ())
        is_flags = isinstance(key, str) and key.startswith("_") and key[1:] in infos
        if not is_flags and key != "final_obs" and (not is_column(given) or given[row]):
            info[key] = _row_of(value, row, size) if isinstance(value, Mapping) else value[row] if is_column(value) else value
    return info
