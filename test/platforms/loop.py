"""`loop.py` creates a run, prints its invite token and stays; `loop.py TOKEN` joins it and prints what it has after some mixes."""

import json
import sys
import time

import grapevine
import numpy as np

MIXES = 3

token = sys.argv[1] if len(sys.argv) > 1 else None
weights = np.full(100, 7.0 if token is None else 0.0, np.float32)
with grapevine.Swarm({"weights": weights}, task="constant", join=token, data_dir="loop", flags=["--no-http"]) as swarm:
    if token is None:
        print(swarm.invitation, flush=True)
    while token is None or swarm.mixes < MIXES:
        swarm.updated()
        time.sleep(0.05)
    print(json.dumps({"peers": swarm.peers, "mean": float(weights.mean())}))
