"""An instance that rests between the end of an episode and the evaluation's next reset, as envs/javascript/wrappers/resting.ts describes."""

from __future__ import annotations

from typing import Any

import gymnasium


class Resting(gymnasium.Wrapper):  # type: ignore[misc,type-arg,unused-ignore]
    def __init__(self, env: Any) -> None:
        super().__init__(env)
        self._begun: Any = None
        self._has_ended = self._rests = False

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> Any:
        self._rests, self._has_ended = self._has_ended and seed is None, False
        if not self._rests:
            self._begun = self.env.reset(seed=seed, options=options)
        return self._begun

    def step(self, action: Any) -> Any:
        if self._rests:
            return self._begun[0], 0.0, False, False, self._begun[1]
        answer = self.env.step(action)
        self._has_ended = any(answer[2:4])
        return answer
