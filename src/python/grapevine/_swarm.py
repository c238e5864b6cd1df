"""A training loop as a peer of a swarm. NumPy only; parameters may be PyTorch's tensors as well."""

from __future__ import annotations

import contextlib
import math
import os
import time
import warnings
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ._loop import hosts as _hosts
from ._loop import idle as _idle
from ._loop import launched as _launched
from ._loop.episodes import Episodes
from ._loop.essential import digests
from ._line import LEAVING_SECONDS, Line, engine
from ._moments import SharedMoments, take
from ._parameters import Parameters, listed, log
from ._loop.refused import Refused
from ._terminal import visible

__all__ = ["Refused", "SharedMoments", "Swarm", "join", "start"]

#: Seconds that an update boundary waits for the daemon, which answers within a millisecond unless the machine is busy. What comes later is added then.
ANSWER_SECONDS = 1.0

#: Seconds between two calls of `updated` below which the next one takes the answer, instead of waiting for it.
QUICK_SECONDS = 1.0

#: Steps and seconds from which what comes between two calls of `updated` is an iteration. With fewer steps a loop learns from a replay buffer,
#: or peers learn too little; in less time an exchange with the daemon would take longer than the iteration.
ITERATION_STEPS = 64
ITERATION_SECONDS = 0.01

#: A daemon that owes an answer for so long hangs, and another one takes its place.
HANGING_SECONDS = 60.0

#: Seconds that a checkpoint is waited for, at the end of a loop.
SAVING_SECONDS = 10.0

#: Seconds that each wait for the daemon is longer for each parameter: a busy machine copies, hashes and writes 4 MB a second at least.
PATIENCE_SECONDS_PER_PARAMETER = 1e-6

#: An update boundary is due when so many times what the last one took has passed, so that the loop keeps 99 % of its time; but not later than this.
BOUNDARY_REST = 100
MOST_REST_SECONDS = 30.0

#: Seconds between two update boundaries for each parameter, and their bounds. A boundary brings a round, which then takes the daemon about 1 % of a core.
EVERY_SECONDS_PER_PARAMETER = 2e-5
LEAST_EVERY_SECONDS = 0.05
MOST_EVERY_SECONDS = 5.0

#: Seconds from a daemon's end to the next one; twice as long after each that did not come to its run, up to a minute.
RESTART_SECONDS = 0.5
MOST_RESTART_SECONDS = 60.0

#: Seconds in which a daemon that hung up says why.
LAST_WORDS_SECONDS = 0.5

#: Hex digits of a run's id in messages: as many as the names of its checkpoints have.
SHOWN_RUN_DIGITS = 16

#: Why no daemon is started after `close`.
CLOSED = "closed"

#: What a run is called whose program names no task.
NO_TASK = "a task of its own"


