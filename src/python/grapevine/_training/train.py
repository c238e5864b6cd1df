"""`grapevine.train`: one daemon for one call. cli/attached.ts and session/train define the messages."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import math
import numbers
import os
import shutil
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np

from ..policy import Policy, policy_of
from . import saved
from .check import CopyCheck, may_play
from .command import Answer, Command, Message, answer
from .curriculum import Curriculum
from .demonstrations import demonstrations_flag
from .display import Display
from .environment import VECTOR_CALL, Environment, EnvLike, environment_of
from .errors import Raised, TrainingError, with_class_names
from .eval_env import eval_environment_of, with_code_of_evaluations
from .rules import in_python, is_in_python, rule_flag
from .signals import before_termination
from .statistics import Statistics, info_metrics, summary_of
from .zoo_entry import id_for_entry

# Exit codes: done, and a limit came before the goal of `until`.
DONE, UNSOLVED = 0, 4

# Seconds that a daemon has to leave before it has a run or hosts: nothing is lost, and an environment's constructor may hang.
EARLY_LEAVING_SECONDS = 3.0

# Seconds that the callback waits at most for lines to be read: an environment may print them faster.
CATCHING_UP_SECONDS = 0.5


def train(
    env: EnvLike,
    steps: float | None = None,
    *,
    total_steps: float | None = None,
    minutes: float | None = None,
    algo: str | None = None,
    seed: int | None = None,
    config: str | os.PathLike[str] | Mapping[str, Any] | None = None,
    env_kwargs: Mapping[str, Any] | None = None,
    vector: bool = False,
    baseline: Any = None,
    eval_env: EnvLike | None = None,
    eval_env_kwargs: Mapping[str, Any] | None = None,
    eval_vector: bool | None = None,
    data_dir: str | os.PathLike[str] | None = None,
    callback: Callable[[Statistics], object] | None = None,
    demonstrations: Any = None,
    until: str | None = None,
    keep: str | None = None,
    hosts: str | os.PathLike[str] | Sequence[str] | None = None,
    requirements: str | os.PathLike[str] | None = None,
    env_vars: str | Sequence[str] | None = None,
    join: str | Sequence[str] | None = None,
    lan: bool = False,
    rendezvous: str | None = None,
    swarm_key: str | os.PathLike[str] | None = None,
    search: bool | str | Sequence[str] | Mapping[str, Any] = False,
    processes: int | None = None,
    restart_envs: bool = False,
    verbose: bool = True,
    **settings: Any,
) -> Policy:
    """Trains a policy with a built-in learner, and returns it as it is at the end. Ctrl-C or a kernel interrupt ends training early.

    >>> policy = grapevine.train(MyEnv, steps=200_000, learning_rate=3e-4)
    >>> policy.evaluate(episodes=100).mean

    env: a Gymnasium or PettingZoo environment: its class, a function that returns one, an id as their `make` takes it, a file, or an instance,
        which is copied. It runs in worker processes of this Python
    steps: environment steps of this peer, and of each host's; where a run is continued, so many more. A new run's schedules end there
    total_steps: in place of `steps`, the steps of all trusted peers together, so that more machines finish sooner
    minutes: the time to train; where a run is continued, so much more. A new run's schedules end then, or at `steps` if those come first
    algo: "ppo", "a2c", "sac", "dqn", "impala" or "a3c"; by default chosen for the environment, and printed
    seed: of a new run; with `deterministic=True` a single peer repeats it exactly
    config: a settings file as for `grapevine start --config`, one of rl-zoo3, or a dictionary of the same; keywords override it
    env_kwargs: keyword arguments of the environment
    vector: `env` is a function of n that returns n environments as a Gymnasium VectorEnv, a Stable-Baselines3 VecEnv or an EnvPool. An instance of
        these is recognised without it, and sets `n_envs`
    baseline: your own controller, as `record` takes it, or its file. The summary says first whether the policy beats it, on the same episodes
    eval_env: where evaluations, baselines, the best policy and the summary are measured, in any form that `env` takes. Nothing is learned from it
    eval_env_kwargs: its keyword arguments; without `eval_env`, they override `env_kwargs` in evaluations
    eval_vector: `vector` for `eval_env`; by default the same, if `eval_env` is a function that takes n
    data_dir: where checkpoints are kept; a run that is there is continued. By default a new folder in ~/.grapevine
    callback: called with `Statistics` up to four times a second, and at the end. Training ends when it returns False, and
        `now.set_attr(name, value)` or `now.env_method(name, ...)` changes the environment
    demonstrations: episodes from which the policy is cloned first: those of `grapevine.record`, an .npz file or its arrays, a list of trajectories
        (such as the imitation library's), a Stable-Baselines3 replay buffer, or a local Minari dataset or its id
    until: an earlier end: "solved" (see `threshold=`), "success=0.9", or "plateau" when evaluations have stopped improving
    keep: the policy to return: the "last", or the "best", which is the default. Giving "best" also leaves evaluations more time. `policy.summary` says whether the run worked
    hosts: machines that also train, reached by ssh: ["a", "b:4", "c python=~/rl/bin/python"], or a file of such entries
    requirements: a requirements file, which each host installs, with Node, into a virtual environment below ~/.grapevine
    env_vars: the names of environment variables whose values here the hosts get
    join: the invite token or address of a run to take part in, which then decides algorithm, seed and hyperparameters
    lan: accept peers from other machines
    rendezvous: "HOST:PORT" or "auto", where processes that run the same script meet; across machines it needs `swarm_key`
    swarm_key: the file of `grapevine keygen` that closes the swarm
    search: tune hyperparameters while training: True, or ranges such as {"learning_rate": (1e-5, 1e-2)}. The best policy of all members is
        returned, and a file in the data folder has its settings
    processes: worker processes that share the environments, also in `evaluate`; by default as many as pay
    restart_envs: an exception of the environment costs only its episode, as on the command line, instead of ending training. An
        environment that has worked and then keeps failing is waited for, up to 15 minutes
    verbose: show the progress bar and the dashboard's link
    settings: hyperparameters by Grapevine's, Stable-Baselines3's or CleanRL's names (`learning_rate`, `n_steps`, `layers=[64, 64]`), and other flags
        of `grapevine start` (`cores=4`, `init_from="run"`, `metrics="tensorboard"`). `critic_only=["state"]` names keys that the policy does not need

    Raises TypeError or ValueError for a wrong call, and TrainingError where the environment, a host or the run fails.
    """
    if callback is not None and not callable(callback):
        raise TypeError(f"callback must be a function that takes grapevine.Statistics, not {callback!r}.")
    if keep not in (None, "last", "best"):
        raise ValueError(f'keep must be "last" or "best", not {keep!r}.')
    if steps is not None and total_steps is not None:
        raise TypeError("train() takes either steps= (of each peer) or total_steps= (of all peers together); leave one out.")
    if config is not None and not isinstance(config, (str, os.PathLike, Mapping)):
        raise TypeError(f"config must be the path of a settings file, or a dictionary, not {config!r}.")
    if minutes is not None and (isinstance(minutes, bool) or not isinstance(minutes, numbers.Real) or not 0 < float(minutes) < math.inf):
        raise ValueError(f"minutes must be a number above 0, such as 30, not {minutes!r}.")
    needs_end = all(end is None for end in (steps, total_steps, minutes, until, callback, join, settings.get("n_timesteps")))
    if needs_end and config is None:
        raise TypeError('train() needs an end: steps=100_000, until="solved", or a callback that returns False.')
    named = {"algo": algo, "seed": seed, "until": until, "hosts": hosts or None, "requirements": requirements, "lan": lan or None, "rendezvous": rendezvous}
    named["env_vars"] = env_vars or None
    given = {name: value for name, value in {**named, "swarm_key": swarm_key, "search": None if search is False else search}.items() if value is not None}
    request: Message = {
        "steps": None if steps is None else _whole("steps", steps),
        "totalSteps": None if total_steps is None else _whole("total_steps", total_steps),
        "minutes": None if minutes is None else float(minutes),
        "join": [join] if isinstance(join, str) else _plain("join", join),
        "keep": keep,
        "needsEnd": needs_end,
        "restarts": bool(restart_envs),
        "hasFolder": data_dir is not None,
        "keywords": {name: _plain(name, value) for name, value in {**given, **settings}.items()},
    }
    display = Display(bool(verbose), request["steps"] or request["totalSteps"])
    # The daemon loads while the environment is pickled.
    with contextlib.closing(display), Command(["start", "--attached"], display.printed) as command, before_termination(command.terminate):
        if demonstrations is not None:
            request["keywords"]["demonstrations"] = demonstrations_flag(demonstrations, command.folder)
        environment = environment_of(env, env_kwargs, vector)
        if baseline is not None and is_in_python(baseline):
            environment = in_python(environment)
        environment = dataclasses.replace(environment, restarts=restart_envs, processes=_plain("processes", processes))
        if environment.vector_size is not None and join is None:
            request["keywords"] = _with_size(request["keywords"], environment.vector_size, processes)
        folder = _new_folder(environment) if data_dir is None else Path(data_dir).expanduser().absolute()
        environment = environment.stored_in(folder)
        evaluated = eval_environment_of(environment, eval_env, eval_env_kwargs, eval_vector)
        if baseline is not None:
            request["keywords"]["baseline"] = rule_flag(baseline, command.folder, evaluated or environment)
        call = _Call(command, environment, display, callback, request["keywords"])
        try:
            env_flag = environment.env_flag(folder)
            sets = environment.sets()
            if evaluated is not None:
                request["keywords"] = {**request["keywords"], "eval_env": evaluated.env_flag(folder)}
                call.chosen_in = with_code_of_evaluations(environment, evaluated)
                sets += evaluated.sets("evalEnv")
            request["config"] = None if config is None else _config_file(config, command.folder)
            request["registeredId"] = id_for_entry(environment, request["config"])
            if may_play(request, is_new=join is None and not (folder / "checkpoints").exists()):
                call.check.begin()
            command.say({**request, "env": env_flag, "set": sets, "threshold": environment.threshold, "dataDir": str(folder)})
            return call.result(keep)
        finally:
            call.end()
            if data_dir is None and not (folder / "checkpoints").exists():
                shutil.rmtree(folder, ignore_errors=True)


class _Call:
    """Follows one daemon."""

    #: Once the daemon is ready.
    _curriculum: Curriculum

    def __init__(
        self,
        command: Command,
        environment: Environment,
        display: Display,
        callback: Callable[[Statistics], object] | None,
        keywords: Mapping[str, Any],
    ) -> None:
        self._command, self._environment, self._display, self._callback, self._keywords = command, environment, display, callback, keywords
        self.check = CopyCheck(environment, command.folder)
        #: Named to a command that compares policies, because a data folder names no code.
        self.chosen_in = environment
        self._ready: Message | None = None
        self._began = 0.0
        self._latest: Message | None = None
        self._told_steps = 0
        self._raised: list[Raised] = []
        self._evaluated: dict[str, Any] = {}
        self._summary: Message | None = None
        self._returned: Message | None = None
        #: The last figures that had episodes.
        self._with_episodes: Message | None = None

    def result(self, keep: str | None) -> Policy:
        try:
            self._follow()
        except KeyboardInterrupt:
            self._stop()
            self._follow_to_end()
            if self._ready is None:
                raise
        self._display.close()
        if self._raised and self._ready is not None and not self._environment.restarts:
            kept = f"What was learned is in {self._ready['dataDir']}; with restart_envs=True an exception costs only its episode."
            if self._curriculum.values:
                kept += f" If a value of set_attr caused it, delete {self._curriculum.path} before you continue."
            raise self._raised[0].error(f"The environment {self._raised[0].reason}. {kept}")
        if failure := self._command.failure((DONE, UNSOLVED)):
            raise self._explained(failure)
        if self._ready is None:
            raise TrainingError("Grapevine's daemon was stopped before it began to train.")
        if self._command.exit_code == UNSOLVED:
            goal = f'until="{self._keywords["until"]}"' if "until" in self._keywords else "its goal"
            self._display.warn(f"Training ended at its limit, before {goal} was reached.")
        folder = Path(self._ready["dataDir"])
        if self._returned is not None:
            data, summary = Path(self._returned["path"]).read_bytes(), self._returned["summary"]
        else:
            # The daemon was ended before it chose a policy. Its summary has `last` if an earlier policy has beaten the last one.
            keep = keep or ("best" if self._summary and "last" in self._summary else "last")
            said, data = self._exported(folder, keep, self._ready["run"])
            summary = said.get("summary")
        policy = policy_of(data)
        policy.data_dir, policy._env = str(folder), self._environment
        if summary is not None:
            policy.summary = summary_of(summary)
            self._display.line(with_class_names(policy.summary.text))
        if spaces := self._command.spaces():
            policy.play_in(spaces)
        return policy

    def _exported(self, folder: Path, keep: str, run: str) -> Answer:
        """If `eval_env` can no longer be created, the command is run without it, and says which policy it took."""
        if keep == "best" and self.chosen_in is not self._environment:
            with contextlib.suppress(TrainingError, ValueError):
                return saved.exported(folder, self.chosen_in, keep, run, self._summary)
        return saved.exported(folder, self._environment, keep, run, self._summary)

    def end(self) -> None:
        """However the call ends, the daemon does, and the peers on its hosts: they would outlive one that failed."""
        self._stop()
        self._follow_to_end()
        if "hosts" in self._keywords and self._ready is not None and self._command.exit_code not in (DONE, UNSOLVED):
            words = ["stop", "--all", f"--data-dir={self._ready['dataDir']}"]
            try:
                answer(lambda _: words)
            except TrainingError as error:
                self._display.warn(str(error))

    def _stop(self) -> None:
        self._callback = None
        if self._ready is None and "hosts" not in self._keywords:
            self._command.hang_up(EARLY_LEAVING_SECONDS)
            self._command.interrupt()
        self._command.hang_up()

    def _follow_to_end(self) -> None:
        """Of a daemon that is leaving. Ctrl-C ends it at once."""
        try:
            self._follow()
        finally:
            self._command.kill()

    def _follow(self) -> None:
        told_at = time.monotonic()
        for message in self._command.messages():
            self._take(message)
            # A slow callback gets the newest figures, not a queue of old ones.
            if not self._command.is_behind or time.monotonic() - told_at > CATCHING_UP_SECONDS:
                self._tell()
                told_at = time.monotonic()
        self._tell(is_last=True)

    def _take(self, message: Message) -> None:
        event = message["event"]
        if event == "ready":
            self._ready, self._began, self._told_steps = message, time.monotonic(), message["steps"]
            name = self._environment.name.removesuffix("-env") if not isinstance(self._environment.source, str) else message["environment"]
            self._display.begin({**message, "name": name})
            self._curriculum = Curriculum(Path(message["dataDir"], message["attributesName"]), self._command.folder)
            if self._curriculum.values:
                self._display.line(f"  set_attr     {', '.join(self._curriculum.values)} as set earlier, in {self._curriculum.path.name}")
        elif event == "rehearsed":
            self._command.say(self.check.plays(self._display))
        elif event == "moved" and self._ready is not None:
            self._ready = {**self._ready, "dataDir": message["dataDir"]}
        elif event == "steps":
            self._display.steps = message["steps"]
        elif event == "progress":
            self._latest = message
        elif event == "evaluation" and message["deterministic"] is not None:
            self._evaluated = {"eval_mean": float(message["deterministic"]), "eval_steps": message["steps"]}
        elif event == "summary":
            self._summary = message
        elif event == "returned":
            self._returned = message
        elif event == "line":
            self._display.line(message["text"])
        elif event == "host":
            is_bad = message["state"] in ("failed", "disconnected")
            (self._display.warn if is_bad else self._display.line)(f"host {message['host']}: {with_class_names(message['message'])}")
        elif event == "warning" and message["code"] == "host_exception":
            self._display.warn(f"{with_class_names(message['message'])}\n{message.get('traceback', '')}".rstrip())
        # These exceptions did not happen in an instance that trains.
        elif event == "warning" and message["code"] in ("no_hindsight", "evaluation_failed", "policy_choice"):
            self._display.warn(with_class_names(message["message"]))
        # After an error, `end` stops the hosts.
        elif event == "warning" and not (message["code"] == "hosts_running" and self._command.error_code):
            self._warn(message["message"])

    def _warn(self, sentence: str) -> None:
        raised, text = self._command.raised(sentence), with_class_names(sentence)
        if raised is not None and raised not in self._raised:
            self._raised.append(raised)
            text = f"{text}\n{raised.traceback}"
        if raised is None or self._environment.restarts:
            self._display.warn(text)
        else:
            self._stop()

    def _tell(self, is_last: bool = False) -> None:
        latest, ready = self._latest, self._ready
        if latest is None or ready is None or latest["steps"] == self._told_steps:
            return
        # After a change to the environment, the callback waits for the first episode of the changed one.
        if self._with_episodes is not None and (latest["returnMean"] is None or latest["attributeCalls"] < self._curriculum.changed_at):
            if self._curriculum.changed_at > 0 and not is_last:
                return
            means: dict[str, Any] = {name: self._with_episodes[name] for name in ("returnMean", "successRate", "info", "infoSums") if name in self._with_episodes}
            latest = {**latest, **means}
        if latest["returnMean"] is not None:
            self._with_episodes = latest
        self._told_steps = latest["steps"]
        now = Statistics(
            steps=latest["steps"],
            swarm_steps=latest["swarm"]["steps"],
            updates=latest["updates"],
            episodes=latest["episodes"],
            seconds=time.monotonic() - self._began,
            return_mean=None if latest["returnMean"] is None else float(latest["returnMean"]),
            return_bound=latest.get("returnBound"),
            **info_metrics(latest),
            peers=latest["peers"],
            data_dir=ready["dataDir"],
            dashboard=ready["dashboard"],
            invitation=ready["invitation"],
            **self._evaluated,
        )
        self._display.progress(now, latest.get("totalLeft"))
        with self._curriculum.open():
            goes_on = None if self._callback is None else self._callback(now)
        if isinstance(goes_on, (bool, np.bool_)) and not goes_on:
            self._stop()

    def _explained(self, failure: Exception) -> Exception:
        """Only this process knows what Gymnasium said of an id."""
        is_unknown = self._command.error_code == "unknown_environment" and self._environment.unknown is not None
        return ValueError(self._environment.unknown) if is_unknown else failure


def _with_size(keywords: Mapping[str, Any], size: int, processes: int | None) -> Mapping[str, Any]:
    """The keywords for a vector environment that was given as an instance, and so can neither grow nor be divided."""
    counts = {name: keywords[name] for name in ("n_envs", "num_envs", "environments") if name in keywords}
    misfits = [f"{name}={count}" for name, count in counts.items() if count != size] + ([] if processes in (None, 1) else [f"{processes=}"])
    if misfits:
        raise ValueError(f"{misfits[0]} does not fit one vector of {size} environments; leave it out, or give a function: {VECTOR_CALL}.")
    return keywords if counts else {**keywords, "n_envs": size}


def _new_folder(environment: Environment) -> Path:
    """`grapevine runs` looks there."""
    runs = Path.home() / ".grapevine"
    runs.mkdir(mode=0o700, parents=True, exist_ok=True)
    return runs / f"{environment.name.removesuffix('-env')}-{time.strftime('%Y%m%d-%H%M%S')}-{os.urandom(2).hex()}"


def _config_file(config: str | os.PathLike[str] | Mapping[str, Any], folder: Path) -> str:
    if not isinstance(config, Mapping):
        return os.path.expanduser(config)
    path = folder / "config"
    path.write_text(json.dumps({name: _plain(name, value) for name, value in config.items()}))
    return str(path)


def _whole(name: str, steps: Any) -> int:
    if isinstance(steps, bool) or not isinstance(steps, numbers.Real) or not float(steps).is_integer() or float(steps) < 1:
        raise ValueError(f"{name} must be a whole number above 0, such as 100_000, not {steps!r}.")
    return int(float(steps))


def _plain(name: str, value: Any) -> Any:
    """As JSON has it."""

    def convert(one: Any) -> Any:
        if isinstance(one, (np.ndarray, np.generic)):
            return one.tolist()
        if isinstance(one, os.PathLike):
            return os.fspath(one)
        # Such as nn.ReLU in policy_kwargs.
        if isinstance(one, type) and (isinstance(value, Mapping) or name.endswith("_class")):
            return one.__name__
        raise TypeError

    if name in ("activation", "activation_fn") and callable(value):
        return getattr(value, "__name__", type(value).__name__)
    # Such as torch.device("cuda:1").
    if name == "device" and type(value).__name__ == "device":
        return str(value)
    try:
        return json.loads(json.dumps(value, default=convert, allow_nan=False))
    except (TypeError, ValueError):
        schedule = f"; for a linear schedule give {name}= and final_{name}=" if name in ("learning_rate", "clip_range") else ""
        kinds = 'a name such as "ppo"' if name == "algo" else "a finite number, a text, a path, True, False, None or a list of them"
        raise TypeError(f"{name} must be {kinds}, not {value!r}{schedule}.") from None
