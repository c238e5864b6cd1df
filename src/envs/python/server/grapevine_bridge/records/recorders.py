"""Makes Stable-Baselines3's monitors, and its and Gymnasium's video recorders, ask before they record. None of them is imported for that."""

from __future__ import annotations

import importlib.machinery
import io
import os
import sys
import warnings
from collections.abc import Callable
from typing import Any

MONITOR = "stable_baselines3.common.monitor"
# The class of each module, and its method without which no video begins.
VIDEOS = {
    "gymnasium.wrappers.rendering": ("RecordVideo", "start_recording"),
    "gymnasium.wrappers.vector.rendering": ("RecordVideo", "start_recording"),
    "stable_baselines3.common.vec_env.vec_video_recorder": ("VecVideoRecorder", "_video_enabled"),
}


class Recorders:
    """`may_record` gets a monitor's file, or the path with which a recorder's videos begin."""

    def __init__(self, may_record: Callable[[str], bool]) -> None:
        self._may_record = may_record

    def install(self, trains: bool) -> None:
        sys.meta_path.insert(0, self)
        for name in {MONITOR, *VIDEOS} & set(sys.modules):
            self._adapt(sys.modules[name])
        if not trains:
            warnings.filterwarnings("ignore", ".*Overwriting existing videos")

    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        spec: Any = importlib.machinery.PathFinder.find_spec(name, path) if name == MONITOR or name in VIDEOS else None
        if spec is not None:
            execute = spec.loader.exec_module

            def adapting(module: Any) -> None:
                execute(module)
                self._adapt(module)

            spec.loader.exec_module = adapting
        return spec

    def _adapt(self, module: Any) -> None:
        if module.__name__ == MONITOR:
            _only_if(self._opens, module.ResultsWriter, "__init__")
        elif kind := getattr(module, VIDEOS[module.__name__][0], None):
            _only_if(self._films, kind, VIDEOS[module.__name__][1])

    def _opens(self, writer: Any, filename: str = "", *_: Any, **__: Any) -> bool:
        # A ResultsWriter without a logger writes no rows.
        writer.logger, writer.file_handler = None, io.StringIO()
        ending = "" if filename.endswith("monitor.csv") else "/monitor.csv" if os.path.isdir(filename) else ".monitor.csv"
        return self._may_record(filename + ending)

    def _films(self, recorder: Any, *_: Any, **__: Any) -> bool:
        return self._may_record(os.path.join(recorder.video_folder, f"{recorder.name_prefix}-"))


def _only_if(allows: Callable[..., bool], kind: type, name: str) -> None:
    method = getattr(kind, name)
    setattr(kind, name, lambda *given, **named: method(*given, **named) if allows(*given, **named) else None)
