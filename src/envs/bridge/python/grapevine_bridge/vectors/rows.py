"""The frame of rows.py, filled by a vector environment.

A bad value costs the episode of its row. An exception costs the episodes of the whole vector, which is created again. A vector of a fixed size is
copied as often as the rows need.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy

from .. import rows as single
from ..caller import note_attributes
from ..infos import numbers_of
from ..life.instances import instances
from ..refusal import Refusal, reason_of
from ..rows import BROKEN, LOST
from .batch import Batch, action_type
from .description import vector_world
from .task_rewards import VectorMeter

ROW_CUT = "the episode of that row was cut"


class Rows(single.Rows):
    """`at` is always the first row of a vector environment. Only those rows have an entry in `worlds`; the others have None."""

    def __init__(self, task: Any, request: Mapping[str, Any], header: int) -> None:
        self._size: int = task.vector_size or request["count"]
        super().__init__(task, request, header)  # type: ignore[no-untyped-call]
        self._batches = {at: self._batch_of(at) for at in range(0, self.count, self._size)}
        self._notes_attributes = request.get("attributes") is not None
        self._action_type = action_type(self.form)

    def made(self, at: int) -> Any:
        if at % self._size != 0:
            return None
        instances.turn(at)
        return vector_world(self.task, {**self.arguments, **self.indexed[at]}, self._size)

    def reset(self, flags: bytes, seeds: Sequence[int | None], options: Any) -> int:
        self.rewards[:] = self.flags[:] = 0
        for at, batch in self._batches.items():
            chosen = numpy.frombuffer(flags, "u1", batch.used, at) != 0
            batch.driver.row_seeds = seeds[at : at + batch.used]
            if self.autoreset:
                # A time limit on the other side may have ended these episodes.
                for row in numpy.flatnonzero(chosen & (batch.elapsed[: batch.used] > 0)).tolist():
                    self._report(at + row, batch.sums.metrics(row, batch.driver.info_of(batch.infos, row), is_added=True))
            # Without autoreset, the batch has begun the episode that is asked for now.
            has_begun = not self.autoreset and self.ended and seeds[at] is None and options is None
            if chosen.all() and not has_begun:
                self.begin(at, seeds[at], options)
            elif chosen.any() and not has_begun:
                # An exception ends this process, because the answer to a reset cannot say that the other rows lost their episodes.
                self.take_turn(at, seeds[at])
                self._with_attributes(at).restart(chosen)
            self._show(at)
        self.ended = False
        return 0

    def step(self, payload: bytes, ignored: bytes | None = None) -> int:
        """A vector steps all its rows, also those that are `ignored`."""
        actions = numpy.frombuffer(payload, self._action_type).reshape(self.count, -1)
        self.flags[:] = self.over[:] = 0
        self.ended = False
        self.steps += 1
        if self.steps == 1 and self._notes_attributes:
            note_attributes(self._batches[0].driver.attribute_names())
        finals = 0
        for at, batch in self._batches.items():
            rows = slice(at, at + batch.used)
            instances.turn(at)
            try:
                is_eventful = self._with_attributes(at).step(actions[rows])
            except Refusal:
                raise
            except Exception as error:  # noqa: BLE001
                finals += self._lose_all(at, reason_of(error))
                continue
            self.rewards[rows] = batch.rewards[: batch.used]
            if is_eventful:
                finals += self._end_episodes(at, finals)
            else:
                self.observations[rows], self.masks[rows] = batch.observations[: batch.used], batch.masks[: batch.used]
            if batch.task_rewards is not None:
                self.report_task_rewards(at, batch.task_rewards[: batch.used].tolist())
        self.ended = finals > 0
        if self.autoreset:
            return finals
        if self.ended:
            self.observations[0], self.masks[0] = self.finals[0], self.final_masks[0]
        else:
            self._report(0, numbers_of(self._batches[0].driver.info_of(self._batches[0].infos, 0)))
        return 0

    def _end_episodes(self, at: int, place: int) -> int:
        """Returns how many ended. Their final observations go to `finals` from `place` on."""
        batch = self._batches[at]
        rows = slice(at, at + batch.used)
        self.terminated[rows], self.truncated[rows] = batch.terminated[: batch.used], batch.truncated[: batch.used]
        for row, reason in batch.lost.items():
            if row < batch.used:
                self._lose(at + row, reason)
        for row, info in batch.final_infos.items():
            if row not in batch.lost:
                self.faults[at + row].whole()
                self._report(at + row, info)
        ended = numpy.flatnonzero(self.terminated[rows] | self.truncated[rows])
        self.over[at + ended] = 1
        self.finals[place : place + len(ended)], self.final_masks[at + ended] = batch.finals[ended], batch.final_masks[ended]
        self._show(at)
        return len(ended)

    def _show(self, at: int) -> None:
        """Writes what the rows see now."""
        batch = self._batches[at]
        rows, idle = slice(at, at + batch.used), batch.idle[: batch.used]
        self.observations[rows], self.masks[rows], self.present[rows] = batch.observations[: batch.used], batch.masks[: batch.used], ~idle
        self.observations[rows][idle], self.masks[rows][idle] = 0, 1
        for row, reason in batch.false_starts.items():
            if row < batch.used:
                self.count_fault(at + row, reason, ROW_CUT)
        batch.false_starts.clear()

    def reset_world(self, at: int, seed: int | None, options: Any) -> None:
        self._with_attributes(at).reset(seed, options)

    def _with_attributes(self, at: int) -> Batch:
        batch = self._batches[at]
        self.attributes.give(at, batch.driver, batch.driver.set_attr)
        return batch

    def _lose(self, row: int, reason: str) -> None:
        """Ends the episode of one row after a bad value, as `lose` does for a single environment."""
        self.count_fault(row, reason, ROW_CUT)
        self.rewards[row], self.terminated[row], self.truncated[row] = 0, 0, LOST
        if self.autoreset:
            self._report(row, BROKEN)

    def _lose_all(self, at: int, reason: str) -> int:
        """Returns how many episodes were cut. None is marked for a penalty, because an exception does not say which row's action caused it."""
        used = self._batches[at].used
        rows = slice(at, at + used)
        self.rewards[rows] = 0
        self.truncated[rows], self.over[rows] = LOST, self.present[rows]
        self.replace(at, reason)
        self.begin(at, self.faults[at].seed, None)
        self._show(at)
        return used

    def replace(self, at: int, reason: str) -> None:
        super().replace(at, reason)  # type: ignore[no-untyped-call]
        self._batches[at] = self._batch_of(at)

    def _batch_of(self, at: int) -> Batch:
        driver = self.worlds[at].env
        return Batch(driver, self.form, min(self._size, self.count - at), self.limit, VectorMeter(driver))

    def picture(self, row: int) -> Any:
        return self._batches[row - row % self._size].driver.picture(row % self._size)

    def count_fault(self, row: int, reason: str, outcome: str = "it was recreated and all its episodes were cut") -> None:
        self.faults[row].add(self.steps, reason)
        self.notices.append({"row": row, "reason": f"{reason}; {outcome}"})

    def _report(self, row: int, info: Mapping[str, float]) -> None:
        if info:
            self.notices.append({"row": row, "info": info})
