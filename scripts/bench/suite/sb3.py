"""Stable-Baselines3's PPO with its defaults, on one thread: sb3.py ID STEPS SEED EPISODES prints one line of JSON."""

import json
import sys
import time

import gymnasium
import torch
from stable_baselines3 import PPO
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.evaluation import evaluate_policy

torch.set_num_threads(1)
name = sys.argv[1]
steps, seed, episodes = map(int, sys.argv[2:])
model = PPO("MlpPolicy", gymnasium.make(name), seed=seed, device="cpu")
began = time.process_time()
model.learn(steps)
seconds = time.process_time() - began
greedy, _ = evaluate_policy(model, make_vec_env(name, 8, seed=1_000_000 + seed), episodes)
print(json.dumps({"greedy": greedy, "cpuSeconds": seconds}))
