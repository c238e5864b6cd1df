"""The device of the rivals, and the events that they print for program.ts."""

from __future__ import annotations

import json
from typing import Any

import torch


def say(event: str, **fields: Any) -> None:
    print(json.dumps({"event": event, **fields}), flush=True)


def chosen_device(on_gpu: bool) -> torch.device:
    """Exits if a GPU is wanted and PyTorch has none. PyTorch gets one thread, because more would compete with the environments."""
    torch.set_num_threads(1)
    device = torch.accelerator.current_accelerator(check_available=True) if on_gpu else torch.device("cpu")
    if device is None:
        raise SystemExit(f"PyTorch {torch.__version__} finds no GPU.")
    name = torch.cuda.get_device_name() if device.type == "cuda" else device.type
    say("note", message=f"PyTorch {torch.__version__} on {name}.")
    return device
