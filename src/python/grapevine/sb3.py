"""
A model of Stable-Baselines3 (or of its contrib package) as a peer of a swarm:

    model.learn(1_000_000, callback=grapevine.sb3.Swarm(lan=True))              # founds a run and prints how to join it
    model.learn(1_000_000, callback=grapevine.sb3.Swarm(join="grapevine:AQ..."))
    model.learn(1_000_000, callback=grapevine.sb3.Swarm(hosts=["a", "b"]))      # runs this script there too

Shared are the policy's parameters and floating buffers, target networks included, SAC's entropy coefficient, and the statistics of VecNormalize.
A callback stays in its run from one `learn` to the next. The model and its environments can be saved at any time, and load where there is no
Grapevine. PPO's rollouts get shorter as peers come, so that all together collect as much
between two updates as one does alone.
"""

from __future__ import annotations

import copy
import math
import operator
import threading
import zlib
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import numpy as np
from stable_baselines3.common.base_class import BaseAlgorithm
from stable_baselines3.common.callbacks import BaseCallback
from stable_baselines3.common.running_mean_std import RunningMeanStd
from stable_baselines3.common.utils import set_random_seed
from stable_baselines3.common.vec_env import VecEnv, VecNormalize, unwrap_vec_normalize

from . import _swarm
from ._loop import idle as _idle
from ._loop import launched as _launched
from ._loop.essential import digests
from ._parameters import Parameters, log
from ._spaces import bridge

# The callback whose `learn` runs in each thread. One that was interrupted, as a notebook's cell is, is told by nobody: the next one ends it.
_training: dict[int, Swarm] = {}

# Keys of an info that are not the environment's.
_ADDED_BY_VEC_ENV = ("TimeLimit.truncated", "terminal_observation")


