"""Ten steps, 1 for each action that Gymnasium's own sampling allows and -1 for any other. `form`: of the mask; `place`: where it is."""

import gymnasium
import numpy as np
from gymnasium import spaces

SEEN = spaces.Box(0, 1, (1,))
THREE, FIRST, LAST = spaces.Discrete(3), np.int8([1, 0, 0]), np.int8([0, 0, 1])
FLAGS = spaces.MultiBinary(3)
# The action space, its mask, and the space of that mask.
FORMS = {
    "dict": (spaces.Dict(move=THREE, attack=THREE), {"move": FIRST, "attack": LAST}, spaces.Dict(move=FLAGS, attack=FLAGS)),
    "box": (spaces.Tuple([THREE, spaces.Box(-1, 1, (2,))]), (LAST, None), None),
    "nothing": (spaces.MultiDiscrete([3, 3]), (LAST, np.zeros(3, np.int8)), spaces.Tuple([FLAGS, FLAGS])),
    "bits": (spaces.MultiBinary(3), LAST, spaces.Box(0, 2, (3,), np.int8)),
}


class Masked(gymnasium.Env):
    def __init__(self, form, place, reward=None):
        self.action_space, self.mask, mask_space = FORMS[form]
        self.form, self.place, self.reward = form, place, reward
        self.observation_space = spaces.Dict(seen=SEEN, action_mask=mask_space) if place == "observation" else SEEN
        if place == "method":
            self.action_masks = lambda: self.mask

    def shown(self):
        seen = np.float32([self.t / 10])
        in_info = self.place == "info" or (self.place == "steps" and self.t > 0)
        return {"seen": seen, "action_mask": self.mask} if self.place == "observation" else seen, {"action_mask": self.mask} if in_info else {}

    def reset(self, *, seed=None, options=None):
        self.t = 0
        return self.shown()

    def step(self, action):
        wanted = self.action_space.sample(mask=self.mask)
        allowed = action[0] == wanted[0] if self.form == "box" else np.array_equal(action, wanted)
        reward = 1.0 if allowed or (self.place == "steps" and self.t == 0) else -1.0
        self.t += 1
        seen, info = self.shown()
        return seen, reward if self.reward is None else np.float32(self.reward), self.t == 10, False, info
