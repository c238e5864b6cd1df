"""A script that trains a lambda, for gossip-cost.ts. It takes the words of `grapevine start` and `join`, and prints how to join."""

import argparse
import os
import shlex
import sys
import threading
import time
from subprocess import run

import grapevine
import gymnasium


def print_command(folder: str) -> None:
    """Waits until the peer runs."""
    invite = [*shlex.split(os.environ["GRAPEVINE"]), "invite", "--data-dir", folder]
    while (
        invited := run(invite, capture_output=True, text=True, check=False)
    ).returncode:
        time.sleep(0.5)
    token = next(
        word for word in invited.stdout.split() if word.startswith("grapevine:")
    )
    print(f"Paste this to join:\n{sys.executable} {__file__} join {token}", flush=True)


parser = argparse.ArgumentParser()
parser.add_argument("command")
parser.add_argument("token", nargs="?")
parser.add_argument("--data-dir")
parser.add_argument("--until")
parser.add_argument("--seed", type=int)
parser.add_argument("--wait-for-peers", type=int)
parser.add_argument("--set", action="append", default=[])
given, _ = parser.parse_known_args()
budget = dict(one.split("=") for one in given.set).get("horizonSteps")
threading.Thread(target=print_command, args=[given.data_dir], daemon=True).start()
grapevine.train(
    lambda: gymnasium.make("Swimmer-v5"),
    **(
        {"join": given.token}
        if given.token
        else {"seed": given.seed, "total_steps": int(budget or 0)}
    ),
    data_dir=given.data_dir,
    wait_for_peers=given.wait_for_peers,
    verbose=False,
)
