"""The id by which a wrapped environment finds its entry in a file of rl-zoo3. settings/sb3/zoo-file.ts chooses the entry."""

from __future__ import annotations

import contextlib
import os
import re

from .environment import OF_DAEMON, Environment

# A key that names an entry, in YAML or JSON.
ENTRY_KEY = re.compile(rb"(-v\d+|\batari)['\"]?\s*:")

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
        # Without its zero bytes, the ASCII of UTF-16 reads as UTF-8.
        return ENTRY_KEY.search(file.read(CONFIG_BYTES_MAX).replace(b"\0", b"")) is not None
