"""What `train(demonstrations=)` takes, as the daemon's `--demonstrations`, which checks it against the environment."""

from __future__ import annotations

import dataclasses
import io
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._spaces import bridge
from .files import write_whole


@dataclasses.dataclass(frozen=True, eq=False, repr=False)
class Demonstrations:
    """Episodes from `grapevine.record`, for `train(demonstrations=)`."""

    #: As in the file: observations, actions, rewards, terminations, truncations, and action_masks if there are any.
    arrays: Mapping[str, Any]

    @property
    def returns(self) -> NDArray[np.float64]:
        """Of each episode."""
        ends = np.flatnonzero(self.arrays["terminations"] | self.arrays["truncations"])
        return np.array([rewards.sum() for rewards in np.split(self.arrays["rewards"], ends[:-1] + 1)])

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes an .npz file for `demonstrations=` and `--demonstrations`."""
        packed = io.BytesIO()
        np.savez_compressed(packed, **self.arrays)
        write_whole(Path(path).expanduser(), packed.getvalue())

    def __len__(self) -> int:
        return len(self.returns)

    def __repr__(self) -> str:
        return f"Demonstrations({len(self)} episodes, {len(self.arrays['rewards'])} steps, mean return {self.returns.mean():.4g})"


def demonstrations_flag(given: Any, folder: Path) -> str:
    """What is in memory is written into `folder`."""
    if isinstance(given, (str, os.PathLike)):
        return os.path.expanduser(given)
    path = folder / "demonstrations.npz"
    try:
        if isinstance(given, Demonstrations):
            given.save(path)
        elif hasattr(given, "iterate_episodes"):
            bridge("demonstrations").of_minari(given).save(path)
        elif (arrays := bridge("trajectories").arrays_of(given)) is not None:
            Demonstrations(arrays).save(path)
        else:
            forms = "what grapevine.record returns, an .npz file, its arrays, a list of trajectories, a replay buffer or a Minari dataset"
            raise TypeError(f"demonstrations must be {forms}, not {given!r:.100}.")
    except ValueError as error:
        raise ValueError(f"Cannot learn from the demonstrations: {str(error).rstrip('.')}.") from None
    return str(path)
