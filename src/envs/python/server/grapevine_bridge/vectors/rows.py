"""The frame of rows.py, filled by a vector environment.

A bad value is a fault of its row, which the batch begins again by itself. An exception is a fault of the whole vector. A vector of a fixed size
is copied as often as the rows need.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy

from .. import rows as single
from ..caller import note_attributes
from ..infos import numbers_of
from ..life.instances import instances
from ..refusal import Refusal, Trouble
from ..sequences import TooManyRows
from .batch import Batch, action_type
from .description import vector_world
from .task_rewards import VectorMeter


class Rows(single.Rows):
    """`at` is always the first row of a vector environment. Only those rows have an entry in `worlds`; the others have None."""

    failing = "vector"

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
            if flags[at] == single.REMAKE:
                if not self.replace(at):
                    return 0
                batch = self._batches[at] = self._batch_of(at)
            chosen = numpy.frombuffer(flags, "u1", batch.used, at) != 0
            # The spare rows of a fixed size get the actions of the used ones. With their seeds too, they add no faults of their own.
            batch.driver.row_seeds = [seeds[at + row % batch.used] for row in range(self._size)]
            if self.autoreset:
                # A time limit on the other side may have ended these episodes.
                for row in numpy.flatnonzero(chosen & (batch.elapsed[: batch.used] > 0)).tolist():
                    self._report(at + row, batch.sums.metrics(row, batch.driver.info_of(batch.infos, row), is_added=True))
            # Without autoreset, the batch has begun the episode that is asked for now.
            has_begun = not self.autoreset and self.ended and seeds[at] is None and options is None
            if chosen.all() and not has_begun:
                self.begin(at, seeds[at], options)
            elif chosen.any() and not has_begun:
                self._restart(at, chosen, seeds[at])
            self._show(at)
        self.ended = False
        return 0

    def _restart(self, at: int, chosen: Any, seed: int | None) -> None:
        self.take_turn(at, seed)
        try:
            self._with_attributes(at).restart(chosen)
        except TooManyRows:
            raise
        except Exception as error:  # noqa: BLE001
            self.fail(at, "reset", error)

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
                self.flags[:] = 0
                self.fail(at, "step", error)
                return 0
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
                self.rewards[at + row], self.terminated[at + row], self.truncated[at + row] = 0, 0, 1
                self.fail(at + row, "step", Trouble(reason), "row")
        for row, info in batch.final_infos.items():
            if row not in batch.lost:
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
                self.fail(at + row, "reset", Trouble(reason), "row")
        batch.false_starts.clear()

    def reset_world(self, at: int, seed: int | None, options: Any) -> None:
        self._with_attributes(at).reset(seed, options)

    def _with_attributes(self, at: int) -> Batch:
        batch = self._batches[at]
        self.attributes.give(at, batch.driver, batch.driver.set_attr)
        return batch

    def _batch_of(self, at: int) -> Batch:
        driver = self.worlds[at].env
        return Batch(driver, self.form, min(self._size, self.count - at), self.limit, VectorMeter(driver))

    def picture(self, row: int) -> Any:
        return self._batches[row - row % self._size].driver.picture(row % self._size)

    def _report(self, row: int, info: Mapping[str, float]) -> None:
        if info:
            self.notices.append({"row": row, "info": info})
