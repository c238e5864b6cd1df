"""
Plays a few seeded steps in a fork, which leaves this process and its instances as they were. `grapevine.train` does so with the user's environment, the
describing worker with its copy, and python/grapevine/_training/check.py has them compared. An environment that is slow, writes files, or reaches for a
socket or another process is not played.
"""

from __future__ import annotations

import contextlib
import os
import pickle
import random
import signal
import sys
import tempfile
import time
import warnings
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, NamedTuple, cast

import numpy

from ..agents.random_play import random_actions
from ..caller import ANSWERED, ASKED, VARIABLE
from ..clipped import DECLARED_BOUNDS
from ..form import ATARI, Form, found_mask
from ..integers import INTEGER_FORMS
from ..lives import SWITCHES
from ..observations import OFFSETS
from ..order import PART_ORDER, PARTS_LEFT_OUT
from ..refusal import reason_of
from ..sequences import MAX_ROWS
from ..usage import queued_s
from ..vectors.description import begun
from ..vectors.drivers import Driver
from ..worlds import SharedWorld, SoloWorld, world_of
from .chance import seed_globals

# Random steps; then short episodes that all have the same actions, and their steps.
LENGTHS = (200, 32)
EPISODE_STEPS = 3
# Seconds after which each of the two parts ends early, and that a fork may take: training waits for it.
PART_S = 0.03
PATIENCE_S = 0.35
POLL_S = 0.003

# Audit events by which a fork could disturb a simulator, or leave one behind.
OUTWARD = ("socket.connect", "socket.bind", "socket.sendto", "subprocess.Popen", "os.system", "os.fork", "os.posix_spawn")


class Played(NamedTuple):
    """Each step or reset is what it gave, by name. `failure`: the exception that ended it, in words."""

    steps: list[dict[str, Any]]
    episodes: list[list[dict[str, Any]]]
    failure: str | None = None


def of_constructor(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Without the options of Atari's preprocessing, padding and order, which the bridge applies around the environment."""
    return {name: value for name, value in arguments.items() if name not in (ATARI, DECLARED_BOUNDS, INTEGER_FORMS, MAX_ROWS, OFFSETS, PART_ORDER, PARTS_LEFT_OUT, *SWITCHES)}


def answer_caller(create: Callable[[], Any]) -> None:
    """Plays a copy, if the caller has asked for it and has no answer yet."""
    if VARIABLE not in os.environ or os.path.exists(Path(os.environ[VARIABLE], ANSWERED)):
        return
    with contextlib.suppress(OSError):
        asked = Path(os.environ[VARIABLE], ASKED)
        lengths, closes = pickle.loads(asked.read_bytes())
        asked.with_name(ANSWERED).write_bytes(pickle.dumps(rehearse(create, 0, lengths, closes)))


def rehearse(create: Callable[[], Any], seed: int, lengths: tuple[int, int] | None, closes: bool, seconds: float = PATIENCE_S) -> Played | str:
    """What was played, or why nothing was. Time spent waiting for a core does not count."""
    if sys.platform == "win32":
        return "Windows cannot fork a process"
    # Python's search for a temporary folder writes a file, which a worker's guard would note.
    with tempfile.TemporaryFile(dir=os.environ.get(VARIABLE)) as file, warnings.catch_warnings():
        # Python warns that a fork of threads may hang. It is killed then.
        warnings.simplefilter("ignore")

        def finish(result: Played | str) -> None:
            pickle.dump(result, file)
            file.flush()
            os._exit(0)

        try:
            pid = os.fork()
        except OSError as error:
            return f"no process could be forked ({error.strerror})"
        if pid == 0:
            try:
                os.setpgid(0, 0)
                _isolate(file.fileno(), seed)
                sys.addaudithook(lambda event, arguments: finish(why) if (why := _forbidden(event, arguments)) else None)
                finish(_play(create, seed, lengths, closes))
            finally:
                os._exit(1)
        try:
            left_s = _wait(pid, seconds)
        finally:
            _end_group(pid)
        file.seek(0)
        try:
            return cast("Played | str", pickle.load(file))
        except (EOFError, pickle.UnpicklingError):
            return "it does not run in a fork" if left_s > 0 else "another instance takes too long"


def _forbidden(event: str, arguments: tuple[Any, ...]) -> str | None:
    """A fork may be killed at any time, which must not leave a lock or half a file."""
    opens = event == "open" and arguments[0] != os.devnull and arguments[2] & (os.O_WRONLY | os.O_RDWR)
    if opens or event in ("os.remove", "os.rename", "os.truncate") or (event == "os.mkdir" and not os.path.isdir(arguments[0])):
        return "it writes files"
    return "it uses a socket or another process" if event in OUTWARD else None


def _wait(pid: int, seconds: float) -> float:
    end, has_ended = time.monotonic() + seconds, False
    # Where SIGCHLD is ignored, a fork that has ended is unknown.
    with contextlib.suppress(ChildProcessError, ProcessLookupError):
        try:
            while not has_ended and (seconds := end + queued_s(str(pid)) - time.monotonic()) > 0:
                time.sleep(POLL_S)
                has_ended = os.waitpid(pid, os.WNOHANG)[0] != 0
        finally:
            if not has_ended:
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)
    return seconds