class Swarm(BaseCallback):
    """`swarm`: the peer while the model learns, with `peers`, `invitation`, `dashboard`; None before and after."""

    swarm: _swarm.Swarm | None = None

    def __init__(
        self,
        *,
        join: str | None = None,
        lan: bool = False,
        task: str | None = None,
        essential: Mapping[str, object] | None = None,
        verbose: int = 1,
        **options: Any,
    ) -> None:
        """
        join, lan, hosts and further options: as `grapevine.Swarm` takes them
        task: the environment's id and the algorithm, unless given
        essential: what all peers must have alike beside the network; the discount and what is normalised, unless given
        verbose: 0 prints nothing
        """
        super().__init__(verbose)
        self._options = {"join": join, "lan": lan, **options}
        self._task, self._essential = task, essential
        self._restore: list[Callable[[], None]] = []
        #: The peer of the last `learn`, what its run agrees on, and the model that it shared.
        self._peer: _swarm.Swarm | None = None
        self._agreed: object = None
        self._learned: BaseAlgorithm | None = None
        self._is_reused = False

    def _on_training_start(self) -> None:
        former = _training.get(threading.get_ident())
        if former is not None:
            former._leave()
        _training[threading.get_ident()] = self
        self.swarm = self._take_part(unwrap_vec_normalize(self.training_env))
        self._follow_rate(self.swarm)
        self._rollouts = _Rollouts(self.model) if _Rollouts.can_shrink(self.model) else None
        if self._rollouts is not None:
            self._restore.append(self._rollouts.restore)
        self._updates, self._steps = self.model._n_updates, self.num_timesteps
        self._returns: list[float] = []
        self._infos: list[dict[str, float]] = []
        # The sums over each environment's episode. Those of an episode that an earlier `learn` began are not known.
        self._sums: list[dict[str, float] | None] = [{} if self.model.num_timesteps > 0 else None for _ in range(self.training_env.num_envs)]
        if (_launched.rank() > 0 or self.swarm._has_joined) and not self._is_reused:
            self._reseed(0 if _launched.rank() > 0 else zlib.crc32(self.swarm.address.encode()))
        if _launched.rank() == 0 and self.verbose > 0 and not self._is_reused:
            print(_introduced(self.swarm))

    def _reseed(self, salt: int) -> None:
        """Copies of a script with one seed would play the same episodes. Environments take a seed at their next reset."""
        seed = _launched.own_seed(salt + int(np.random.randint(2**31)))
        # The model's own `set_random_seed` does the same, but on CUDA it also makes cuDNN deterministic and turns its benchmark off.
        set_random_seed(seed)
        self.model.action_space.seed(seed)
        self.training_env.seed(seed)
        self.model._last_obs = self.training_env.reset()  # type: ignore[assignment]
        self.model._last_episode_starts = np.ones(self.training_env.num_envs, dtype=bool)
        if self.model._vec_normalize_env is not None:
            self.model._last_original_obs = self.model._vec_normalize_env.get_original_obs()

    def _take_part(self, vec: VecNormalize | None) -> _swarm.Swarm:
        """The peer of the last `learn` where the same model goes on, or a copy of it that was saved and loaded; otherwise a new one."""
        normalisers = [] if vec is None else list(self._share(vec))
        parameters = _shared(self.model)
        task = self._task or _task(self.model, self.training_env)
        essential = _essential(self.model, vec) if self._essential is None else self._essential
        agreed = (task, digests(essential)[0], parameters.described(), [each.mean.shape for each in normalisers])
        peer = self._peer
        self._is_reused = peer is not None and agreed == self._agreed and (self.model is self._learned or _is_copy(parameters, peer))
        self._agreed, self._learned = agreed, self.model
        if peer is not None and self._is_reused:
            _idle.wake(peer)
            for moments, before in zip(normalisers, peer._normalisers, strict=True):
                moments.go_on_from(before)
            peer._normalisers[:] = normalisers
            peer._reopen(parameters)
            return peer
        if peer is not None:
            self._peer = None
            peer.close()
            log.warning("Grapevine: this callback now has another model, environment or essential settings, and starts again as a new one would.")
        self._peer = _swarm.Swarm(parameters, task=task, essential=essential, normalisers=normalisers, **self._options)
        return self._peer

    def _on_step(self) -> bool:
        infos = bridge("infos")
        for row, info in enumerate(self.locals.get("infos", ())):
            self._sums[row] = infos.added(self._sums[row], info)
            if "episode" in info:
                self._returns.append(float(info["episode"]["r"]))
                self._infos.append(infos.with_sums({key: value for key, value in info.items() if key not in _ADDED_BY_VEC_ENV}, self._sums[row]))
                self._sums[row] = None
        return True

    def _on_rollout_start(self) -> None:
        # Between the last update and what is collected next, which the mixed policy then does.
        self._updated()
        assert self.swarm is not None
        self.logger.record("grapevine/peers", self.swarm.peers)
        self.logger.record("grapevine/mixes", self.swarm.mixes)
        if self._rollouts is not None:
            self.logger.record("grapevine/n_steps", self._rollouts.begin())

    def _on_rollout_end(self) -> None:
        if self._rollouts is not None and self.swarm is not None:
            self._rollouts.plan(self.swarm.shrink * self.swarm._finer)

    def _on_training_end(self) -> None:
        self._updated()
        # A callback that came back once will come again, and a daemon takes seconds to start and find its peers.
        self._leave(rests=self._is_reused)

    def _updated(self) -> None:
        # Algorithms with a replay memory collect for a while before they learn.
        if self.swarm is None or self.model._n_updates == self._updates:
            return
        self.swarm.updated(self.num_timesteps - self._steps, self._returns, self._infos)
        self._updates, self._steps, self._returns, self._infos = self.model._n_updates, self.num_timesteps, [], []

    def _leave(self, rests: bool = False) -> None:
        _training.pop(threading.get_ident(), None)
        while self._restore:
            self._restore.pop()()
        swarm, self.swarm = self.swarm, None
        if swarm is not None and rests:
            swarm._rest()
        elif swarm is not None:
            swarm.close()

    def _follow_rate(self, swarm: _swarm.Swarm) -> None:
        model, schedule = self.model, self.model.lr_schedule
        model.lr_schedule = _Schedule(schedule, swarm)
        self._restore.append(lambda: setattr(model, "lr_schedule", schedule))

    def _share(self, vec: VecNormalize) -> Iterator[_Moments]:
        """Puts shared statistics in the place of those of `vec`, until the end."""
        if vec.norm_obs:
            known = vec.obs_rms
            if isinstance(known, dict):
                vec.obs_rms = {key: _Moments(moments) for key, moments in known.items()}
                yield from vec.obs_rms.values()
            else:
                vec.obs_rms = _Moments(known)
                yield vec.obs_rms
            self._restore.append(lambda: setattr(vec, "obs_rms", copy.deepcopy(vec.obs_rms)))
        if vec.norm_reward:
            vec.ret_rms = _Moments(vec.ret_rms)
            yield vec.ret_rms
            self._restore.append(lambda: setattr(vec, "ret_rms", copy.deepcopy(vec.ret_rms)))


