"""Environments with several agents: PettingZoo's ids, agents whose spaces differ, and games in turns."""
