"""Describes a vector environment as form.py describes a single one, and refuses one whose answers have the wrong form."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

import numpy

from .. import timing
from ..actions import names_of
from ..caller import note_spaces
from ..form import Form, make_world
from ..goals import KEYS
from ..mask_sources import PROBE_STEPS
from ..refusal import Refusal, reason_of
from ..stored_spaces import stored_spaces
from ..timing import STEPS_S
from ..unsaved import statistics_in, unsaved_statistics
from .batch import Batch
from .batched import Misshapen
from .drivers import refusal


def vector_world(task: Any, arguments: Mapping[str, Any], size: int) -> Any:
    """A world whose `env` is the Driver of a new vector environment."""
    world = make_world(task.of_size(size), arguments, None)
    # Idle rows need the same flags in a frame as lives do.
    world.lives = not world.env.resets_rows
    return world


def begun(world: Any, seed: int) -> tuple[Any, Batch]:
    """The form of a vector, with the masks that its reset shows, and a batch of all its rows that is ready to step."""
    driver, form = world.env, Form(world, None)
    (role,) = form.roles
    if form.choices > 0:
        in_infos = driver.masks_in(driver.reset(seed, None)[1]) is not None
        places = [("observation", role.has_flat_mask), ("info", in_infos), ("method", driver.masker()), ("observation", role.has_mask)]
        form = Form(world, next((place for place, has_masks in places if has_masks), None))
    batch = Batch(driver, form, driver.size, None)
    batch.reset(seed)
    return form, batch


class Stopwatch(timing.Stopwatch):
    """Its times are those of a batch, divided by its environments. They include the resets within steps."""

    def attach(self, world: Any) -> None:
        self._world = world

    def measure(self, form: Any) -> dict[str, Any]:
        times = super().measure(form)
        return {**times, **{calls: (numpy.array(times[calls]) / self._world.env.size).tolist() for calls in ("steps", "resets", "children")}}

    def _play(self, form: Any) -> None:
        driver, random = self._world.env, numpy.random.default_rng(0)
        batch = Batch(driver, form, driver.size, None)
        with self._timing(self._resets):
            batch.reset(None)

        def step() -> bool:
            actions = batch.random_actions(random)
            with self._timing(self._steps):
                batch.step(actions)
            return True

        self._repeat(step)


def describe(task: Any, arguments: Mapping[str, Any], stopwatch: Stopwatch, alone: Mapping[str, Any] | None = None) -> tuple[dict[str, Any], Any, Any]:
    """`alone`: what a run with a single instance states about it. Such an environment is not stepped."""
    world = vector_world(task, arguments, task.size)
    driver = world.env
    note_spaces(world.names, world.spaces)
    stopwatch.attach(world)
    try:
        form, batch = begun(world, 0)
        if alone is None:
            form = _tried(world, form, batch)
        elif form.mask is None and alone.get("masked"):
            form = Form(world, "info")
    except Misshapen as trouble:
        raise refusal(f"{driver.name} with {driver.size} environments {trouble}") from None
    except Refusal:
        raise
    except Exception as error:  # noqa: BLE001
        raise Refusal("begin", reason=reason_of(error)) from None
    single = next(iter(driver.instances()), None)
    has_goals = all(key in getattr(driver.observation_space, "spaces", ()) for key in KEYS)
    description = {
        **form.described(),
        # The vector has its own time limits.
        **dict.fromkeys(("threshold", "maxEpisodeSteps", "id", "release")),
        "vector": {"size": task.vector_size, "seedsRows": driver.seeds_rows, **({"agents": driver.agents} if driver.agents > 1 else {})},
        "spaces": stored_spaces(world, form),
        "actionNames": None if single is None else names_of(single, form.actions),
        "unsaved": [*statistics_in(driver.layers[-1]), *unsaved_statistics(single)],
        **({"goals": {"fault": "it needs a single environment, and this is a vector environment"}} if has_goals else {}),
        "draws": "rgb_array" in ((getattr(driver.layers[-1], "metadata", None) or {}).get("render_modes") or ()),
    }
    return description, form, world


def _tried(world: Any, form: Any, batch: Batch) -> Any:
    """Takes random steps. Returns the form, with masks if only the infos of steps have them."""
    random, end = numpy.random.default_rng(0), time.monotonic() + STEPS_S
    try:
        for _ in range(PROBE_STEPS):
            batch.step(batch.random_actions(random))
            if form.choices > 0 and form.mask is None and batch.driver.masks_in(batch.infos) is not None:
                return Form(world, "info")
            if time.monotonic() > end:
                break
    except (Misshapen, Refusal):
        raise
    except Exception:  # noqa: BLE001, S110
        # A step that fails is reported where it is learned from.
        pass
    return form
