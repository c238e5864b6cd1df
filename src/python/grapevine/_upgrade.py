"""
Checks the format of a stored file, and gives the facts of any release's policy file today's form, as store/upgrade-policy.ts does. Only the
decoded value changes, never the file.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

#: The latest format of each kind of file that this package reads. All formats of a checkpoint hold a training loop's parameters alike.
VERSIONS = {"policy": 1, "checkpoint": 3}


def is_of_kind(metadata: Mapping[str, str], kind: str, error: type[Exception] = ValueError) -> bool:
    """Whether a file's metadata name this kind of file. Raises `error` if a later Grapevine wrote the file."""
    found = re.fullmatch(rf"grapevine {kind} ([1-9]\d*)", metadata.get("format", ""))
    if found and int(found[1]) > VERSIONS[kind]:
        raise error(f'The {kind} has the format "{found[0]}" of a later Grapevine, so upgrade grapevine-rl on this machine to open it.')
    return found is not None


def upgrade_policy(facts: Mapping[str, Any]) -> dict[str, Any]:
    upgraded = {**facts, "observe": [_with_constants(stage) for stage in facts["observe"]]}
    # Releases before 0.3.0 did not store the factor by which they had divided rewards.
    if any(wrapper["id"] == "normaliseRewards" for wrapper in facts.get("wrappers", ())):
        upgraded.setdefault("rewardScale", None)
    return upgraded


def _with_constants(stage: Mapping[str, Any]) -> Mapping[str, Any]:
    """Releases up to 0.5.0 did not list the inputs that never varied. While those keep their values, listing them changes no action."""
    constants = [{"at": at, "name": f"observation[{at}]"} for at, variance in enumerate(stage.get("variance", ())) if variance == 0]
    return {"constants": constants, **stage} if constants else stage