class Swarm:
    """Takes part in a swarm, through a daemon that runs as long as this object or its process lives.

    >>> with Swarm(model, task="LunarLander-v3") as swarm:
    ...     while training:
    ...         optimizer.step()
    ...         swarm.updated(steps=2048, returns=finished)
    """

    #: Factor for the learning rate: with more peers each bears a higher one. 1 alone.
    rate: float
    #: How many times shorter a rollout can be, because others collect the rest: a power of two, 1 alone.
    shrink: int
    #: Whether the daemon is there. If it is not, training goes on alone, and another daemon is started.
    alive: bool
    #: Address of this peer, for `join`.
    address: str
    #: The invite token, for `join`: several addresses and the run's secret. Peers that join with it are trusted.
    invitation: str | None
    #: Where the page of the run is; None without one.
    dashboard: str | None
    #: Other peers that learn.
    peers: int
    #: Calls of `updated` so far.
    updates: int
    #: How often parameters of others were mixed in.
    mixes: int

    #: Whether this process has had none yet.
    _is_first = True

    def __init__(
        self,
        parameters: Any,
        *,
        join: str | None = None,
        task: str | None = None,
        essential: Mapping[str, object] | None = None,
        normalisers: Sequence[SharedMoments] = (),
        hosts: str | os.PathLike[str] | Sequence[str] | None = None,
        requirements: str | os.PathLike[str] | None = None,
        include: Sequence[str | os.PathLike[str]] = (),
        env_vars: str | Sequence[str] = (),
        lan: bool = False,
        rendezvous: str | None = None,
        swarm_key: str | os.PathLike[str] | None = None,
        data_dir: str | None = None,
        flags: Sequence[str] = (),
        every: float | None = None,
    ) -> None:
        """Founds a run, or takes part in the one that `join` leads to and takes over its parameters. Raises `Refused` with the reason.

        parameters: a mapping from names to NumPy arrays or tensors, or a torch.nn.Module with its floating buffers; changed in place
        join: the address or invitation of a peer; one that this peer printed itself before it ended goes on with its run
        task: what is learned; all peers of a run name the same
        essential: settings that all peers of a run must have alike, such as {"gamma": 0.99}
        normalisers: whose statistics are shared
        hosts: machines that run this script too, reached by ssh: ["a", "b:4"], or a file of such entries. They stop when this peer is closed
        requirements: a requirements file, which each host installs, with Node, into a virtual environment below ~/.grapevine
        include: files and folders that hosts need beside the script, its modules, and the files that these name
        env_vars: the names of environment variables whose values here the hosts get
        lan: lets other machines of the local network find this one
        rendezvous: "HOST:PORT" or "auto", the same in every process of a job: one creates or continues the run, the others join it
        swarm_key: the file of a private swarm's key, which a rendezvous beyond this machine needs
        data_dir: where checkpoints are kept; a run that lies there goes on, unless `join` names one
        flags: more flags of `grapevine start` or `grapevine join`
        every: seconds between two exchanges with the daemon at least; unless given, 2 for 100,000 parameters, and from 0.05 to 5
        """
        self._parameters = parameters if isinstance(parameters, Parameters) else Parameters(parameters)
        self._patience = PATIENCE_SECONDS_PER_PARAMETER * self._parameters.size
        self._normalisers = list(normalisers)
        self._every = _every_for(self._parameters.size) if every is None else every
        # A longer step would overshoot the running statistics that buffers hold.
        self._takes_rounds = every is None and not any(entry.is_buffer for entry in self._parameters.entries.values())
        #: Calls of `updated` in a row that ended an iteration; what `shrink` was rounded down by.
        self._iterations, self._finer = 0, 1.0
        self._flags = [*(["--lan"] if lan else []), *flags]
        if rendezvous is not None:
            self._flags += ["--rendezvous", rendezvous]
        if swarm_key is not None:
            self._flags += ["--swarm-key", os.fspath(swarm_key)]
        self._first = ["join", join] if join else ["start"]
        self._flags += [*_hosts.flags_of("hosts", hosts or None), *_hosts.flags_of("requirements", requirements), *_hosts.flags_of("include", include)]
        self._flags += _hosts.flags_of("env-vars", env_vars)
        job = _launched.take_job()
        if job is not None:
            self._first, self._flags, data_dir = job.words, [], job.data_dir
            _launched.reseed()
        self._script = _hosts.describe_script(Swarm._is_first) if hosts and job is None else None
        self._has_hosts = self._awaits_hosts = False
        self._stopping_seconds = 0.0 if self._script is None else _hosts.STOPPING_SECONDS
        digest, self._essential_alike = digests(essential or {})
        self._spec = {
            "task": task or NO_TASK,
            "essential": digest,
            "parameters": self._parameters.described(),
            "normalisers": [int(math.prod(each.mean.shape)) for each in self._normalisers],
        }
        self.rate, self.shrink, self.peers, self.updates, self.mixes = 1.0, 1, 0, 0, 0
        self.address, self.invitation, self.dashboard = "", None, None
        self.alive = False
        self._steps = 0
        self._episodes = Episodes()
        #: Updates and steps that the daemon knows of, and those of its folder from before this program.
        self._told = (0, 0)
        self._before: tuple[int, int] | None = None
        self._data_dir, self._named = data_dir, data_dir is not None
        #: Id of the run, once it is known.
        self._run: str | None = None
        self._has_joined = False
        self._due = 0.0
        #: When `updated` was called last, and the seconds that this exchange with the daemon has taken so far.
        self._called, self._spent = -math.inf, 0.0
        #: The line is there, and the daemon has a run; it owes an answer; it was paused.
        self._begun = self._asked = self._held = False
        self._asked_at = 0.0
        #: The daemon owes a checkpoint.
        self._saving = False
        #: Why no other daemon is started any more.
        self._over: str | None = None
        self._error: Mapping[str, Any] | None = None
        self._pause = 0.0
        self._line: Line | None = self._start(goes_on=False, resumes=data_dir is not None and join is None)
        try:
            self._await_run()
        except EOFError:
            reason = self._line.why()
            self._line.close()
            raise Refused(reason) from None
        except BaseException:
            self._line.close(self._stopping_seconds)
            raise
        Swarm._is_first = False

    def updated(self, steps: int | None = None, returns: Iterable[float] = (), infos: Iterable[Mapping[str, Any]] | None = None) -> bool:
        """To be called after each update of the parameters, or after each optimiser's step. True: something of others was added to them.

        steps: environment steps made since the last call
        returns: of the episodes that have ended since
        infos: the last info of each of them; its numbers and booleans become metrics, `is_success` the success rate
        """
        self._episodes.add(returns, infos)
        self.updates += 1
        if steps is not None:
            self._steps += int(steps)
        before, self._called = self._called, time.perf_counter()
        is_iteration = self._takes_rounds and (steps or 0) >= ITERATION_STEPS and self._called - before >= ITERATION_SECONDS
        self._iterations = self._iterations + 1 if is_iteration else 0
        if self._called < self._due:
            return False
        return self._boundary(is_quick=self._called - before < QUICK_SECONDS)

    def close(self) -> None:
        """Leaves the swarm; the parameters stay as they are, and the daemon keeps them as a last checkpoint."""
        _idle.wake(self)
        self._over, self._due = self._over or CLOSED, math.inf
        line = self._line
        if line is None:
            self._stop_hosts()
            return
        try:
            self._save(mixes=False)
        finally:
            self._line = None
            self._begun = self._asked = self._held = self._saving = self.alive = False
            failure = line.close(LEAVING_SECONDS + self._patience + self._stopping_seconds)
            if failure is not None:
                log.warning("Grapevine: %s", visible(failure))
            self._has_hosts &= not (self._over == CLOSED and line.has_left_well)
            self._stop_hosts()

    def __enter__(self) -> Swarm:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _await_run(self) -> None:
        while not self._begun:
            self._hear(1.0)
        until = time.perf_counter() + _hosts.JOINING_SECONDS
        while self._awaits_hosts and time.perf_counter() < until:
            self._hear(1.0)
        if self._awaits_hosts:
            log.warning("Grapevine: the script has not reached its Swarm on every host yet; training begins without those.")

    def _stop_hosts(self) -> None:
        if self._has_hosts:
            self._has_hosts = False
            _hosts.stop_all(str(self._data_dir))

    def _save(self, mixes: bool) -> None:
        """Waits for a checkpoint of the parameters as they are. A daemon that leaves has too little time for that of a large model."""
        if self._line is None or not self.alive:
            return
        until = time.perf_counter() + SAVING_SECONDS + self._patience

        def answered() -> bool:
            while (self._asked or self._saving) and time.perf_counter() < until:
                self._hear(ANSWER_SECONDS, mixes)
            return not (self._asked or self._saving)

        # The next boundary, if there is one, finds out why a daemon has ended.
        with contextlib.suppress(EOFError):
            if answered():
                self._tell(self._line, save=True)
            if not answered():
                log.warning("Grapevine: the daemon wrote no checkpoint in time, so the one in %s may be older than your model.", self._data_dir)

    def _rest(self) -> None:
        """Saves as `close` does, and stays in the run for a while."""
        self._save(mixes=True)
        _idle.keep(self, str(self._data_dir))

    def _reopen(self, parameters: Parameters) -> None:
        """Takes part in its run again after `close`, or `_rest` and `_idle.wake`, with `parameters` as they are: of the same names and shapes."""
        parameters.unshared = self._parameters.unshared
        self._parameters = parameters
        if self._over != CLOSED:
            return
        self._over, self._due, self._pause = None, 0.0, RESTART_SECONDS
        self._line = self._start(goes_on=True, resumes=True)
        try:
            self._await_run()
        except EOFError:
            self._lost()

    def _boundary(self, is_quick: bool) -> bool:
        mixes = self.mixes
        try:
            if self._line is None:
                self._line = self._start(goes_on=True, resumes=True)
        except OSError as error:
            self._retry(str(error), had_run=False)
            return False
        try:
            paused = self._exchange(self._line, is_quick)
            self._spent += time.perf_counter() - self._called - paused
            if self._asked:
                # The next call looks for the answer.
                self._due = 0.0
            else:
                self._due = self._called + paused + max(self._every, min(MOST_REST_SECONDS, BOUNDARY_REST * self._spent))
                self._spent = 0.0
        except EOFError:
            self._lost()
        return self.mixes > mixes

    def _exchange(self, line: Line, is_quick: bool) -> float:
        """Returns the seconds for which somebody paused this peer."""
        owed = self._asked
        # What came since the last call.
        while self._hear(0.0):
            pass
        began = time.perf_counter()
        while self._held:
            self._hear(1.0)
        paused = time.perf_counter() - began
        if self._asked and time.perf_counter() - self._asked_at > HANGING_SECONDS + self._patience:
            raise EOFError
        if self._asked or owed or not self._begun:
            return paused
        self._tell(line)
        # A loop that comes again soon does not wait for the answer; one that collects for a while begins with what others know.
        until = time.perf_counter() + (0.0 if is_quick else ANSWER_SECONDS)
        while self._asked and time.perf_counter() < until:
            # On Windows Ctrl-C takes effect only between two waits.
            self._hear(min(ANSWER_SECONDS, max(0.0, until - time.perf_counter())))
        return paused

    def _lost(self) -> None:
        """The daemon has ended: training goes on alone, and finds its swarm again through another one, unless somebody wanted it so."""
        line, self._line = self._line, None
        assert line is not None
        had_run, self.alive, self.peers, self.rate, self.shrink = self._begun, False, 0, 1.0, 1
        self._begun = self._asked = self._held = self._saving = False
        self._finer = 1.0
        error, self._error = self._error, None
        if error is not None and error["code"] == "program":
            line.close()
            self._over, self._due = error["message"], math.inf
            raise Refused(visible(error["message"]))
        why = error["message"] if error is not None else self._over or line.why(LAST_WORDS_SECONDS)
        line.close(LAST_WORDS_SECONDS)
        self._retry(why, had_run)

    def _retry(self, why: str, had_run: bool) -> None:
        """Says once that training goes on alone, and when another daemon is due."""
        self._pause = RESTART_SECONDS if had_run else min(2 * self._pause, MOST_RESTART_SECONDS)
        self._due = math.inf if self._over is not None else time.perf_counter() + self._pause
        then = "" if self._over is not None else ", and finds its swarm again through another one"
        # The first that does not come to its run says what is in the way.
        if had_run or self._pause == 2 * RESTART_SECONDS:
            warnings.warn(f"Grapevine's daemon has ended ({visible(why)}); training continues alone{then}.", stacklevel=5)

    def _start(self, goes_on: bool, resumes: bool) -> Line:
        if self._data_dir is not None:
            _idle.release(self._data_dir)
        folder = [] if self._data_dir is None else ["--data-dir", self._data_dir]
        words = [*self._first, *self._flags, *folder, *(["--continue"] if resumes else [])]
        entries = self._parameters.entries
        offer = {
            "spec": self._spec,
            "essentialAlike": self._essential_alike,
            "buffers": [name for name, entry in entries.items() if entry.is_buffer],
            "variances": [name for name, entry in entries.items() if entry.is_variance],
            "engine": engine(),
            "goesOn": goes_on,
            **({} if self._run is None else {"run": self._run}),
            **({} if self._script is None else {"script": self._script}),
        }
        self._has_hosts = self._awaits_hosts = self._script is not None
        line = Line(words, offer, self._parameters.size)
        self._parameters.copy_to(line.mine)
        line.start()
        return line

    def _tell(self, line: Line, save: bool = False) -> None:
        # The daemon writes no second checkpoint of the same update, so a change without a call of `updated` counts as one.
        least = 1 if save and not self._parameters.equal(line.mine) else 0
        self._parameters.copy_to(line.mine)
        updates, steps = self._told
        line.say(
            {
                "updates": max(least, self.updates - updates),
                "steps": self._steps - steps,
                "save": save,
                "iteration": not save and self._iterations >= max(2, self.updates - updates),
                **self._episodes.told(),
                "normalisers": [each._told() for each in self._normalisers],
            }
        )
        self._told = (self.updates, self._steps)
        self._episodes.clear()
        self._asked, self._asked_at, self._saving = True, time.perf_counter(), save

    def _hear(self, seconds: float, mixes: bool = True) -> bool:
        """Whether the daemon said something within `seconds`. `mixes`: what it hands over is added to the parameters."""
        line = self._line
        assert line is not None
        message = line.next(seconds)
        if message is None:
            return False
        if "answer" in message:
            answer = message["answer"]
            self._asked = False
            self.rate, self.shrink = answer["rate"], 1 << int(math.log2(answer["shrink"]))
            self._finer = answer["shrink"] / self.shrink
            if mixes and answer["mixes"] > 0:
                self._parameters.add(line.theirs)
                self.mixes += answer["mixes"]
            take(self._normalisers, answer)
        elif "begin" in message:
            begin = message["begin"]
            if begin["taken"]:
                self._take_over(line, resumed="own" in begin)
            take(self._normalisers, begin)
            # A daemon that goes on from a checkpoint knows a little less than the one before.
            self._before = self._before or (begin["updates"], begin["steps"])
            self._told = (begin["updates"] - self._before[0], begin["steps"] - self._before[1])
            self._begun = self.alive = True
        elif "launched" in message:
            self._awaits_hosts = False
        elif "saved" in message:
            self._saving = False
        elif "unshared" in message:
            self._leave_out(message["unshared"])
        elif "hold" in message:
            self._held = message["hold"]
        elif "ready" in message:
            ready = message["ready"]
            self._run = ready["run"]
            self._has_joined = ready.get("joined", False)
            self.address = ready["addresses"][0] if ready["addresses"] else ""
            self.invitation, self.dashboard, self._data_dir = ready["invitation"], ready["dashboard"], ready["dataDir"]
        elif "stopped" in message:
            # Out of memory is the one reason to leave after which it is started again.
            self._over = None if message["stopped"] == "out of memory" else message["stopped"]
        elif "event" in message:
            self._event(message["event"])
        return True

    def _take_over(self, line: Line, resumed: bool) -> None:
        """Says so where that replaces other values. It is logged: a warning would end a program that runs with `-W error`."""
        if self._parameters.equal(line.theirs):
            return
        self._parameters.set(line.theirs)
        self._parameters.copy_to(line.mine)
        run = str(self._run)[:SHOWN_RUN_DIGITS]
        if resumed:
            log.warning(
                "Grapevine: run %s in %s is resumed, and its parameters replaced those of your model. "
                "To begin with your model's instead, create a new run with another data_dir.",
                run,
                self._data_dir,
            )
        else:
            log.warning("Grapevine: joined run %s, and its parameters replaced those of your model.", run)

    def _leave_out(self, buffers: list[str]) -> None:
        if set(buffers) != self._parameters.unshared:
            log.warning(
                "Grapevine: this run was created without the buffers %s, so they are neither shared nor saved. A new run includes them.",
                listed(buffers),
            )
        self._parameters.unshared = set(buffers)

    def _event(self, event: Mapping[str, Any]) -> None:
        if event["event"] == "stats":
            self.peers = event["peers"]
        elif event["event"] == "error":
            self._error = event
        elif event["event"] == "host":
            _hosts.report(event)
        # Advice on training comes too late for a loop that has ended.
        elif self._over == CLOSED and not event.get("code", "").startswith("checkpoint"):
            return
        elif event["event"] == "awake":
            log.warning("Grapevine: %s.", event["message"])
        # Where no folder is named, nobody means to go on with what an earlier loop left in the usual one.
        elif event["event"] == "warning" and (self._named or event["code"] != "run_left"):
            warnings.warn(f"Grapevine: {visible(event['message'])}", stacklevel=5)


def _every_for(parameters: int) -> float:
    return min(MOST_EVERY_SECONDS, max(LEAST_EVERY_SECONDS, EVERY_SECONDS_PER_PARAMETER * parameters))