def _end_group(pid: int) -> None:
    """Ends the processes that native code has started in the fork, which no audit event shows."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(pid, signal.SIGKILL)


def _isolate(kept: int, seed: int) -> None:
    """Cuts a fork off from its parent's open files and connections. Generators that are created without a seed follow `seed`."""
    os.environ.pop(VARIABLE, None)
    nowhere = os.open(os.devnull, os.O_WRONLY)
    for descriptor in {*map(int, os.listdir("/dev/fd"))} - {kept, nowhere}:
        os.dup2(nowhere, descriptor)
    sys.stdout = sys.stderr = os.fdopen(nowhere, "w")
    sys.dont_write_bytecode = True
    if "torch" in sys.modules:
        # The threads of its pool are missing here.
        sys.modules["torch"].set_num_threads(1)
    entropy, seed_random = random.Random(seed).getrandbits, random.Random.seed
    vars(numpy.random.bit_generator)["randbits"] = entropy
    random.Random.seed = lambda self, a=None, version=2: seed_random(self, entropy(64) if a is None else a, version)  # type: ignore[method-assign]


def _play(create: Callable[[], Any], seed: int, lengths: tuple[int, int] | None, closes: bool) -> Played:
    played, env = Played([], []), None
    try:
        seed_globals(seed)
        env = create()
        player = _VectorPlayer(env, seed) if isinstance(env, Driver) else _Player(env, seed)
        parts: list[tuple[list[Any], Callable[[], Any]]] = [(played.steps, player.step), (played.episodes, player.episode)]
        for (results, play), length in zip(parts, lengths or LENGTHS):
            end = time.monotonic() - queued_s() + PART_S
            while len(results) < length and (lengths or len(results) <= EPISODE_STEPS or time.monotonic() - queued_s() < end):
                results.append(play())
    except Exception as error:  # noqa: BLE001
        played = played._replace(failure=getattr(error, "json", {}).get("reason") or reason_of(error))
    if closes and env is not None:
        with contextlib.suppress(Exception):
            env.close()
    return played


class _Player:
    """Takes the same random actions whatever the seed is."""

    def __init__(self, env: Any, seed: int) -> None:
        self._world = world = world_of(env, None)
        self._form = Form(world, found_mask(world, Form(world, None)))
        self._seed: int | None = seed
        self._random = random.Random(0)
        self._seen: Any = None
        seed_globals(seed)

    def step(self) -> dict[str, Any]:
        """Or a reset, where no episode runs."""
        world = self._world
        if self._seen is None:
            self._seen, self._seed = world.reset(self._seed, None), None
            return {"observation": _numbers(self._seen[0])}
        actions = random_actions(world, self._form, self._seen[0], self._seen[1], self._random)
        if isinstance(world, SharedWorld):
            observations, reward, terminated, truncated, infos = world.step(actions)
            self._seen = (observations, infos) if any(world.present) else None
        else:
            observations, reward, terminated, truncated, info = (world.env if isinstance(world, SoloWorld) else world).step(actions[0])
            self._seen = None if terminated or truncated else ([observations], [info])
        return {"observation": _numbers(observations), "reward": _numbers(reward), "terminated": _numbers(terminated), "truncated": _numbers(truncated)}

    def episode(self) -> list[dict[str, Any]]:
        self._seen = None
        self._random.seed(0)
        steps = [self.step()]
        while self._seen is not None and len(steps) <= EPISODE_STEPS:
            steps.append(self.step())
        return steps


class _VectorPlayer:
    """Plays all rows of a vector environment as if they were one environment."""

    def __init__(self, driver: Driver, seed: int) -> None:
        _, self._batch = begun(SoloWorld(driver), seed)
        self._random = numpy.random.default_rng(0)
        self._is_first = True

    def step(self) -> dict[str, Any]:
        batch = self._batch
        if self._is_first:
            self._is_first = False
            return {"observation": _numbers(batch.observations)}
        batch.step(batch.random_actions(self._random))
        given = {"observation": batch.observations, "reward": batch.rewards, "terminated": batch.terminated, "truncated": batch.truncated}
        return {name: _numbers(values) for name, values in given.items()}

    def episode(self) -> list[dict[str, Any]]:
        self._batch.reset(None)
        self._is_first = True
        return [self.step() for _ in range(1 + EPISODE_STEPS)]


def _numbers(value: Any) -> Any:
    """All of them, in a new flat array."""
    if isinstance(value, Mapping):
        value = [value[key] for key in sorted(value, key=str)]
    if isinstance(value, (list, tuple)) and value:
        return numpy.concatenate([_numbers(one) for one in value])
    array = numpy.asarray(value).flatten()
    return array if array.dtype.kind in "biuf" else numpy.zeros(0)
