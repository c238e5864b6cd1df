"""Watches a rule act, and gives it the played instance in place of each copy whose state it reads (holding.py)."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import gymnasium

from ..task_rewards import chain_of
from .accesses import watching
from .holding import Holding, Layer, holding_of
from .paths import Path, places_in
from .reach import reachable
from .script_globals import ScriptGlobals

# The calls of a rule that are watched closely. Later ones are searched for changes in place only this seldom, because that takes digests.
CLOSE_CALLS = 64
# A rule that resets a model may step it only in the next call, with the action that it chose.
CALLS_UNTIL_STEP = 2

REMEDY = "make the rule a class whose constructor takes `env`, which is then the instance that it plays"


class Unbound(Exception):
    """The rule cannot be given the environment that it needs. The message follows the rule's name."""


class Binding:
    def __init__(self, rule: Any, played: Any) -> None:
        """`played` must not have been reset yet."""
        places = places_in(played)
        self._core = chain_of(played)[-1]
        self._played = set(places)
        found = list(reachable(rule, lambda value: isinstance(value, gymnasium.Env)))
        by_core: dict[int, list[Any]] = {}
        for env in (one for one in found if isinstance(one, gymnasium.Env)):
            by_core.setdefault(id(chain_of(env)[-1]), []).append(env)
        self._holdings = [holding_of(outermost, played) for outermost in by_core.values()]
        self._add_parts([one for one in found if one is not rule and not isinstance(one, gymnasium.Env)], places)
        self._globals = ScriptGlobals(found, played)
        self._calls = 0
        self._has_bound = False

    def _add_parts(self, found: list[Any], places: Mapping[int, tuple[Any, Path]]) -> None:
        """Watches the objects that are like a part of the played instance. The part of a held environment shares that one's fate."""
        twins: dict[str, list[Any]] = {}
        for part in (part for part, path in places.values() if len(path) > 1 and hasattr(part, "__dict__")):
            twins.setdefault(type(part).__name__, []).append(part)
        wholes = [(holding, places_in(holding.layers[-1].held)) for holding in self._holdings]
        for part in (one for one in found if type(one).__name__ in twins and id(one) not in places):
            like = twins[type(part).__name__]
            layer = Layer(part, like[0] if len(like) == 1 else None)
            if (whole := next((holding for holding, own in wholes if id(part) in own), None)) is not None:
                whole.layers.append(layer)
            else:
                self._holdings.append(Holding([layer], False))

    def call(self, act: Callable[[], Any], again: Callable[[], Any]) -> Any:
        """What `act` returns. If the rule's very first call has read a copy, `again` begins its episode anew. Raises Unbound."""
        self._globals.update()
        if not self._holdings:
            return act()
        self._calls += 1
        self._has_bound = False
        try:
            chosen = self._watched(act)
        except Unbound:
            raise
        except Exception:
            # A copy that was never reset lacks attributes.
            if not self._has_bound:
                raise
        return self._watched(again) if self._has_bound else chosen

    def _watched(self, act: Callable[[], Any]) -> Any:
        compares = self._calls <= CLOSE_CALLS or self._calls % CLOSE_CALLS == 0
        for holding in self._holdings:
            holding.begin_call(compares)
        try:
            with watching({type(layer.held) for one in self._holdings for layer in one.layers}, self._on_read, self._on_write):
                return act()
        finally:
            self._holdings = [holding for holding in self._holdings if self._is_still_watched(holding)]

    def _is_still_watched(self, holding: Holding) -> bool:
        if holding.is_played:
            if holding.is_disturbed():
                raise Unbound("steps or resets the environment that it plays; give it a separate instance, or a deep copy, as its model")
            if holding.stale is not None and holding.stale[0].twin is None:
                raise self._stale(holding)
            return self._calls < CLOSE_CALLS
        use = holding.use()
        may_step_later = holding.was_reset and self._calls <= CALLS_UNTIL_STEP
        if use == "live" and not may_step_later and self._means_played(holding):
            if self._calls > 1 or not holding.bind():
                raise self._stale(holding)
            self._has_bound = True
        return use != "model"

    def _means_played(self, holding: Holding) -> bool:
        """False for the state of an unrelated class, which the played instance does not have."""
        assert holding.stale is not None
        first = holding.layers[0]
        return first.twin is not None or not isinstance(first.held, gymnasium.Env) or holding.stale[1] in vars(self._core)

    def _stale(self, holding: Holding) -> Unbound:
        assert holding.stale is not None
        layer, name = holding.stale
        return Unbound(f"reads `{name}` of a {type(layer.held).__name__} that is not the environment that it plays, and that nothing steps; {REMEDY}")

    def _on_read(self, instance: Any, name: str) -> None:
        for holding, layer in self._layers_of(instance):
            was_stale = holding.stale is not None
            holding.note_read(layer, instance, name)
            # A rule that has only read so far cannot be asked twice in the middle of an episode, so it gets the played value at once.
            is_late = self._calls > 1 and not (was_stale or holding.stale is None or holding.is_played or holding.was_reset)
            if is_late and instance is layer.held and not any(one.twin is not None and one.differs() for one in holding.layers):
                holding.bind()

    def _on_write(self, instance: Any, name: str) -> None:
        for holding, layer in self._layers_of(instance):
            holding.note_write(layer, instance, name)

    def _layers_of(self, instance: Any) -> list[tuple[Holding, Layer]]:
        """The layer that `instance` is, or else those of which it may be a copy."""
        pairs = [(holding, layer) for holding in self._holdings for layer in holding.layers]
        own = [(holding, layer) for holding, layer in pairs if layer.held is instance]
        if own or id(instance) in self._played:
            return own
        return [(holding, layer) for holding, layer in pairs if holding.is_copied and not holding.is_played and type(layer.held) is type(instance)]
