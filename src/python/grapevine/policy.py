"""
A trained policy of Grapevine in NumPy, used as a model of Stable-Baselines3:

    policy = grapevine.load_policy("policy.safetensors")       # what `grapevine export` wrote
    action, state = policy.predict(observation, deterministic=True)

Observations are what the environment gives; normalising, scaling and stacking are done here as in training. Stacked frames, the last actions and what a memory holds are the
second value that `predict` returns, and `stable_baselines3.common.evaluation.evaluate_policy` passes them on; else it is None.
"""

from __future__ import annotations

import contextlib
import enum
import functools
import json
import logging
import math
import os
from pathlib import Path
from typing import Any, Literal, Mapping, Sequence, Union

import numpy as np

from ._constants import ConstantWatch, scales_of
from ._fit import fitted
from ._images import ScaleImage, require_numbers
from ._inputs import is_plain, without_tables
from ._inside import BEYOND, INPUT, OBSERVED, critic_only, gaussian_of, probabilities_of, q_values_of, values_of
from ._last_action import LastAction
from ._masks import allowed_flags
from ._network import BadPolicy, Network
from ._offsets import dtype_of, less_offsets
from ._pieces import in_pieces
from ._roles import Role, counts_of, roles_by_agent
from ._spaces import Spaces, find_bridge, spaces_in_file
from ._tables import NormaliseRows, cut_to_capacity
from ._tensors import read
from ._training import saved
from ._training.environment import Environment, EnvLike
from ._training.statistics import Evaluation, Summary
from ._trial import Trial
from ._upgrade import is_of_kind, upgrade_policy

FORMAT = "grapevine policy 1"
# As CRITICS_PREFIX in store/policy-file.ts.
CRITICS_PREFIX = "soft-q/"
LOWEST = np.finfo(np.float32).min

log = logging.getLogger("grapevine")

State = tuple[np.ndarray, ...]


class _Omitted(enum.Enum):
    """The default of `state`, which stands for the state after the last `predict`. None begins a new state."""

    STATE = "that of the last call"


GivenState = Union[State, _Omitted, None]


def load_policy(path: str | os.PathLike[str], env: Any = None, seed: int | None = None, *, keep: str | None = None, run: str = "") -> Policy:
    """The policy of a safetensors file that `save` or `grapevine export` wrote, of a checkpoint, or of a data folder's whole run. Raises OSError and BadPolicy.

    env: an environment of Gymnasium, or a vector of them, in whose own types the policy then takes observations and gives actions. Without it, those are
        the spaces in the file. Where it has none, and for observations that are given so, both are plain arrays: choices one-hot in observations and
        counted from 0 in actions, pictures as [height, width, channels]. A detached or unfinished run needs its custom environment here, in any
        form that `train` takes, because a data folder never names code to run
    seed: of the actions that are drawn
    keep: of a data folder: the run's "last" policy, or the "best", which is the default. If the run has not
        settled which is best, its policies play copies of `env`, which must be its `eval_env` if it has one
    run: of a data folder: the first digits of a run's id. By default the newest run; if only an earlier one has trained, a ValueError lists them
    """
    if keep not in (None, "last", "best"):
        raise ValueError(f'keep must be "last" or "best", not {keep!r}.')
    path = saved.latest_folder(Path(path), run)
    policy = policy_of(saved.export_at(path, env, keep or saved.usual_keep(path, run), run), seed)
    policy.data_dir = os.path.abspath(path) if os.path.isdir(path) else None
    if env is not None:
        if saved.has_spaces(env):
            policy.play_in(env)
        policy._env = env
    return policy


