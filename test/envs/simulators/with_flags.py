"""Parses the command line when it is imported."""

import argparse

import gymnasium as gym

parser = argparse.ArgumentParser()
parser.add_argument("--level", type=int, default=1)
args = parser.parse_args()


def make():
    return gym.make("CartPole-v1")
