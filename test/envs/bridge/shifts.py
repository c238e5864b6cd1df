"""test/support/shifts.ts in PettingZoo. `masks`: where they are; "late": in the info of agents that enter late."""

import numpy as np
from gymnasium import spaces
from pettingzoo import ParallelEnv

SEEN = spaces.Box(np.float32([1, 0]), np.float32([99, 99]))
MASK = np.int8([0, 0, 0, 1])


class Shifts(ParallelEnv):
    def __init__(self, spans, cut=False, masks=None):
        self.spans = {f"agent_{i}": span for i, span in enumerate(spans)}
        self.possible_agents, self.cut, self.masks = list(self.spans), cut, masks
        if masks == "method":
            self.action_masks = lambda agent: MASK

    def observation_space(self, agent):
        return spaces.Dict(observation=SEEN, action_mask=spaces.MultiBinary(4)) if self.masks == "observation" else SEEN

    def action_space(self, agent):
        return spaces.Discrete(4)

    def is_masked(self, name):
        return self.masks is not None and (self.masks != "late" or self.spans[name][0] > 0)

    def shown(self, names):
        seen = {name: np.float32([1 + self.possible_agents.index(name), self.t]) for name in names}
        if self.masks == "observation":
            seen = {name: {"observation": value, "action_mask": MASK} for name, value in seen.items()}
        return seen, {name: {"action_mask": MASK} if self.masks in ("info", "late") and self.is_masked(name) else {} for name in names}

    def working(self):
        return [name for name, (first, end) in self.spans.items() if first <= self.t < end]

    def reset(self, seed=None, options=None):
        self.t = 0
        self.agents = self.working()
        return self.shown(self.agents)

    def step(self, actions):
        assert list(actions) == self.agents, actions
        rewards = {name: -100.0 if self.is_masked(name) and action != 3 else 1.0 for name, action in actions.items()}
        self.t += 1
        self.agents = self.working()
        seen, infos = self.shown([*actions, *self.agents])
        ended, never = {name: name not in self.agents for name in seen}, dict.fromkeys(seen, False)
        return seen, rewards, never if self.cut else ended, ended if self.cut else never, infos