def policy_of(data: bytes, seed: int | None = None) -> Policy:
    """Of the bytes of an export."""
    try:
        tensors, metadata = read(data)
    except ValueError as error:
        raise _bad(str(error)) from error
    if not is_of_kind(metadata, "policy", BadPolicy):
        raise _bad(f'it is "{metadata.get("format", "of another program")}" where "{FORMAT}" is read')
    try:
        of_critics = {name.removeprefix(CRITICS_PREFIX): tensors.pop(name) for name in list(tensors) if name.startswith(CRITICS_PREFIX)}
        policy = Policy(upgrade_policy(json.loads(metadata["policy"])), tensors, seed)
        if "critics" in metadata:
            policy._critics = Network(json.loads(metadata["critics"]), None, of_critics)
            policy.value(np.zeros(policy.facts["observationShape"]))
        # What does not fit together shows on the first observation.
        policy._see(np.zeros(policy.facts["observationShape"]), None, None, None, None, None, has_values=True)
        policy.predict(np.zeros(policy.facts["observationShape"]), deterministic=True)
        for stage, described in zip(policy._stages, policy.facts["observe"]):
            if isinstance(stage, (_Normalise, NormaliseRows)):
                stage._watch = ConstantWatch(described)
        policy._read_spaces()
    except BadPolicy:
        raise
    except (KeyError, TypeError, IndexError, AttributeError, ValueError, AssertionError, OverflowError) as error:
        raise _bad(f"its description does not fit what it holds ({type(error).__name__}: {error})") from error
    policy.reset()
    policy._data = data
    return policy


