"""Lives and FIRE in Atari games, as in Stable-Baselines3's EpisodicLifeEnv and FireResetEnv, in a wrapper whose episodes stay whole games.

The steps that those take in `reset` after a lost life are part of the step that lost it, and so are their rewards: a game's rewards
add up to its score.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Any

import gymnasium

from .known import packages_of
from .refusal import Refusal

#: The arguments that ask for it. They are Grapevine's own in the games of ale-py, and in no other environment.
SWITCHES = ("episodicLife", "fireReset")
#: In the info of a step that ends the episode for the learner while the game goes on.
LIFE_LOST = "life lost"
NOOP, FIRE = 0, 1
#: Some games start only once the stick moves, too.
MOVE = 2
#: Sticky actions can swallow FIRE, and a game would then wait for 30 minutes. It is held until that is this unlikely, or for so many steps.
MISSED_FIRE_CHANCE = 1e-4
FIRE_STEPS_MAX = 8

Step = tuple[Any, float, bool, bool, dict[str, Any]]
Game = gymnasium.Env[Any, int]


def take_switches(env_id: str | None, arguments: dict[str, Any]) -> list[bool]:
    """The values of SWITCHES, which are taken out of `arguments`."""
    is_game = ("ale_py", "ale-py") in packages_of(env_id or "")
    values = {name: arguments.pop(name, False) if is_game else False for name in SWITCHES}
    for name, value in values.items():
        if value not in (True, False):
            raise Refusal("make", reason=f"was given {name}={value}, which must be True or False")
    return [bool(value) for value in values.values()]


def made(make: Callable[[dict[str, Any], None], Game], episodic: bool, fires: bool, arguments: dict[str, Any], limit: int | None) -> Game:
    """`limit` counts the agent's steps, and not those that are taken for it."""
    env = Lives(make(arguments, None), episodic, fires)
    return gymnasium.wrappers.TimeLimit(env, limit) if limit else env


class Lives(gymnasium.Wrapper[Any, int, Any, int]):
    """`episodic`: lost lives are reported. `fires`: each life begins with FIRE, where the game has it."""

    def __init__(self, env: Game, episodic: bool, fires: bool) -> None:
        super().__init__(env)
        game: Any = env.unwrapped
        self._ale = game.ale
        self._episodic = episodic
        meanings = game.get_action_meanings()
        has_fire = len(meanings) > MOVE and meanings[FIRE] == "FIRE"
        self._start = [FIRE] * _fire_steps(env) + [MOVE] if fires and has_fire else []
        self._lives = 0
        #: Earned during `reset`, and paid with the first step.
        self._owed = 0.0

    def reset(self, *, seed: int | None = None, options: dict[str, Any] | None = None) -> tuple[Any, dict[str, Any]]:
        screen, info = self.env.reset(seed=seed, options=options)
        screen, self._owed, terminated, truncated, info = self._go_on((screen, 0.0, False, False, info), self._start)
        if terminated or truncated:
            self._owed = 0.0
            screen, info = self.env.reset(options=options)
        self._lives = self._ale.lives()
        return screen, info

    def step(self, action: int) -> Step:
        screen, reward, terminated, truncated, info = self.env.step(action)
        step = (screen, float(reward) + self._owed, terminated, truncated, info)
        self._owed = 0.0
        # Some games go on for a few frames without lives; their end is the game's.
        if 0 < self._ale.lives() < self._lives:
            step = self._go_on(step, [NOOP, *self._start] if self._episodic else self._start)
            if self._episodic:
                step[4][LIFE_LOST] = True
        self._lives = self._ale.lives()
        return step

    def _go_on(self, step: Step, actions: Sequence[int]) -> Step:
        """`step` and those of `actions` as one, as far as the game lasts."""
        screen, total, terminated, truncated, info = step
        for action in actions:
            if terminated or truncated:
                break
            screen, reward, terminated, truncated, info = self.env.step(action)
            total += float(reward)
        return screen, total, terminated, truncated, info


def _fire_steps(env: Any) -> int:
    # AtariScreen skips frames itself, and the game may do so by a range.
    frames = getattr(env, "frames", None) or env.unwrapped.spec.kwargs.get("frameskip", 1)
    missed = env.unwrapped.ale.getFloat("repeat_action_probability") ** (frames if isinstance(frames, int) else frames[0])
    return min(FIRE_STEPS_MAX, math.ceil(math.log(MISSED_FIRE_CHANCE, missed))) if 0 < missed < 1 else 1
