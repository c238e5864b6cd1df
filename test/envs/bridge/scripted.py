"""A game whose course is given: o moves twice, then x once. A player sees its own number and the move's, and the mask in its info forbids that move's.

The seed chooses the end: 0 a win of x, 1 a truncation that selects the player who is out first, 2 a loss that is paid in a step without an action,
3 an exception in the second move.
"""

from gymnasium.spaces import Box, Discrete
from pettingzoo import AECEnv

MOVERS = "ooxo"

opponents = {"echo": lambda observation, mask, rng: observation[0] - 7 + mask[0] + rng.integers(1), "lost": lambda *_: "left"}


class Scripted(AECEnv):
    def __init__(self, players="xo", loss=-1):
        self.possible_agents, self.loss, self.end = list(players), loss, 0

    def observation_space(self, agent):
        return Box(0, 9, (2,))

    def action_space(self, agent):
        return Discrete(4)

    def observe(self, agent):
        return [7 + self.possible_agents.index(agent), self.t]

    def reset(self, seed=None, options=None):
        self.t, self.agents, self.end = 0, self.possible_agents[:], self.end if seed is None else seed
        self.rewards, self._cumulative_rewards, self.terminations, self.truncations = (dict.fromkeys(self.agents, 0) for _ in range(4))
        self.select()

    def select(self):
        self.agent_selection = MOVERS[self.t]
        self.infos = {agent: {"action_mask": [i != self.t for i in range(4)]} for agent in self.agents}

    def step(self, action):
        if self.t == 3:
            self._was_dead_step(action)
            if self.end == 2 and self.agents:
                self.rewards["x"] = 1
            return
        self.t += 1
        assert (self.end, self.t) != (3, 2)
        self.rewards = [{"x": -2, "o": 2}, {"x": 3, "o": -3}, {"x": int(self.end != 2), "o": self.loss}][self.t - 1]
        self.select()
        if self.t == 3 and self.end == 1:
            self.truncations = dict.fromkeys(self.agents, True)
            self._deads_step_first()
        elif self.t == 3:
            self.terminations = dict.fromkeys(self.agents, True)