class Policy:
    """`facts`: what the file says of it: environment, algorithm, network, steps, return. `data_dir`: of its run, where that is known."""

    _file_spaces: Mapping[Role | None, Spaces | None] = {}
    # The roles that were trained with masks, until a missing one was warned of.
    _masked: Sequence[Role | None] = ()
    # Of SAC, where its file holds them.
    _critics: Network | None = None
    #: Whether the run worked. Only a policy that `train` returned has it.
    summary: Summary | None = None

    def __init__(self, facts: Mapping[str, Any], tensors: Mapping[str, np.ndarray], seed: int | None = None) -> None:
        self.facts = facts
        self._shape = tuple(facts["observationShape"])
        self._stages = [_STAGES[stage["kind"]](stage) for stage in facts["observe"]]
        self._trial_episodes = int(facts.get("trialEpisodes", 0))
        self._network = Network(facts["network"], facts.get("graph"), tensors)
        self._has_state = self._network.memory > 0 or self._trial_episodes > 0 or any(isinstance(stage, (_Stack, LastAction)) for stage in self._stages)
        self._moves = [_with_arrays(stage) for stage in facts["action"].get("stages", ())]
        self._random = np.random.default_rng(seed)
        self._roles = roles_by_agent(facts)
        self._states: dict[Any, State | None] = {}
        # By role, or under None where all agents have the same; empty without an environment.
        self._spaces: dict[Role | None, Spaces] = {}
        self.data_dir: str | None = None
        self._data = b""
        self._env: EnvLike | Environment | None = None

    def _read_spaces(self) -> None:
        stored = dict(zip(dict.fromkeys(self._roles.values()) or [None], self.facts.get("spaces", ())))
        self._file_spaces = {role: spaces_in_file(own, self._max_rows()) for role, own in stored.items()}
        self._masked = [None, *(role for role, own in stored.items() if own["masked"])] if self.facts.get("masked") else ()

    def _max_rows(self) -> int | None:
        """The rows that each Sequence had room for in training."""
        return self.facts["sequences"][0]["rows"] if "sequences" in self.facts else None

    def play_in(self, env: Any) -> None:
        """From now on takes observations and gives actions as `env` has them."""
        trained = self.facts["environment"]["id"]
        agents = {self._roles.get(str(agent)): agent for agent in getattr(env, "possible_agents", ())}
        if self._roles and (not agents or None in agents):
            raise ValueError(f"This policy plays the agents {', '.join(self._roles)}, and this environment has others; it was trained in {trained}.")
        stored = zip(dict.fromkeys(self._roles.values()) or [None], self.facts.get("spaces") or self.facts.get("declaredSpaces", ()))
        fits = {role: functools.partial(fitted, trained=own, masked=own.get("masked", "masked" in self.facts), left_out=critic_only(self.facts)) for role, own in stored}
        found = {role: Spaces(env, agent, self._max_rows(), fits.get(role)) for role, agent in (agents if self._roles else {None: None}).items()}
        for role, spaces in found.items():
            width = math.prod(self._shape) if role is None else role.width
            if spaces.width != width:
                raise ValueError(f"This policy sees {width} numbers, and this environment shows {spaces.width}; it was trained in {trained}.")
        self._spaces = found

    def predict(
        self,
        observation: Any,
        state: GivenState = _Omitted.STATE,
        episode_start: np.ndarray | None = None,
        deterministic: bool = False,
        action_masks: Any = None,
        reward: Any = None,
        agent: Any = None,
    ) -> tuple[Any, State | None]:
        """
        The action for one observation, or those for a batch, and what to give as `state` next time. `state=None` begins a new episode. Without the
        argument the policy goes on from its last call, and `reset` or `episode_start` say where an episode begins.
        `action_masks`: the choices that are allowed, those of the first one first,
        or in a form that the action space's `sample(mask=)` takes; for a batch, one for each observation. A DataFrame is read by rows. A mask in the
        observation is used without being given. A policy that was trained with `trialEpisodes` needs `reward`, that of its last action, and keeps
        its state over so many episodes, which it counts by `episode_start`; `reset` begins a trial.
        `agent`: whose observation it is, among several. Each has its own state, and where their spaces differ the policy needs it.
        """
        outputs, allowed, single, role, spaces, trial, frames = self._see(observation, state, episode_start, action_masks, reward, agent)
        actions = self._act(outputs, deterministic, allowed)
        for at, stage in enumerate(stage for stage in self._stages if isinstance(stage, (_Stack, LastAction))):
            if isinstance(stage, LastAction):
                frames[at] = stage.after(actions)
        if trial is not None:
            frames.append(trial.after(actions))
        self._states[agent] = tuple(frames) or None
        if role is not None:
            actions = role.actions(actions)
        if spaces is not None:
            actions = spaces.actions(actions)
        return (actions[0] if single else actions), self._states[agent]

    def probabilities(
        self, observation: Any, action_masks: Any = None, *, state: GivenState = _Omitted.STATE, episode_start: Any = None, reward: Any = None, agent: Any = None
    ) -> np.ndarray:
        """
        With which the next `predict` would take each discrete action: [actions], or [batch, actions], in the order of a flat mask. Arguments are as
        for `predict`, but stacked frames and a recurrent state do not advance.
        """
        outputs, allowed, single, role, *_ = self._see(observation, state, episode_start, action_masks, reward, agent)
        if not (counts_of(self.facts["action"]) if role is None else role.counts):
            raise ValueError("Continuous actions have no probabilities; call mean_and_std().")
        rows = probabilities_of(self.facts, outputs, allowed)[:, slice(None) if role is None else role.flags]
        return rows[0] if single else rows

    def value(
        self, observation: Any, action_masks: Any = None, *, state: GivenState = _Omitted.STATE, episode_start: Any = None, reward: Any = None, agent: Any = None
    ) -> Any:
        """
        The discounted return that the critic expects, in the units of the rewards: a float, or [batch]. For DQN it is the best allowed Q value, and for
        SAC the smaller Q value of the deterministic action. Arguments are as for `probabilities`.
        """
        outputs, allowed, single, *_ = self._see(observation, state, episode_start, action_masks, reward, agent, warns=False, has_values=True)
        values = values_of(self.facts, outputs, allowed, self._critics)
        return float(values[0]) if single else values

    def q_values(
        self, observation: Any, action_masks: Any = None, *, state: GivenState = _Omitted.STATE, episode_start: Any = None, reward: Any = None, agent: Any = None
    ) -> np.ndarray:
        """
        Of DQN: the Q value of each action in the units of the rewards, [actions] or [batch, actions], and minus infinity for a forbidden one. Arguments
        are as for `probabilities`.
        """
        outputs, allowed, single, role, *_ = self._see(observation, state, episode_start, action_masks, reward, agent, warns=False, has_values=True)
        rows = q_values_of(self.facts, outputs, allowed)[:, slice(None) if role is None else role.flags]
        return rows[0] if single else rows

    def mean_and_std(
        self, observation: Any, action_masks: Any = None, *, state: GivenState = _Omitted.STATE, episode_start: Any = None, reward: Any = None, agent: Any = None
    ) -> tuple[np.ndarray, np.ndarray]:
        """
        The Gaussian that the next `predict` would draw continuous actions from, as two arrays [actions] or [batch, actions]. They are in the units of the
        environment and before clipping; for SAC they are before tanh, as in Stable-Baselines3. Arguments are as for `probabilities`.
        """
        outputs, _, single, role, *_ = self._see(observation, state, episode_start, action_masks, reward, agent, warns=False)
        columns = list(range(self.facts["action"].get("size", 0))) if role is None else role.numbers
        if not columns:
            raise ValueError("Discrete actions have no mean and standard deviation; call probabilities().")
        mean, std = (rows[0, columns] if single else rows[:, columns] for rows in gaussian_of(self.facts, outputs))
        return mean, std

    def _see(
        self, observation: Any, state: GivenState, episode_start: Any, action_masks: Any, reward: Any, agent: Any, warns: bool = True, has_values: bool = False
    ) -> Any:
        """Runs the network, and keeps no state."""
        role = self._role(agent)
        spaces = self._spaces_for(observation, role)
        if spaces is not None:
            observation = without_tables(observation, spaces.observation_space)
        x, single = self._rows(observation, role) if spaces is None else spaces.rows(observation, dtype_of(self.facts))
        if len(x) == 0:
            raise ValueError("The batch has no observation; give at least one.")
        require_numbers(x if role is None else role.padded(x), self.facts["observe"], single, spaces.element_text if spaces and role is None and x.shape[1] == spaces.width else str)
        x, beyond = less_offsets(*cut_to_capacity(x, self.facts), self.facts) if role is None else (x, [])
        allowed = self._flags(observation, action_masks, len(x), single, role, spaces, warns)
        if role is not None:
            x, allowed = role.padded(x), role.allowed(allowed, len(x))
        if isinstance(state, _Omitted):
            state = self._states.get(agent)
        elif self._has_state and state is not None and len(state[0]) != len(x):
            raise ValueError(f"The state is that of {len(state[0])} observations, and this call has {len(x)}; give their own state, or None.")
        if not self._has_state:
            state = fresh = None
        elif state is None or any(len(frames) != len(x) for frames in state):
            state, fresh = None, np.ones(len(x), bool)
        else:
            fresh = np.zeros(len(x), bool) if episode_start is None else np.asarray(episode_start, bool).reshape(-1)
            if len(fresh) not in (1, len(x)):
                raise ValueError(f"episode_start has {len(fresh)} flags for {len(x)} observations; give one for each.")
            fresh = fresh if len(fresh) == len(x) else fresh.repeat(len(x))
        observed = x
        trial = None
        if self._trial_episodes > 0:
            trial = Trial(self.facts, None if state is None else state[-1], fresh, reward)
            state, fresh = state and state[:-1], trial.fresh
            x = np.concatenate([x, trial.feedback], axis=1)
        outputs = in_pieces(functools.partial(self._forward, x, state, fresh, beyond, has_values), x)
        frames = [outputs.pop(key) for key in list(outputs) if isinstance(key, int)] if self._has_state else []
        outputs[BEYOND], outputs[OBSERVED] = beyond, observed
        return outputs, allowed, single, role, spaces, trial, frames

    def _forward(self, x: np.ndarray, state: State | None, fresh: Any, beyond: Sequence[np.ndarray], has_values: bool, rows: slice) -> dict[Any, np.ndarray]:
        """The outputs of some `rows` by name, and the parts of their next state by number."""
        x, beyond, frames = x[rows], [each[rows] for each in beyond], {}
        for stage in self._stages:
            if isinstance(stage, LastAction):
                frames[len(frames)] = last = stage.seen(None if state is None else state[len(frames)][rows], fresh[rows])
                x = np.concatenate([x, last], axis=1)
            elif isinstance(stage, _Stack):
                x = frames[len(frames)] = stage(x, None if state is None else state[len(frames)][rows], fresh[rows])
            else:
                x = stage(x, beyond) if isinstance(stage, NormaliseRows) else stage(x)
        remembered = None
        if self._network.memory > 0:
            remembered = np.zeros((len(x), self._network.memory), np.float32)
            if state is not None:
                np.copyto(remembered, state[-1][rows], where=~fresh[rows, None])
            frames[len(frames)] = remembered
        if has_values and self._critics is not None:
            frames[INPUT] = x
        return self._network(x, remembered, beyond, None if has_values else "value") | frames

    def evaluate(
        self,
        episodes: int = 100,
        deterministic: bool | None = None,
        *,
        seed: int | None = None,
        env: EnvLike | None = None,
        env_kwargs: Mapping[str, Any] | None = None,
        opponent: str | os.PathLike[str] | Policy | None = None,
        n_envs: int | None = None,
        vector: bool = False,
        accept: saved.Accepted = None,
    ) -> Evaluation:
        """
        Plays whole episodes in worker processes, as `grapevine eval` does: the same ones for the same `seed`. `env`, `env_kwargs` and `vector` are as for `train`,
        and need the same spaces; by default they are those of training, or the environment that `load_policy` was given. The environment of
        training gets the arguments of training, unless it is an instance; a ValueError asks for those that the policy lacks. A game is played against
        `opponent`, half of the episodes in each seat: "random", one that the environment brings, a policy or its file; by default that of training.
        Episode k is seeded with a hash of `seed` and k, however many copies (`n_envs`) share the episodes; with n_envs=1, one instance plays them in order, as a test set needs.
        By default actions are greedy, unless only sampled ones worked in training (`summary.sampled`).
        An episode in which the environment fails raises an error; accept="broken_episodes" counts it with what it had earned.
        """
        against = opponent._data if isinstance(opponent, Policy) else opponent
        chosen = self._env if env is None else env
        played = saved.played_in(chosen, env_kwargs, self.facts, vector)
        how = saved.playing_flags(episodes, deterministic, seed, n_envs, accept, self.data_dir)
        return saved.evaluated(self._data, played, how, against, self.data_dir)

    def save(self, path: str | os.PathLike[str], *, inputs: Literal["flat", "named"] = "flat") -> None:
        """
        Writes a .safetensors file for `load_policy`, or an .onnx model, which includes the normalisation of observations.
        With inputs="named", that model takes each part of the observation under its name, as the environment gives it, and keeps earlier frames as state.
        """
        saved.save(self._data, Path(path), inputs)

    def __reduce__(self) -> tuple[Any, ...]:
        return _unpickled, (type(self),), self.__getstate__()

    def __getstate__(self) -> dict[str, Any]:
        """Without the instance that `load_policy` was given, which may not bear pickling."""
        return {**vars(self), "_env": self._env if isinstance(self._env, Environment) else None}

    def reset(self) -> None:
        """An episode begins: what was seen in the one before is forgotten."""
        self._states = {}

    def _role(self, agent: Any) -> Role | None:
        """None where all agents have the same spaces, and for plain rows that are padded already."""
        if not self._roles or (agent is None and not self._spaces):
            return None
        if str(agent) not in self._roles:
            raise ValueError(f"This policy has no agent {agent!r}.{self._how_to_name()}" if agent is not None else self._how_to_name().strip())
        return self._roles[str(agent)]

    def _how_to_name(self) -> str:
        names = ", ".join(self._roles)
        return f" The agents of this policy have different spaces, so call predict(observation, agent=NAME) with one of {names}." if names else ""

    def _spaces_for(self, observation: Any, role: Role | None) -> Spaces | None:
        """None: plain arrays."""
        if role in self._spaces:
            return self._spaces[role]
        spaces = self._file_spaces.get(role)
        return None if spaces is None or is_plain(observation, spaces.observation_space, self._shape if role is None else (role.width,)) else spaces

    def _rows(self, observation: Any, role: Role | None) -> tuple[np.ndarray, bool]:
        """Observations [batch, width], and whether it was one alone."""
        try:
            x = np.asarray(observation, dtype_of(self.facts))
        except TypeError as error:
            hint = self._how_to_name() if role is None else ""
            other = "" if self._file_spaces else " For observations of other spaces, give the environment: load_policy(path, env)."
            raise ValueError(f"An observation of this policy is an array of finite numbers, and this one is not ({error}).{hint}{other}") from None
        expected = self._shape if role is None else (role.width,)
        width = math.prod(expected)
        single = x.shape in (expected, (width,))
        if not single and x.shape[1:] not in (expected, (width,)):
            hint = self._how_to_name() if role is None else ""
            raise ValueError(f"An observation of this policy has the shape {list(expected)}, and this one has {list(x.shape)}.{hint}")
        return x.reshape(-1, width), single

    def _flags(self, observation: Any, masks: Any, rows: int, single: bool, role: Role | None, spaces: Spaces | None, warns: bool) -> np.ndarray | None:
        """Which choices are allowed [rows, flags]; None: all."""
        counts = counts_of(self.facts["action"]) if role is None else role.counts
        if not counts:
            return None
        if masks is None and spaces is not None:
            masks, single = spaces.masks_in(observation), False
        if warns and masks is None and role in self._masked:
            self._masked = ()
            log.warning(
                "Grapevine: This policy was trained with action masks and got none, so it may take forbidden actions; "
                "call predict(observation, action_masks=...)."
            )
        return None if masks is None else allowed_flags(masks, counts, spaces, rows, single)

    def _act(self, outputs: Mapping[str, np.ndarray], deterministic: bool, masks: np.ndarray | None) -> np.ndarray:
        action = self.facts["action"]
        if action["kind"] == "box":
            return self._move(outputs, deterministic)
        values = outputs.get("advantage", outputs.get("q")) if action["kind"] == "discrete" else None
        # Value-based policies always take their best choice.
        scores = outputs["logits"] if values is None else values
        if masks is not None:
            scores = np.where(masks, np.maximum(scores, LOWEST), -np.inf)
        if not deterministic and values is None:
            # The largest of logits with Gumbel noise is distributed as their softmax.
            scores = scores + self._random.gumbel(size=scores.shape)
        if action["kind"] == "discrete":
            return scores.argmax(1)
        choices, first = np.empty((len(scores), len(action["choices"])), np.int64), 0
        for i, n in enumerate(action["choices"]):
            choices[:, i], first = scores[:, first : first + n].argmax(1), first + n
        if action["size"] == 0:
            return choices
        return np.concatenate([choices, self._move(outputs, deterministic)], axis=1, dtype=np.float32)

    def _move(self, outputs: Mapping[str, np.ndarray], deterministic: bool) -> np.ndarray:
        numbers, stages = outputs["mean"].astype(np.float64), self._moves
        if not deterministic:
            spread = outputs["logStd"]
            for stage in stages:
                spread = np.clip(spread, *stage["logStd"]) if stage["kind"] == "squash" else spread
            numbers = numbers + np.exp(spread) * self._random.standard_normal(numbers.shape)
        for stage in stages:
            if stage["kind"] == "squash":
                numbers = np.tanh(numbers)
            elif stage["kind"] == "clip":
                numbers = np.minimum(np.maximum(numbers, stage["low"]), stage["high"])
            elif stage["kind"] == "rescale":
                (start, end), bottom, top = stage["from"], stage["low"], stage["high"]
                numbers = bottom + (top - bottom) * (numbers - start) / (end - start)
            else:
                raise BadPolicy(f"This policy's actions are changed by {stage['kind']}, which is not known here; install a newer grapevine-rl.")
        return numbers.astype(np.float32)


