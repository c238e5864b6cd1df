"""Reports which attributes of some classes' instances are read and assigned during one call."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator
from types import FrameType
from typing import Any

#: Gets an instance and the name of its attribute, before the access. Accesses of its own are not reported.
Listener = Callable[[Any, str], None]


@contextlib.contextmanager
def watching(classes: Iterable[type], on_read: Listener, on_write: Listener) -> Iterator[None]:
    """The classes are as they were afterwards. A native class cannot be watched."""
    is_listening = False

    def reporting(usual: Callable[..., Any], listener: Listener) -> Callable[..., Any]:
        def access(instance: Any, name: str, *value: Any) -> Any:
            nonlocal is_listening
            if not is_listening:
                is_listening = True
                try:
                    listener(instance, name)
                finally:
                    is_listening = False
            return usual(instance, name, *value)

        return access

    with contextlib.ExitStack() as restoring:
        for kind in classes:
            for method, listener in (("__getattribute__", on_read), ("__setattr__", on_write)):
                own = vars(kind).get(method)
                with contextlib.suppress(TypeError):
                    setattr(kind, method, reporting(getattr(kind, method), listener))
                    restoring.callback(_restore, kind, method, own)
        yield


def _restore(kind: type, method: str, own: Any) -> None:
    if own is None:
        delattr(kind, method)
    else:
        setattr(kind, method, own)


def running_method(instance: Any, *names: str) -> str | None:
    """The innermost of these methods that is running for `instance`."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None:
        code = frame.f_code
        if code.co_name in names and code.co_argcount > 0 and frame.f_locals.get(code.co_varnames[0]) is instance:
            return code.co_name
        frame = frame.f_back
    return None
