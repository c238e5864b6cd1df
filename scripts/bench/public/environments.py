"""The public environments, made as their READMEs make them. Each has a reference: a rule of ours, or a published return."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import gymnasium as gym
import numpy as np

Env = gym.Env[Any, Any]


class JobShop(gym.Env[Any, Any]):
    """JSSEnv on Taillard's second instance (15 jobs, 15 machines), with Gymnasium's `reset`."""

    def __init__(self) -> None:
        from JSSEnv import envs

        self.shop = envs.JssEnv({"instance_path": Path(envs.__file__).parent / "instances/ta02"})
        self.action_space = self.shop.action_space
        jobs = gym.spaces.Box(0, 1, self.shop.observation_space["real_obs"].shape)
        self.observation_space = gym.spaces.Dict(action_mask=gym.spaces.MultiBinary(int(self.action_space.n)), jobs=jobs)

    def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
        super().reset(seed=seed)
        return self.copied(self.shop.reset()), {}

    def step(self, action: Any) -> tuple[Any, float, bool, bool, dict[str, Any]]:
        observation, reward, terminated, truncated, _ = self.shop.step(int(action))
        return self.copied(observation), float(reward), terminated, truncated, {}

    def copied(self, observation: Any) -> Any:
        return {"action_mask": observation["action_mask"].astype(np.int8), "jobs": observation["real_obs"].astype(np.float32)}


def grid_image(name: str) -> Env:
    from minigrid.wrappers import ImgObsWrapper

    return ImgObsWrapper(gym.make(name))


def flappy() -> Env:
    """With a time limit, because a good policy would never end."""
    return gym.make("flappy_bird_gymnasium:FlappyBird-v0", use_lidar=False, max_episode_steps=1000)


def summed(name: str, **arguments: Any) -> Env:
    """An environment of MO-Gymnasium whose objectives all have the weight 1."""
    import mo_gymnasium

    env = mo_gymnasium.make(name, **arguments)
    weighted: Env = mo_gymnasium.wrappers.LinearReward(env, np.ones(env.unwrapped.reward_dim))
    return weighted


def flap_near_lower_pipe(o: Any) -> int:
    return int(o[9] > (o[2] if o[0] > 0.02 else o[5]) - 0.07)


def steer_to_target(o: Any) -> Any:
    error = (o[3] - o[1] + np.pi) % (2 * np.pi) - np.pi
    return np.clip([-2 * error], -1, 1)


def best_allowed(o: Any, scores: Any) -> int:
    return int(np.argmax(np.where(o["action_mask"], scores, -np.inf)))


#: For each name: the id or the function that makes the environment, and its reference. README.md has the sources of the numbers.
SUITE: dict[str, tuple[str | Callable[[], Env], float | Callable[[Any], Any]]] = {
    "InvSerial": ("gym_invmgmt:GymInvMgmt/Serial-v0", 855),
    "OrInventory": ("or_gymnasium:InvManagement-v1", lambda _: np.full(3, 17, np.int16)),
    "Newsvendor": ("or_gymnasium:Newsvendor-v0", lambda o: np.array([max(0, o[4] - 3 * o[4] ** 0.5)], np.float32)),
    "BinPacking": ("or_gymnasium:BinPacking-v0", lambda o: max([0] + [level for level in range(1, 10 - int(o[-1])) if o[level]])),
    "Knapsack": ("or_gymnasium:Knapsack-v1", lambda o: best_allowed(o, o["state"][1, :200] / o["state"][0, :200])),
    "Sepsis": ("icu_sepsis:Sepsis/ICU-Sepsis-v2", 0.88),
    "Stocks": ("gym_anytrading:stocks-v0", lambda o: int(o[-1, 1] < 10)),
    "Sailboat": ("gym_sailing:Sailboat-v0", 390),
    "Flappy": (flappy, flap_near_lower_pipe),
    "BlindCartPole": ("popgym:popgym-PositionOnlyCartPoleEasy-v0", 1),
    "JobShop": (JobShop, lambda o: best_allowed(o, np.append(-o["jobs"][:, 3], -2))),
    "VMPacking": ("or_gymnasium:VMPacking-v0", lambda o: int(np.argmax(o["action_mask"]))),
    "LaneKeeping": ("highway_env:lane-keeping-v0", lambda o: np.clip([0.1, 1, 0, 0] @ (o["reference_state"] - o["state"]), -1, 1)),
    "Forex": ("gym_anytrading:forex-v0", lambda o: int(o[-1, 1] < 0)),
    "LavaGap": (lambda: grid_image("MiniGrid-LavaGapS6-v0"), 1),
    "Swimmer": ("Swimmer-v5", 360),
    "Aircraft": ("jsbgym:C172-HeadingControlTask-Shaping.STANDARD-NoFG-v0", 300),
    "InvNetwork": ("gym_invmgmt:GymInvMgmt/MultiEchelon-v0", lambda _: np.full(11, 5.0)),
    "Pusher": ("Pusher-v5", 0),
    "Reservoir": (lambda: summed("water-reservoir-v0", normalized_action=True), lambda o: np.minimum(1, 50 / np.maximum(o, 1))),
    "FourRoom": (lambda: summed("four-room-v0"), 15),
    "HigherLower": ("popgym:popgym-HigherLowerEasy-v0", lambda card: int(card > 6)),
    "Blackjack": ("Blackjack-v1", lambda o: int(o[0] < (18 if o[2] else 13 if 2 <= o[1] <= 6 else 17))),
    "Obstacles": (lambda: grid_image("MiniGrid-Dynamic-Obstacles-6x6-v0"), 1),
    "Motorboat": ("gym_sailing:Motorboat-v0", steer_to_target),
    "Resources": (lambda: summed("resource-gathering-v0"), 2),
}

#: The further environments of the yardstick's public half. ../worth/public-tasks.ts has their references.
FURTHER = {
    "Lander": "LunarLander-v3",
    "LanderBox": "LunarLanderContinuous-v3",
    "Biped": "BipedalWalker-v3",
    "Swingup": "gymnasium_cartpole_swingup:CartPoleSwingUp-v0",
    "Hopper": "Hopper-v5",
    "Walker": "Walker2d-v5",
    "DoublePole": "InvertedDoublePendulum-v5",
    "Reacher": "Reacher-v5",
}


def make(name: str) -> Env:
    source = FURTHER.get(name) or SUITE[name][0]
    return gym.make(source) if isinstance(source, str) else source()


def make_judged(name: str) -> Env:
    """Knapsack draws its items once, without a seed. For the final episodes it draws them at each reset, so all sides get the same."""
    env = make(name)
    if name == "Knapsack":
        env.unwrapped.randomize_params_on_reset = True
    return env


def mask_of(observation: Any) -> Any:
    return observation.get("action_mask") if isinstance(observation, dict) else None