class _Rollouts:
    """Shortens the rollouts of PPO. Minibatches keep their size, so a step costs as much time as before."""

    def __init__(self, model: Any) -> None:
        self._model, self._whole = model, int(model.n_steps)

    @staticmethod
    def can_shrink(model: Any) -> bool:
        """A2C makes one update of a few steps anyway, and the buffer of a recurrent policy has a fixed length."""
        return hasattr(model, "n_epochs") and not hasattr(model.rollout_buffer, "hidden_state_shape")

    def plan(self, shrink: float) -> None:
        """The next rollout is up to `shrink` times shorter, and a minibatch at least."""
        least = math.ceil(self._model.batch_size / self._model.n_envs)
        self._model.n_steps = min(self._whole, max(least, int(self._whole / shrink)))

    def begin(self) -> int:
        """Fits the buffer to the rollout that begins, and returns its length. `learn` has read it, so the model has its own again."""
        length, buffer = int(self._model.n_steps), self._model.rollout_buffer
        self._model.n_steps = self._whole
        if buffer.buffer_size != length:
            buffer.buffer_size = length
            buffer.reset()
        return length

    def restore(self) -> None:
        self._model.n_steps = self._whole
        self.begin()


class _Schedule:
    """A schedule of learning rates, times the swarm's factor. It is saved as the schedule alone."""

    def __init__(self, schedule: Callable[[float], float], swarm: _swarm.Swarm) -> None:
        self._schedule, self._swarm = schedule, swarm

    def __call__(self, progress_remaining: float) -> float:
        return self._schedule(progress_remaining) * self._swarm.rate

    def __reduce__(self) -> tuple[Any, ...]:
        return operator.getitem, ([self._schedule], 0)


class _Moments(_swarm.SharedMoments, RunningMeanStd):
    """Shared statistics of the class on which VecNormalize insists. Copied and saved, they are a RunningMeanStd."""

    def __init__(self, known: RunningMeanStd) -> None:
        super().__init__(known.mean.shape, count=known.count, mean=known.mean, var=known.var)

    def go_on_from(self, before: _swarm.SharedMoments) -> None:
        """These were copied from `before`, and may have seen more since. The samples of other peers must not become this one's own."""
        own, others = self._own, before._others
        count = own[0] - others[0]
        if others[0] == 0 or self.count < before.count or count < 1:
            return
        mean = (own[0] * own[1] - others[0] * others[1]) / count
        m2 = own[2] - others[2] - (others[1] - mean) ** 2 * (count * others[0] / own[0])
        self._own, self._others = (count, mean, np.maximum(m2, 0)), others
        self._merge()

    def __reduce__(self) -> tuple[Any, ...]:
        plain = RunningMeanStd(shape=self.mean.shape)
        plain.mean, plain.var, plain.count = self.mean, self.var, self.count
        return copy.copy, (plain,)


def _shared(model: BaseAlgorithm) -> Parameters:
    """The tensors that learning changes. Target networks are modules of the policy."""
    temperature = getattr(model, "log_ent_coef", None)
    return Parameters(model.policy, beside={} if temperature is None else {"log_ent_coef": temperature}, all_buffers=True)


def _is_copy(parameters: Parameters, peer: _swarm.Swarm) -> bool:
    flat = np.zeros(parameters.size, np.float32)
    parameters.copy_to(flat)
    return peer._parameters.equal(flat)


def _task(model: BaseAlgorithm, env: VecEnv) -> str:
    spec = env.get_attr("spec")[0]
    # One that was never registered has no id.
    return f"{'own task' if spec is None else spec.id}/{type(model).__name__}"


def _essential(model: BaseAlgorithm, vec: VecNormalize | None) -> dict[str, object]:
    """Values learned with another discount, or from observations on another scale, have another meaning."""
    normalised = None if vec is None else [vec.norm_obs, vec.norm_reward, vec.clip_obs, vec.epsilon]
    return {"gamma": getattr(model, "gamma", None), "normalised": normalised}


def _introduced(swarm: _swarm.Swarm) -> str:
    lines = [f'Grapevine: others join with callback=grapevine.sb3.Swarm(join="{swarm.invitation or swarm.address}")']
    # A swarm key closes the run of a launcher.
    if swarm._script is not None:
        lines = []
    if swarm.dashboard is not None:
        lines.append(f"Grapevine: the run's page is {swarm.dashboard}")
    return "\n".join(lines)
