"""Has a thread from its import on and a fork in a session of its own, and shows its process, that one's parent and the fork."""

import os
import queue
import sys
import threading
import time

import gymnasium as gym
import numpy as np

# It fails where Python takes these streams for files.
sys.stdout.reconfigure(encoding="utf-8")
sys.stderr.reconfigure(encoding="utf-8")

questions: queue.Queue = queue.Queue()


def answer():
    while True:
        questions.get().put(1.0)


threading.Thread(target=answer, daemon=True).start()


class Workers(gym.Env):
    observation_space = gym.spaces.Box(0, np.inf, (3,), np.float32)
    action_space = gym.spaces.Discrete(2)

    def __init__(self):
        self.fork = os.fork()
        if self.fork == 0:
            os.setsid()
            time.sleep(100)
            os._exit(0)

    def reset(self, *, seed=None, options=None):
        return np.array([os.getpid(), os.getppid(), self.fork], np.float32), {}

    def step(self, action):
        answers: queue.Queue = queue.Queue()
        questions.put(answers)
        return self.reset()[0], answers.get(), False, False, {}
