"""Other libraries' demonstrations in memory, as the arrays of an .npz file. Raises ValueErrors whose text follows a colon.

Arrays keep their names, which learn/demonstrations/named-arrays.ts understands. None of those libraries is imported.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Iterator, Mapping, Sequence
from importlib import import_module
from pathlib import Path
from typing import Any

import numpy
from gymnasium import spaces
from numpy.typing import NDArray

from .demonstrations import Arrays

# As MAX_EPISODES in learn/demonstrations/limits.ts.
EPISODES_MAX = 250_000
ACTIONS = ("actions", "action", "acts", "act")
INFOS = ("infos", "info")
# Where Stable-Baselines3's vector environments note a time limit.
TIME_LIMIT = "TimeLimit.truncated"
# What a tuple holds, by its length.
TUPLES = {
    2: ("observations", "actions"),
    3: ("observations", "actions", "rewards"),
    5: ("observations", "actions", "rewards", "next_observations", "dones"),
    6: ("observations", "actions", "rewards", "next_observations", "terminations", "truncations"),
}


def arrays_of(given: Any) -> dict[str, Any] | None:
    """None: `given` is no form of demonstrations."""
    if all(hasattr(given, name) for name in ("pos", "full", "n_envs", "dones")):
        return _of_replay_buffer(given)
    if (record := _record(given)) is not None:
        return _of_columns(record)
    if not isinstance(given, (Sequence, Iterator)) or isinstance(given, (str, bytes)):
        return None
    items = list(given)
    if not items:
        return {}
    records = [_record(item) for item in items]
    # A tuple or a dict may be one step. Steps are stacked, and so are episodes of equal length, which the reader tells apart.
    if all(isinstance(item, (tuple, Mapping)) for item in items) and None not in records:
        return _of_columns(_transposed(records))
    episodes = [_transposed([_record(step) for step in item]) if isinstance(item, list) else one for item, one in zip(items, records)]
    return None if None in episodes else _of_episodes(episodes)


def of_imitation_folder(folder: Path) -> dict[str, Any]:
    """What `imitation.data.serialize.save` writes: a Hugging Face dataset with a row for each trajectory."""
    episodes = []
    for file in json.loads((folder / "state.json").read_bytes())["_data_files"]:
        with import_module("pyarrow.ipc").open_stream(str(folder / file["filename"])) as stream:
            episodes += stream.read_all().to_pylist()
    return _of_episodes(episodes)


def _record(value: Any) -> dict[str, Any] | None:
    """Its fields by name."""
    if isinstance(value, Mapping):
        # numpy.load refuses the pickled infos of imitation's files.
        return {name: value[name] for name in value if not (name in INFOS and isinstance(value, numpy.lib.npyio.NpzFile))}
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        fields = {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
        return dict(fields.get("arrays", fields))
    if hasattr(value, "_asdict"):
        return dict(value._asdict())
    if isinstance(value, tuple) and len(value) in TUPLES and not all(map(_has_actions, value)):
        return dict(zip(TUPLES[len(value)], value))
    return dict(vars(value)) if _has_actions(value) and hasattr(value, "__dict__") else None


def _has_actions(value: Any) -> bool:
    return any(name in value if isinstance(value, Mapping) else hasattr(value, name) for name in ACTIONS)


def _transposed(records: Sequence[Any]) -> dict[str, Any]:
    """Lists by name, of records that have the same names."""
    for number, record in enumerate(records):
        if record is None or record.keys() != records[0].keys():
            raise ValueError(f"item {number} of a list is no step or trajectory with the same fields as item 0")
    return {name: [record[name] for record in records] for name in (records[0] if records else ())}


def _leaves(name: str, value: Any) -> Iterator[tuple[str, Any]]:
    """A Dict's parts get names such as "observations/KEY". It may be a dict of arrays, imitation's DictObs, or a list of dicts."""
    if isinstance(value, (list, numpy.ndarray)) and getattr(value, "ndim", 1) == 1 and len(value) > 0 and hasattr(value[0], "items"):
        value = _transposed([dict(one.items()) for one in value])
    if hasattr(value, "items") and not hasattr(value, "__array__"):
        for key, part in value.items():
            yield from _leaves(f"{name}/{key}", part)
    elif value is not None:
        yield name, value


def _fields(record: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for key, field in record.items() if key not in INFOS for name, value in _leaves(key, field)}


def _numbers(value: Any) -> NDArray[Any] | None:
    """None for text, objects and rows of different lengths."""
    try:
        array = numpy.asarray(value.tolist() if getattr(value, "dtype", None) == numpy.dtype(object) else value)
    except ValueError:
        return None
    return array if array.dtype.kind in "buif" else None


def _actions(fields: Mapping[str, Any]) -> Any:
    found = next((value for stem in ACTIONS for name, value in fields.items() if name.split("/")[0] == stem), None)
    if found is None:
        raise ValueError(f'there is no array "actions", only {", ".join(fields)}')
    return found


def _timeouts(record: Mapping[str, Any]) -> NDArray[Any] | None:
    """Of each step, if its infos speak of time limits. imitation stores an info as JSON."""
    infos = next((record[name] for name in INFOS if isinstance(record.get(name), (list, numpy.ndarray))), ())
    infos = [json.loads(info) if isinstance(info, str) and TIME_LIMIT in info else info for info in infos]
    flags = [info.get(TIME_LIMIT) if isinstance(info, Mapping) else None for info in infos]
    kinds = {type(flag) for flag in flags} - {type(None)}
    return numpy.array(flags, bool) if kinds and kinds <= {bool, numpy.bool_} else None


def _of_columns(record: Mapping[str, Any]) -> dict[str, Any]:
    """Each field has all steps, or a list with an array for each episode."""
    fields = _fields(record)
    actions = _actions(fields) if fields else ()
    if _numbers(actions) is None and all(hasattr(one, "__len__") for one in actions):
        lists = {name: value for name, value in record.items() if name in INFOS} | fields
        lists = {name: value for name, value in lists.items() if isinstance(value, (list, tuple, numpy.ndarray)) and len(value) == len(actions)}
        return _of_episodes([dict(zip(lists, values)) for values in zip(*lists.values())])
    if (timeouts := _timeouts(record)) is not None:
        fields[TIME_LIMIT] = timeouts
    arrays = Arrays()
    for name, value in fields.items():
        # The reader names an array that it needs and that holds no numbers.
        numbers = _numbers(value)
        arrays.add(name, [""] if numbers is None else numpy.atleast_1d(numbers))
    return arrays.joined()


def _of_episodes(episodes: Sequence[Any]) -> dict[str, Any]:
    """One after another, with `episode_lengths`. A single value of an episode, such as imitation's `terminal`, becomes one row."""
    if len(episodes) > EPISODES_MAX:
        raise ValueError(f"there are {len(episodes):,} episodes, over the limit of {EPISODES_MAX:,}; give fewer")
    arrays, first = Arrays(), None
    timeouts = [_timeouts(episode) for episode in episodes]
    has_timeouts = any(flags is not None for flags in timeouts)
    for number, (episode, flags) in enumerate(zip(episodes, timeouts)):
        fields = {name: array for name, value in _fields(episode).items() if (array := _numbers(value)) is not None}
        fields.pop("episode_lengths", None)
        steps = len(numpy.atleast_1d(_actions(fields)))
        # How many more rows than steps each array has, and the shape of a row.
        form = {name: (len(array) - steps, array.shape[1:]) if array.ndim else None for name, array in fields.items()}
        first = form if first is None else first
        if odd := sorted(name for name in first.keys() | form.keys() if first.get(name, "") != form.get(name, "")):
            raise ValueError(f'in episode {number}, "{odd[0]}" is missing, or does not fit the {steps} actions as in episode 0')
        for name, array in fields.items():
            arrays.add(name, numpy.atleast_1d(array))
        arrays.add("episode_lengths", [steps])
        if has_timeouts:
            arrays.add(TIME_LIMIT, numpy.zeros(steps, bool) if flags is None else flags)
    return arrays.joined()