def _unpickled(kind: type[Policy]) -> Policy:
    """An empty policy. Its state, which is unpickled next, may hold classes of the bridge."""
    with contextlib.suppress(FileNotFoundError):
        find_bridge()
    return kind.__new__(kind)


def _with_arrays(stage: Mapping[str, Any]) -> Mapping[str, Any]:
    """A stage of the actions with its bounds as rows, in which a missing bound is infinite."""
    edges = {side: edge for side, edge in (("low", -np.inf), ("high", np.inf)) if side in stage}
    return {**stage, **{side: np.array([[edge if bound is None else bound for bound in stage[side]]], np.float64) for side, edge in edges.items()}}


class _Normalise:
    # Set once the policy has been loaded and tried.
    _watch: ConstantWatch | None = None

    def __init__(self, stage: Mapping[str, Any]) -> None:
        runs = stage.get("runs")
        self._places = slice(None) if runs is None else np.concatenate([np.arange(run["from"], run["from"] + run["size"]) for run in runs])
        self._mean = np.asarray(stage["mean"], np.float64)[None]
        self._scale = scales_of(stage)[None]
        self._least, self._most = np.array(-stage["clip"], np.float64), np.array(stage["clip"], np.float64)

    def __call__(self, x: np.ndarray) -> np.ndarray:
        own = x[:, self._places]
        if self._watch is not None:
            self._watch.see(own)
        out = x.copy()
        out[:, self._places] = np.minimum(np.maximum((own - self._mean) * self._scale, self._least), self._most)
        return out


