"""The short path of `Rows.step`, for Gymnasium environments without masks, lives or goal infos.

On a few numbers, one call of NumPy costs as much as a fast environment's step. So this loop writes through memoryviews, and leaves
everything unusual, such as the end of an episode, to `Rows.take`.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from gymnasium import spaces

from .actions import CHOICES_MAX
from .infos import added
from .life.instances import instances
from .mask_sources import MASK
from .refusal import Refusal
from .rewards import NUMBER_MAX

# Gymnasium's step returns this many values, and that of the older Gym one fewer.
STEP_VALUES = 5


class PlainSteps:
    def __init__(self, rows: Any) -> None:
        self._rows = rows
        self._rewards: Any = memoryview(rows.rewards)
        observations, actions = rows.worlds[0].spaces[0]
        is_small = isinstance(actions, spaces.Discrete) and actions.n <= CHOICES_MAX
        # Each discrete action as the NumPy integer that the space would sample.
        self._choices = [actions.dtype.type(choice) + actions.start for choice in range(actions.n)] if is_small else None
        # A view of each row while the observations come as flat arrays of the frame's own type.
        is_flat = isinstance(observations, spaces.Box) and len(observations.shape) == 1 and not rows.worlds[0].offsets
        self._views = [memoryview(row) for row in rows.observations] if is_flat else None

    def advance(self, payload: bytes, ignored: bytes | None = None) -> None:
        rows, rewards, views, turn = self._rows, self._rewards, self._views, instances.turn
        worlds, infos, sums, write = rows.worlds, rows.infos, rows.sums, rows.writers[0]
        actions: Iterable[Any] = map(self._choices.__getitem__, memoryview(payload).cast("i")) if self._choices else rows.form.read(payload, worlds)
        for at, action in zip(range(len(worlds)), actions):
            if ignored and ignored[at]:
                rewards[at] = 0.0
                continue
            turn(at)
            try:
                answer = worlds[at].env.step(action)
                if len(answer) == STEP_VALUES:
                    observation, reward, terminated, truncated, info = answer
                    is_usual = isinstance(reward, (float, int)) and -NUMBER_MAX <= reward <= NUMBER_MAX and type(info) is dict and MASK not in info
                    if is_usual and not (terminated or truncated):
                        rewards[at] = reward
                        infos[at] = info
                        if sums[at] is None or sums[at]:
                            sums[at] = added(sums[at], info)
                        if views is not None:
                            try:
                                views[at][:] = observation
                                continue
                            except (TypeError, ValueError):
                                views = self._views = None
                        write(at, observation)
                        continue
                rows.take(at, answer)
            except Refusal:
                raise
            except Exception as error:  # noqa: BLE001
                rows.lose(at, error)
