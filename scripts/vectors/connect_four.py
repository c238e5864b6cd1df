"""Games of PettingZoo's connect_four_v3: `python scripts/vectors/connect_four.py > test/vectors/connect_four.json`.

A game is its columns, and a line for each position from the empty board on: who moves, its observation (the 84 flags
in hexadecimal), its action mask, the reward of the move before, and whether the game is over.
"""

import json
import os
import random
from importlib.metadata import version
from typing import Any

os.environ["PYGAME_HIDE_SUPPORT_PROMPT"] = "1"

from pettingzoo.classic import connect_four_v3

RANDOM_GAMES = 24
# Few random games fill the board, so these are searched for: draws, and wins with the last disc.
FULL_GAMES = 2
CELLS = 42


def position(env: Any, reward: int) -> str:
    seen = env.observe(env.agent_selection)
    flags = "".join(str(flag) for flag in seen["observation"].flatten())
    mask = "".join(str(flag) for flag in seen["action_mask"])
    over = int(env.terminations[env.agent_selection])
    return f"{env.possible_agents.index(env.agent_selection)} {int(flags, 2):x} {mask} {reward} {over}"


def play(seed: int) -> tuple[str, list[str]]:
    """Random moves among those that the mask allows."""
    rng = random.Random(seed)
    env = connect_four_v3.raw_env()
    env.reset()
    columns, positions = "", [position(env, 0)]
    while not env.terminations[env.agent_selection]:
        mover = env.agent_selection
        mask = env.observe(mover)["action_mask"]
        column = rng.choice([c for c, allowed in enumerate(mask) if allowed])
        env.step(column)
        columns += str(column)
        positions.append(position(env, env.rewards[mover]))
    return columns, positions


def full_games(reward: int) -> list[tuple[str, list[str]]]:
    found: list[tuple[str, list[str]]] = []
    seed = RANDOM_GAMES
    while len(found) < FULL_GAMES:
        columns, positions = play(seed)
        if len(columns) == CELLS and positions[-1].endswith(f" {reward} 1"):
            found.append((columns, positions))
        seed += 1
    return found


games = [play(seed) for seed in range(RANDOM_GAMES)] + full_games(0) + full_games(1)
recorded = [{"columns": columns, "positions": positions} for columns, positions in games]
print(json.dumps({"pettingzoo": version("pettingzoo"), "games": recorded}))
