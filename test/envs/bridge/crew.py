"""test/support/crew.ts in PettingZoo, whose agents step one after another although they act at once."""

import numpy as np
from gymnasium.spaces import Box, Dict, Discrete, MultiBinary, Tuple
from pettingzoo import ParallelEnv
from pettingzoo.utils import parallel_to_aec

SCOUT = Box(1, 2, (2,)), Discrete(2, start=10)
PILOT = Dict(action_mask=MultiBinary(5), fuel=Discrete(2), observation=Box(-5, 5, (3,))), Tuple([Discrete(3), Discrete(2), Box(0, 1, (1,))])
CRANE = Box(3, 9, (1,)), Box(np.float32([-1, 0]), np.float32([1, 1]))
SEEN = dict(enumerate([[1, 2], [2, 1], {"fuel": 1, "observation": [-3, 4, 5], "action_mask": [0, 1, 1, 1, 1]}, [9]]))


class Crew(ParallelEnv):
    def __init__(self):
        self.metadata, self.render_mode, self.possible_agents = {}, None, list(SEEN)

    def observation_space(self, agent):
        return (SCOUT, SCOUT, PILOT, CRANE)[agent][0]

    def action_space(self, agent):
        return (SCOUT, SCOUT, PILOT, CRANE)[agent][1]

    def reset(self, seed=None, options=None):
        self.agents = list(SEEN)
        return SEEN, {agent: {} for agent in SEEN}

    def step(self, actions):
        assert all(self.action_space(agent).contains(action) for agent, action in actions.items()), actions
        first, second, pilot, crane = actions.values()
        rewards = [first, second, 100 * pilot[0] + 10 * pilot[1] + pilot[2][0], 10 * crane[0] + crane[1]]
        self.agents = []
        return SEEN, dict(enumerate(rewards)), dict.fromkeys(SEEN, True), dict.fromkeys(SEEN, False), {agent: {} for agent in SEEN}


def make():
    return parallel_to_aec(Crew())
