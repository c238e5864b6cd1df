"""What makes, begins and steps the environments of a task: one agent each, or several that share a world (PettingZoo's parallel environments).
Games in turns are in agents/games.py.

A world has `names` and their `spaces`; `seats` says which of them each of its rows is. It gives lists with one entry for each row. An agent is present while it is among the environment's `agents` and is not flagged
terminated or truncated; it may enter late, leave early and come back. The episode is over when nobody is present.
"""

from collections.abc import Mapping

import gymnasium

from .agents.cycles import Cycles
from .agents.games import GameWorld
from .mask_sources import METHOD
from .refusal import Refusal, Trouble
from .signatures import signature
from .vectors.drivers import Driver
from .vectors.layers import is_pool, is_vector_class


class SoloWorld:
    """A Gymnasium environment."""

    agents = 1
    players = 1
    names = (None,)
    seats = (0,)
    present = (True,)
    # Whether its infos tell of lost lives (lives.py).
    lives = False

    def __init__(self, env):
        self.env = env
        self.spaces = [(env.observation_space, env.action_space)]

    def reset(self, seed, options):
        answer = self.env.reset(seed=seed, options=options)
        if not isinstance(answer, (tuple, list)) or len(answer) != 2:
            raise Trouble("returned something else than an observation and its info, as in: return observation, {}")
        return [answer[0]], [answer[1]]

    def play(self, actions):
        """(observations, infos, whether the episode is over) after a step."""
        observation, _, terminated, truncated, info = self.env.step(actions[0])
        return [observation], [info], terminated or truncated

    def masker(self):
        """A function of an agent's number that gives its mask, from the environment's method, whatever wrappers are around it; or None."""
        env = self.env
        if hasattr(env, "has_wrapper_attr"):
            found = env.get_wrapper_attr(METHOD) if env.has_wrapper_attr(METHOD) else None
        else:
            found = getattr(env, METHOD, None)
        if found is None:
            return None
        return lambda _agent: found() if callable(found) else found


class SharedWorld:
    """A parallel environment of PettingZoo, cut after `limit` steps; `None` stands for an observation that an agent was not given."""

    players = 1
    lives = False

    def __init__(self, env, limit):
        self.env = env
        self.limit = limit
        self.steps = 0
        self.names = list(env.possible_agents)
        self.agents = len(self.names)
        self.present = [False] * self.agents
        self.seats = range(self.agents)
        self.spaces = [(env.observation_space(name), env.action_space(name)) for name in self.names]

    def masker(self):
        """As of SoloWorld. The method takes an agent's name, or nothing and gives the masks of all by name or in the order of `possible_agents`."""
        found = getattr(self.env, METHOD, None) or getattr(getattr(self.env, "unwrapped", None), METHOD, None)
        if not callable(found):
            return None
        if signature(found).parameters:
            return lambda agent: found(self.names[agent]) if self.present[agent] else None

        def mask_of(agent):
            masks = found()
            if isinstance(masks, Mapping):
                return masks.get(self.names[agent])
            if len(masks) != self.agents:
                raise Trouble(f"returned {len(masks)} masks from {METHOD}() for {self.agents} agents")
            return masks[agent]

        return mask_of

    def reset(self, seed, options):
        self.steps = 0
        answer = self.env.reset(seed=seed, options=options)
        if not isinstance(answer, (tuple, list)) or len(answer) != 2:
            raise Trouble("returned something else than observations and infos, as in: return observations, {}")
        observations, infos = answer
        self.present = self.who_is_present(observations, lambda _name: False)
        if not any(self.present):
            raise Trouble("left `agents` empty")
        return self.each(observations, self.present), self.infos(infos)

    def step(self, actions):
        """(observations, rewards, terminated, truncated, infos), each by agent. Flags are true only in the step that ends the agent's own episode."""
        playing, acted = set(self.env.agents), self.present
        given = {name: action for name, action in zip(self.names, actions) if name in playing}
        observations, rewards, terminated, truncated, infos = self.env.step(given)
        self.steps += 1
        stays = self.who_is_present(observations, lambda name: terminated.get(name) or truncated.get(name))
        cut = self.steps == self.limit
        self.present = [False] * self.agents if cut else stays
        concerned = [before or after for before, after in zip(acted, stays)]
        # An agent that disappears without a flag has terminated.
        ends = [before and not after and bool(terminated.get(name) or not truncated.get(name)) for name, before, after in zip(self.names, acted, stays)]
        cuts = [before and (cut or bool(truncated.get(name))) for name, before in zip(self.names, acted)]
        earned = [0.0 if reward is None else reward for reward in self.each(rewards, concerned)]
        return self.each(observations, concerned), earned, ends, cuts, self.infos(infos)

    def play(self, actions):
        """As of SoloWorld."""
        observations, _, _, _, infos = self.step(actions)
        return observations, infos, not any(self.present)

    def who_is_present(self, observations, is_flagged):
        living = set(self.env.agents)
        unknown = living.difference(self.names)
        if unknown:
            raise Trouble(f"has the agent {min(map(str, unknown))}, which is not in its possible_agents")
        present = [name in living and not is_flagged(name) for name in self.names]
        for name, there in zip(self.names, present):
            if there and observations.get(name) is None:
                raise Trouble(f"returned no observation for the agent {name}, which is in its `agents`")
        return present

    def each(self, values, wanted):
        return [values.get(name) if flag else None for name, flag in zip(self.names, wanted)]

    def infos(self, infos):
        return [(infos or {}).get(name) or {} for name in self.names]


def world_of(env, limit, in_turns=False):
    if isinstance(env, (gymnasium.Env, Driver)) and not is_pool(env):
        return SoloWorld(env)
    if is_vector_class(type(env)):
        raise Refusal("undeclared vector", type=type(env).__name__)
    if hasattr(env, "possible_agents") and hasattr(env, "last"):
        if in_turns or not (getattr(env, "metadata", None) or {}).get("is_parallelizable"):
            if len(env.possible_agents) > 2:
                raise Refusal("players", players=len(env.possible_agents))
            return GameWorld(env, limit)
        env = Cycles(env)
    if hasattr(env, "possible_agents"):
        return SharedWorld(env, limit)
    old = type(env).__module__.split(".")[0] == "gym" or any(base.__module__.split(".")[0] == "gym" for base in type(env).__mro__)
    raise Refusal("kind", kind="old gym" if old else "other", type=type(env).__name__)
