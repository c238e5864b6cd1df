"""The id by which a wrapped environment finds its entry in a file of rl-zoo3. settings/sb3/zoo-file.ts chooses the entry."""

from __future__ import annotations

import contextlib
import json
import os
import re

from .environment import OF_DAEMON, Environment

# A key that names an entry, in YAML or JSON.
ENTRY_KEY = re.compile(r"(-v\d+|\batari)['\"]?\s*:")

# Bytes: the daemon refuses a larger settings file.
CONFIG_BYTES_MAX = 2**20


def id_for_entry(environment: Environment, config: str | None) -> str | None:
    """What `gymnasium.make` was given for the environment below its wrappers. Creates and closes one instance, if the file `config` has entries."""
    original = None if isinstance(environment.source, str) else environment.source.original
    if original is None or config is None or not _may_have_entries(config):
        return None
    found = None
    # The workers report an environment that cannot be created, with its traceback.
    with contextlib.suppress(Exception):
        env = original.create(**{name: value for name, value in environment.options.items() if name not in OF_DAEMON})
        found = getattr(getattr(getattr(env, "unwrapped", None), "spec", None), "id", None)
        if not original.has_instance:
            env.close()
    return found if isinstance(found, str) else None


def _may_have_entries(config: str) -> bool:
    # A pipe can be read only once, and the daemon reports a file that cannot be read.
    if not os.path.isfile(config) or not os.access(config, os.R_OK):
        return False
    with open(config, "rb") as file:
        data = file.read(CONFIG_BYTES_MAX)
    # YAML has the encodings of JSON, and the same byte-order marks.
    return ENTRY_KEY.search(data.decode(json.detect_encoding(data), "replace")) is not None