class _Scale:
    """Pictures to numbers from 0 to 1."""

    def __init__(self, stage: Mapping[str, Any]) -> None:
        self._pictures = stage["pictures"]

    def __call__(self, x: np.ndarray) -> np.ndarray:
        out = x.copy()
        for picture in self._pictures:
            places = slice(picture["from"], picture["from"] + picture["size"])
            out[:, places] -= picture["low"]
            out[:, places] /= picture["high"] - picture["low"]
        return out


class _Transpose:
    """A grid with its channels first gets them last."""

    def __init__(self, stage: Mapping[str, Any]) -> None:
        self._places = slice(stage["from"], stage["from"] + stage["size"])
        self._order = np.arange(stage["size"]).reshape(stage["channels"], -1, stage.get("depth", 1)).swapaxes(0, 1).reshape(-1)

    def __call__(self, x: np.ndarray) -> np.ndarray:
        out = x.copy()
        out[:, self._places] = x[:, self._places][:, self._order]
        return out


def _append(stage: Mapping[str, Any]) -> Any:
    return lambda x: np.concatenate([x, x[:, stage["from"] : stage["from"] + stage["size"]]], axis=1)


class _Stack:
    """The last frames of an episode, oldest first along the last axis; an episode begins with its first observation repeated."""

    def __init__(self, stage: Mapping[str, Any]) -> None:
        self._runs = stage.get("runs") or [{**stage, "cells": -1}]

    def __call__(self, x: np.ndarray, before: np.ndarray | None, fresh: np.ndarray) -> np.ndarray:
        """`before`: what it returned last; rows that are `fresh` begin anew."""
        stacked, start, old = [], 0, 0
        for run in self._runs:
            frames, depth = run["frames"], run["depth"]
            cells = x.shape[1] // depth if run["cells"] < 0 else run["cells"]
            frame = x[:, start : start + cells * depth].reshape(len(x), cells, 1, depth)
            run_stack = np.repeat(frame, frames, axis=2)
            if before is not None:
                known = before[:, old : old + cells * depth * frames].reshape(run_stack.shape)
                shifted = np.concatenate([known[:, :, 1:], frame], axis=2)
                run_stack = np.where(fresh[:, None, None, None], run_stack, shifted)
            stacked.append(run_stack.reshape(len(x), -1))
            start, old = start + cells * depth, old + cells * depth * frames
        return np.concatenate(stacked, axis=1)


_STAGES: Mapping[str, Any] = {"append": _append, "image": ScaleImage, "lastAction": LastAction, "normalise": _Normalise, "normaliseRows": NormaliseRows, "scale": _Scale, "stack": _Stack, "transpose": _Transpose}


def _bad(problem: str) -> BadPolicy:
    return BadPolicy(f"This is no policy that can be loaded: {problem}.")
