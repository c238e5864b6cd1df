"""A task of ten steps, each of which pays 1 for telling whether the price is above `level`, and rules that hold it in different ways."""

import copy
import functools

import gymnasium as gym
import numpy as np


class Plant:
    def __init__(self):
        self.readings = np.zeros(1)


class Market(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 1, (1,)), gym.spaces.Discrete(2)

    def __init__(self, level=0.5):
        self.level, self.plant, self.price = level, Plant(), 0.0

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.hours = 0
        return self.draw(), {}

    def step(self, action):
        reward = float(action == self.best())
        self.hours += 1
        return self.draw(), reward, self.hours == 10, False, {}

    def draw(self):
        self.price = self.plant.readings[0] = float(np.float32(self.np_random.random()))
        return np.float32([self.price])

    def best(self, _observation=None):
        return int(self.price > self.level)


class Controller:
    def __init__(self, env):
        self.env = env

    def act(self, _observation):
        return self.env.unwrapped.best()


def searching(env):
    """Plans in copies, from whatever state `env` has."""
    return lambda _: max((0, 1), key=lambda action: copy.deepcopy(env.unwrapped).step(action)[1])


def restoring(env):
    def reward(action):
        saved = env.price, env.hours, copy.deepcopy(env.np_random)
        earned = env.step(action)[1]
        env.price, env.hours, env.np_random = saved
        return earned

    return lambda _: max((0, 1), key=reward)


def late(env):
    """Reads the environment only from its third call on."""
    calls = iter(range(10**6))
    return lambda seen: env.best() if next(calls) > 1 else int(seen[0] > 0.5)


#: Each returns 10 with the instance that it plays.
HOLDERS = {
    "attribute": Controller,
    "wrapper": lambda env: Controller(gym.wrappers.TimeLimit(env, 99)),
    "closure": lambda env: lambda _: int(env.price > 0.5 and env.hours >= 0),
    "method": lambda env: env.best,
    "partial": lambda env: functools.partial(lambda plants, _: plants["one"].best(), {"one": env}),
    "part": lambda env: functools.partial(lambda plant, _: int(plant.readings[0] > 0.5), env.plant),
    "copies": searching,
    "restoring": restoring,
    "late": late,
}


def planning(model, prepare=lambda model: model):
    def reward(seen, action):
        own = prepare(model)
        own.price, own.hours = seen[0], 0
        return own.step(action)[1]

    return lambda seen: max((0, 1), key=functools.partial(reward, seen))


def in_place(model):
    def act(seen):
        model.plant.readings[:] = seen
        return int(model.plant.readings[0] > model.level)

    return act


def through_part(model):
    """Steps its model, and reads the outcome from a part that it holds too."""
    plant = model.plant

    def act(_):
        model.reset(seed=0)
        model.step(0)
        return int(plant.readings[0] != model.price)

    return act


#: Each has a model of its own, and with `Market(level=2)` as that model always chooses 0.
PLANNERS = {
    "setting": planning,
    "copying": lambda model: planning(model, copy.deepcopy),
    "constants": lambda model: lambda seen: int(seen[0] > model.level),
    "in place": in_place,
    "part": through_part,
}