def _of_replay_buffer(buffer: Any) -> dict[str, Any]:
    """Stable-Baselines3's ReplayBuffer, DictReplayBuffer or HerReplayBuffer: a ring of [buffer_size, n_envs, ...], whose oldest row is `pos` once it is full."""
    size, shares_memory = buffer.buffer_size, getattr(buffer, "optimize_memory_usage", False)
    # With shared memory, the observation in row `pos` is already the newest step's next one.
    rows = numpy.arange(buffer.pos + shares_memory, buffer.pos + size) % size if buffer.full else numpy.arange(buffer.pos)
    names = ["observations", "actions", "rewards", "dones", *([] if shares_memory else ["next_observations"])]
    fields = _fields({name: getattr(buffer, name) for name in names + (["timeouts"] if buffer.handle_timeout_termination else [])})
    arrays = Arrays()
    for env in range(buffer.n_envs if len(rows) > 0 else 0):
        for name, values in fields.items():
            arrays.add(name, values[rows, env])
        if shares_memory:
            # After an episode's last step, the next row holds the first observation of another.
            arrays.add("next_observations", buffer.observations[(rows + (buffer.dones[rows, env] == 0)) % size, env])
        arrays.add("episode_lengths", [len(rows)])
    joined, space = arrays.joined(), buffer.action_space
    # SAC and TD3 store actions scaled to [-1, 1]. Larger ones were added by hand, as the environment takes them.
    if joined and isinstance(space, spaces.Box) and space.is_bounded() and numpy.abs(joined["actions"]).max() <= 1 + 1e-6:
        low, high = space.low.reshape(-1), space.high.reshape(-1)
        joined["actions"] = numpy.clip(low + (joined["actions"] + 1) / 2 * (high - low), low, high)
    return joined
