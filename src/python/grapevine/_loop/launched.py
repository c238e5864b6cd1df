"""A script that a launcher runs on a host. Its first `Swarm` joins the launcher's run, whatever its options say (src/launch/host/process.ts)."""

from __future__ import annotations

import json
import os
import random
import sys
from typing import NamedTuple

import numpy as np


class Job(NamedTuple):
    #: Of the daemon's command.
    words: list[str]
    data_dir: str


def rank() -> int:
    """0 in the script that you started; from 1 in the copies that `Swarm(hosts=...)` runs."""
    return int(os.environ.get("GRAPEVINE_RANK", "0"))


def take_job() -> Job | None:
    """None unless this script was launched. It was launched for one run, so it ends where it would begin another."""
    if rank() == 0:
        return None
    job = os.environ.pop("GRAPEVINE_JOB", None)
    if job is None:
        sys.exit(0)
    return Job(*json.loads(job))


def own_seed(seed: int) -> int:
    """Another one for each rank, and far from the others', because vectors add the number of each environment."""
    return int(np.random.SeedSequence([seed, rank()]).generate_state(1)[0] >> 1)


def reseed() -> None:
    """Copies of a script that sets a seed would otherwise explore alike."""
    seed = own_seed(random.getrandbits(32))
    random.seed(seed)
    np.random.seed(seed)
    if "torch" in sys.modules:
        sys.modules["torch"].manual_seed(seed)
