"""Atari's screens as the field learns from them: 84 x 84 grey pixels of every fourth frame, each the brighter of two frames, for games blink.

An episode begins after up to thirty idle frames, so that no two are alike. All as gymnasium.wrappers.AtariPreprocessing does it, without OpenCV.
"""

import gymnasium
import numpy

from .refusal import Trouble

SIDE = 84
FRAMES = 4
IDLE_FRAMES_MAX = 30


def made(make, arguments, limit):
    """`make`: of arguments and a limit of steps, which are those of the agent."""
    frames = arguments.get("frameskip", FRAMES)
    if not isinstance(frames, int) or frames < 1:
        raise Trouble(f"was given frameskip={frames}, and Atari preprocessing takes an integer of at least 1")
    env = AtariScreen(make({**arguments, "frameskip": 1, "obs_type": "grayscale"}, None), frames)
    return gymnasium.wrappers.TimeLimit(env, limit) if limit else env


class AtariScreen(gymnasium.Wrapper):
    """Takes an environment that shows every frame in grey."""

    def __init__(self, env, frames):
        super().__init__(env)
        self.frames = frames
        height, width = env.observation_space.shape
        self.rows, self.columns = shares(height), shares(width)
        self.last = numpy.zeros((2, height, width), numpy.uint8)
        self.observation_space = gymnasium.spaces.Box(0, 255, (SIDE, SIDE), numpy.uint8)

    def reset(self, *, seed=None, options=None):
        screen, info = self.env.reset(seed=seed, options=options)
        for _ in range(self.env.unwrapped.np_random.integers(1, IDLE_FRAMES_MAX + 1)):
            screen, _, terminated, truncated, info = self.env.step(0)
            if terminated or truncated:
                screen, info = self.env.reset(options=options)
        self.last[:] = screen
        return self.look(), info

    def step(self, action):
        total = 0.0
        for _ in range(self.frames):
            screen, reward, terminated, truncated, info = self.env.step(action)
            # Where no frame is skipped, the agent sees each as it is.
            self.last[0] = self.last[1] if self.frames > 1 else screen
            self.last[1] = screen
            total += reward
            if terminated or truncated:
                break
        return self.look(), total, terminated, truncated, info

    def look(self):
        return smaller(numpy.maximum(*self.last), self.rows, self.columns)


def shares(pixels):
    """For each of SIDE pixels, which of `pixels` it covers and with what share: two arrays [most that one covers, SIDE]."""
    ratio = pixels / SIDE
    start = numpy.arange(SIDE) * ratio
    covered = numpy.floor(start).astype(int) + numpy.arange(int(numpy.ceil(ratio)) + 1)[:, None]
    overlap = numpy.minimum(covered + 1, start + ratio) - numpy.maximum(covered, start)
    return numpy.minimum(covered, pixels - 1), (numpy.maximum(overlap, 0) / ratio).astype(numpy.float32)


def smaller(screen, rows, columns):
    """The mean over the area that each pixel covers."""
    low = sum(share[:, None] * screen[index] for index, share in zip(*rows))
    small = sum(share * low[:, index] for index, share in zip(*columns))
    return numpy.rint(small).astype(numpy.uint8)
