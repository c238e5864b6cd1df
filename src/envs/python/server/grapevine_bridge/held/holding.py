"""One instance that a rule holds, and what the rule's use of it shows: whether it is a planning model, or stands for the played one.

An instance is the rule's own model if the rule sets its state, or steps it along. If the rule only reads state that it never gave the
instance, or plans from such state, then it means the instance that it plays. Reading constants, such as a mass, shows nothing.
"""

from __future__ import annotations

import hashlib
import pickle
from typing import Any, Literal

from ..task_rewards import METER, chain_of
from ..vectors.layers import has_base
from .accesses import running_method
from .paths import episode_attributes

Use = Literal["model", "live", "unknown"]

# Attributes that say nothing about an episode, and those through which an instance is copied.
IGNORED = frozenset(("step", "reset", "env", "_np_random", "_np_random_seed", "_cached_spec", METER))
COPYING = frozenset(("__reduce_ex__", "__deepcopy__", "__copy__"))


def digest(value: Any) -> bytes | None:
    """None for a value that cannot be pickled, such as a native simulator."""
    try:
        return hashlib.sha256(pickle.dumps(value)).digest()
    except Exception:  # noqa: BLE001
        return None


class Layer:
    """A wrapper, an environment or a part of one. `twin` is its counterpart in the played instance, which must not have been reset yet."""

    def __init__(self, held: Any, twin: Any) -> None:
        self.held, self.twin = held, twin
        members = getattr(twin, "__dict__", {})
        self._first = {name: digest(value) for name, value in members.items() if not has_base(type(value), "Space")}
        self._state = set(episode_attributes(type(held)) - IGNORED)
        self._state |= {name for name, first in self._first.items() if first is None and name not in IGNORED and not callable(members[name])}
        self._known = set(members)
        #: The attributes that the rule has read as constants.
        self.constants: set[str] = set()

    def is_state(self, name: str, compares: bool) -> bool:
        """Whether the attribute changes in episodes. With `compares`, the twin is searched for a change that was made in place."""
        members = getattr(self.twin, "__dict__", {})
        may_change = name not in self._state and name not in IGNORED and name in members
        if may_change and (name not in self._known or (compares and name in self._first and digest(members[name]) != self._first[name])):
            self._state.add(name)
        return name in self._state

    def differs(self) -> bool:
        """Whether a constant that the rule has read is another one in the twin."""
        own, members = vars(self.held), vars(self.twin)
        return any(name in self._first and digest(own.get(name)) != digest(members.get(name)) for name in self.constants)

    def state_digest(self) -> list[bytes | None]:
        return [digest(getattr(self.held, "__dict__", {}).get(name)) for name in sorted(self._state)]


class Holding:
    """`layers`: an environment, and then those of its wrappers and parts that the rule can reach; or a single part."""

    def __init__(self, layers: list[Layer], is_played: bool) -> None:
        self.layers, self.is_played = layers, is_played
        self.was_reset = False
        self.begin_call(True)

    def begin_call(self, compares: bool) -> None:
        self._compares = compares
        self.is_copied = self._is_set = self._is_stepped = self._is_left_stepped = False
        #: The first state that the rule read in this call before it had set any.
        self.stale: tuple[Layer, str] | None = None
        self._before: list[Any] | None = None

    def note_read(self, layer: Layer, instance: Any, name: str) -> None:
        """`instance` is the layer's own, or a copy of it."""
        is_own = instance is layer.held
        self.is_copied |= name in COPYING
        if name in ("step", "reset"):
            self._note_drive(name, is_own)
        elif name == "__dict__" and is_own:
            for member in list(vars(instance)):
                self.note_read(layer, instance, member)
        elif not layer.is_state(name, self._compares):
            layer.constants.add(name)
        elif self.stale is None and not self._is_set and running_method(instance, "reset") is None:
            self._remember()
            self.stale = layer, name

    def note_write(self, layer: Layer, instance: Any, name: str) -> None:
        if not layer.is_state(name, False):
            return
        if (method := running_method(instance, "step", "reset")) is not None:
            self._note_drive(method, instance is layer.held)
        else:
            self._is_set |= not self._is_stepped
            self._is_left_stepped = False

    def _note_drive(self, method: str, is_own: bool) -> None:
        self._remember()
        self.was_reset |= method == "reset"
        self._is_stepped |= method == "step"
        self._is_set |= method == "step" and self.was_reset
        self._is_left_stepped |= is_own and (method == "step" or self.is_played)

    def _remember(self) -> None:
        self._before = self._before or [layer.state_digest() for layer in self.layers]

    def _has_changed(self) -> bool:
        return self._before is not None and self._before != [layer.state_digest() for layer in self.layers]

    def use(self) -> Use:
        """What the call that has just ended shows."""
        is_set_in_place = not (self._is_stepped or self.was_reset) and self._has_changed()
        if self._is_set or self._is_left_stepped or is_set_in_place:
            return "model"
        return "unknown" if self.stale is None else "live"

    def is_disturbed(self) -> bool:
        """Whether the call has stepped or reset the instance, and not put its state back."""
        return self._is_left_stepped and self._has_changed()

    def bind(self) -> bool:
        """Makes the layers share their attributes with their twins, wherever the rule holds them. False if the stale one cannot."""
        assert self.stale is not None
        stale = self.stale[0]
        if stale.twin is None or any(vars(base).get("__slots__") for base in type(stale.held).__mro__):
            return False
        for layer in self.layers:
            if layer.twin is not None:
                object.__setattr__(layer.held, "__dict__", vars(layer.twin))
        self.is_played = True
        return True


def holding_of(outermost: list[Any], played: Any) -> Holding:
    """`outermost`: the layers of one environment that the rule holds directly."""
    twins = chain_of(played)
    layers = {id(layer): layer for one in outermost for layer in chain_of(one)[::-1]}.values()
    core = chain_of(outermost[0])[-1]

    def twin_of(layer: Any) -> Any:
        return next(iter([twin for twin in twins if twin is layer] or [twin for twin in twins if _is_like(twin, layer)]), None)

    return Holding([Layer(layer, twin_of(layer)) for layer in layers], core is twins[-1])


def _is_like(twin: Any, held: Any) -> bool:
    """By name, because a file that is imported twice defines its classes twice."""
    return has_base(type(twin), type(held).__name__)
