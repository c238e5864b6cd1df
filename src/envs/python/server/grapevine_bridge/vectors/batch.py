"""Turns one vector environment, whatever its autoreset mode, into steps with same-step autoreset and final observations.

A row whose episode is over is reset at once where the vector can reset single rows. Otherwise the row is idle until the vector begins its next
episode: for one step in the mode NEXT_STEP, and for the rest of the episode after a bad value or a time limit of ours. If all rows are idle,
that step is taken at once, or else the whole vector is reset.
Exceptions of the environment pass through, after which the batch must not be used.
"""

from __future__ import annotations

from typing import Any

import numpy

from ..mask_sources import MASK
from ..observations import require_numbers
from ..refusal import Trouble
from .batched import Array, Reasons, taken, write_masks, write_observations, write_rewards
from .drivers import NEXT_STEP, SAME_STEP, Driver
from .info_sums import InfoSums
from .task_rewards import VectorMeter

# Resets in a row that may give a bad first observation before the whole vector counts as broken.
RESETS_MAX = 3
# Steps that a row may be idle, ten times a MuJoCo episode. A row whose state is NaN may never end its episode.
IDLE_STEPS_MAX = 10_000


class Batch:
    """`used`: the leading rows that the caller acts in; a vector of a fixed size may have more. `limit`: the steps of an episode at most."""

    def __init__(self, driver: Driver, form: Any, used: int, limit: int | None, meter: VectorMeter | None = None) -> None:
        self.driver, self.used = driver, used
        self._form, self._limit = form, limit
        self._masker = driver.masker() if form.mask == "method" else None
        size = driver.size
        self.observations = numpy.zeros((size, form.observations.width), "u1" if form.observations.is_byte else "<f4")
        self.masks = numpy.ones((size, form.choices if form.mask else 0), "u1")
        self.finals, self.final_masks = self.observations.copy(), self.masks.copy()
        self.rewards = numpy.zeros(size)
        #: The rewards beneath the wrappers that scale them. None without a `meter` that has found such a wrapper.
        self.task_rewards: Array | None = None
        self._meter = meter or None
        self.sums = InfoSums(driver)
        self.terminated, self.truncated, self.idle = numpy.zeros((3, size), bool)
        #: The infos of the last step or whole reset, in the library's form.
        self.infos: Any = None
        #: By row: the numbers in the last info of each episode that the last step ended, and their sums.
        self.final_infos: dict[int, dict[str, float]] = {}
        #: The episodes that a bad value cost in the last step.
        self.lost: Reasons = {}
        #: The bad first observations, until the caller clears them.
        self.false_starts: Reasons = {}
        #: The steps since a row's episode began, or since the row became idle.
        self.elapsed = numpy.zeros(size, int)
        self._write_final = form.observations.writer(self.finals)
        self._no_rows = numpy.zeros(size, bool)
        # The rows that the vector's next step only resets.
        self._due = self._no_rows
        self._has_idle = False
        self._last_actions: Array = numpy.zeros((size, 0))

    def reset(self, seed: int | None, options: Any = None) -> None:
        self._reset_all(seed, options)
        self._settle()

    def restart(self, flags: Array) -> None:
        """Gives up the episodes of the flagged rows [used]."""
        self.idle[: self.used] |= flags
        self._settle()

    def step(self, actions: Array) -> bool:
        """`actions`: [used, width], as in a frame. Returns False if all episodes simply go on."""
        driver = self.driver
        if (self._has_idle and self._form.mask) or self.used < driver.size:
            actions = self._completed(actions)
        self._last_actions = actions
        if self._meter is not None:
            self._meter.begin_step()
        observations, rewards, self.terminated, self.truncated, self.infos = driver.step(self._form.actions, actions)
        done = over = self.terminated | self.truncated
        self.elapsed += 1
        if self._limit is not None:
            self.truncated |= self.elapsed >= self._limit
            over = done | self.truncated
        begun = done if driver.mode == SAME_STEP else self._due
        unseen = self._see(observations, self.infos, None, over & ~begun if self._form.mask else over)
        self.lost = write_rewards(rewards, self.rewards)
        if self._meter is not None:
            self.task_rewards = numpy.where(self.idle, 0, self._meter.beneath(self.rewards))
        if not (unseen or self.lost or self._has_idle or over.any()):
            self.sums.add(self.infos)
            return False
        self._due = done.copy() if driver.mode == NEXT_STEP else self._no_rows
        self._end_episodes(over & ~self.idle, begun, unseen)
        self.sums.add(self.infos)
        self._settle()
        return True

    def _end_episodes(self, ended: Array, begun: Array, unseen: Reasons) -> None:
        """`begun`: the rows whose observation is the first of an episode. `unseen`: those whose observation or mask is bad."""
        rows = ended.nonzero()[0]
        self.finals[rows], self.final_masks[rows] = self.observations[rows], self.masks[rows]
        self.final_infos = {}
        for row in rows[rows < self.used].tolist():
            info = self._read_final(row) if begun[row] else self.infos and self.driver.info_of(self.infos, row)
            self.final_infos[row] = self.sums.metrics(row, info, is_added=False) if info else {}
        for row, reason in unseen.items():
            (self.false_starts if begun[row] else self.lost)[row] = reason
        self.lost = {row: reason for row, reason in self.lost.items() if not self.idle[row]}
        ended[list(self.lost)] = True
        self.rewards[self.idle] = self.terminated[self.idle] = self.truncated[self.idle] = 0
        self.elapsed[ended | begun] = 0
        self.idle = (self.idle | ended) & ~begun
        self.idle[list(unseen)] = True

    def _read_final(self, row: int) -> dict[str, Any]:
        """Of an episode that the vector has replaced already. Returns its info."""
        observation, info = self.driver.final_of(self.infos, row)
        try:
            self._write_final(row, observation)
            if self.finals.dtype.kind == "f":
                require_numbers(self.finals[row], self._form.observations)
            if source := self._form.mask:
                # The method would answer for the next episode.
                mask = None if source == "method" else (info if source == "info" else observation).get(MASK)
                self.final_masks[row] = self._form.actions.masks.allowed(mask, True)
        except Trouble as trouble:
            self.lost[row] = str(trouble)
        return info

    def _settle(self) -> None:
        """Resets the idle rows, if that cuts no running episode."""
        resets = 0
        while self.idle.any() if self.driver.resets_rows else self.idle[: self.used].all():
            if resets == RESETS_MAX:
                raise Trouble(self.false_starts[int(self.idle.argmax())])
            resets += 1
            if self.driver.resets_rows:
                ended, cut = self.idle & self._due, self.idle & ~self._due
                for flags, begin in ((ended, self.driver.autoreset_rows), (cut, self.driver.reset_rows)):
                    if flags.any():
                        self._begin(*begin(flags), numpy.flatnonzero(flags))
            elif resets == 1 and self._due[: self.used].any():
                self._autoreset()
            else:
                self._reset_all(None, None)
        self.sums.begin(self.elapsed == 0)
        self._has_idle = bool(self.idle.any())
        if self._has_idle and (self.idle & (self.elapsed > IDLE_STEPS_MAX))[: self.used].any():
            raise Trouble(f"has a row that began no episode in {IDLE_STEPS_MAX} steps, and cannot be reset alone")

    def _autoreset(self) -> None:
        """Takes the step that only resets. A call of `reset` may do more, such as to begin a new game where only a life was lost."""
        observations, _, terminated, truncated, self.infos = self.driver.step(self._form.actions, self._completed(self._last_actions))
        begun, self._due = self._due, terminated | truncated
        unseen = self._see(observations, self.infos, None, self._due)
        self.false_starts.update({row: reason for row, reason in unseen.items() if begun[row]})
        self.elapsed[begun] = 0
        self.idle = (self.idle & ~begun) | self._due
        self.idle[list(unseen)] = True

    def _reset_all(self, seed: int | None, options: Any) -> None:
        observations, self.infos = self.driver.reset(seed, options)
        self._begin(observations, self.infos, numpy.arange(self.driver.size))

    def _begin(self, observations: Any, infos: Any, rows: Array) -> None:
        unseen = self._see(observations, infos, rows, self._no_rows)
        self.false_starts.update(unseen)
        self.idle[rows] = self._due[rows] = self.elapsed[rows] = 0
        self.idle[list(unseen)] = True

    def _see(self, observations: Any, infos: Any, rows: Array | None, over: Array) -> Reasons:
        """Writes the observations and masks of `rows`; None stands for all."""
        seen, allowed = (self.observations, self.masks) if rows is None else (self.observations[rows], self.masks[rows])
        reasons = write_observations(self._form.observations, observations, seen)
        if self._form.mask:
            reasons.update(write_masks(self._form.actions.masks, self._masks_of(observations, infos, rows), over, allowed))
        if rows is None:
            return reasons
        self.observations[rows], self.masks[rows] = seen, allowed
        return {int(rows[at]): reason for at, reason in reasons.items()}

    def _masks_of(self, observations: Any, infos: Any, rows: Array | None) -> Any:
        if self._masker is None:
            return self.driver.masks_in(infos) if self._form.mask == "info" else observations.get(MASK)
        masks = self._masker()
        if rows is None or masks is None or len(rows) == self.driver.size:
            return masks
        return [masks[row] for row in rows] if isinstance(masks, list) else taken(masks, rows)

    def _completed(self, actions: Array) -> Array:
        """With an allowed action for each row in which the caller does not act."""
        actions = numpy.resize(actions, (self.driver.size, actions.shape[1]))
        if self._form.mask:
            rows = self.idle | (numpy.arange(self.driver.size) >= self.used)
            for column, flags in enumerate(self._by_choice(self.masks[rows])):
                actions[rows, column] = flags.argmax(axis=1)
        return actions

    def random_actions(self, random: numpy.random.Generator) -> Array:
        """For `step`, among those that the masks allow."""
        form, used = self._form, self.used
        weights = random.uniform(1, 2, (used, form.choices)) * (self.masks[:used] if form.mask else 1)
        choices = [own.argmax(axis=1) for own in self._by_choice(weights)]
        numbers = [random.uniform(-1, 1, (used, leaf.size)).clip(leaf.low, leaf.high) for leaf in form.actions.numbers]
        return numpy.ascontiguousarray(numpy.column_stack([*choices, *numbers]), action_type(form))

    def _by_choice(self, flags: Array) -> list[Array]:
        return numpy.split(flags, numpy.cumsum(self._form.actions.choices), axis=1)[:-1]


def action_type(form: Any) -> str:
    return "<i4" if form.actions.is_discrete else "<f4"
