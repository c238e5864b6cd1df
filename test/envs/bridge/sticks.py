"""Take one to three of nine sticks; who takes the last one wins. Its arguments bend PettingZoo's conventions as public games do."""

from gymnasium.spaces import Discrete
from pettingzoo import AECEnv


class Sticks(AECEnv):
    """`cleared`: only `last()` gives rewards. `toll`: what each earlier move pays the next player. `restarts`: a move restarts the mover's total."""

    def __init__(self, parallel=False, cleared=False, toll=0, restarts=False, players="ab"):
        self.metadata = {"is_parallelizable": parallel}
        self.possible_agents, self.cleared, self.toll, self.restarts = list(players), cleared, toll, restarts

    def observation_space(self, agent):
        return Discrete(10)

    def action_space(self, agent):
        return Discrete(3)

    def observe(self, agent):
        return self.sticks

    def reset(self, seed=None, options=None):
        self.sticks, self.agents, self.agent_selection = 9, self.possible_agents[:], "a"
        self.rewards, self._cumulative_rewards, self.terminations, self.truncations = (dict.fromkeys(self.agents, 0) for _ in range(4))
        self.infos = {agent: {} for agent in self.agents}

    def step(self, action):
        mover = self.agent_selection
        if self.terminations[mover]:
            self._was_dead_step(action)
            return
        if self.restarts:
            self._cumulative_rewards[mover] = 0
        self.agent_selection = other = self.agents[(self.agents.index(mover) + 1) % len(self.agents)]
        self.sticks = max(0, self.sticks - int(action) - 1)
        gain = -self.toll if self.sticks else 1
        self.rewards = {**dict.fromkeys(self.agents, 0), mover: gain, other: -gain}
        self.terminations = dict.fromkeys(self.agents, self.sticks == 0)
        self._accumulate_rewards()
        if self.cleared:
            self._clear_rewards()
