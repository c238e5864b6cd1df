"""Peers that stay in their run while their loop pauses, as between two calls of `learn`. Each leaves when the pause gets long, or at exit."""

from __future__ import annotations

import atexit
import os
import threading
from typing import Protocol

#: Seconds that a peer waits for its loop: enough to save and evaluate a model. After that the others should no longer count on its steps.
IDLE_SECONDS = 30.0


class Peer(Protocol):
    def close(self) -> None: ...


_lock = threading.RLock()
#: With the real path of each one's data folder.
_idle: dict[Peer, tuple[str, threading.Timer]] = {}


def keep(peer: Peer, data_dir: str) -> None:
    """Until `wake`, only this module touches `peer`."""
    timer = threading.Timer(IDLE_SECONDS, _leave, [peer])
    timer.daemon = True
    with _lock:
        _idle[peer] = os.path.realpath(data_dir), timer
        timer.start()


def wake(peer: Peer) -> bool:
    """Whether it was still waiting."""
    with _lock:
        waiting = _idle.pop(peer, None)
        if waiting is not None:
            waiting[1].cancel()
        return waiting is not None


def release(data_dir: str | None = None) -> None:
    """Closes the idle peer that holds this folder, which another one needs; None: all."""
    with _lock:
        for peer, (folder, _) in list(_idle.items()):
            if data_dir is None or folder == os.path.realpath(data_dir):
                _leave(peer)


def _leave(peer: Peer) -> None:
    with _lock:
        if wake(peer):
            peer.close()


def _in_child() -> None:
    global _lock
    _lock = threading.RLock()
    _idle.clear()


atexit.register(release)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)
