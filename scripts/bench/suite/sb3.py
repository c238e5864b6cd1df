"""Stable-Baselines3's PPO with its defaults and VecNormalize, on one thread: sb3.py ID STEPS SEED EPISODES prints one line of JSON."""

import json
import sys
import time

import torch
from stable_baselines3 import PPO
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.evaluation import evaluate_policy
from stable_baselines3.common.vec_env import VecNormalize, sync_envs_normalization

torch.set_num_threads(1)
name = sys.argv[1]
steps, seed, episodes = map(int, sys.argv[2:])
training = VecNormalize(make_vec_env(name, 1, seed=seed))
model = PPO("MlpPolicy", training, seed=seed, device="cpu")
began = time.process_time()
model.learn(steps)
seconds = time.process_time() - began
evaluation = VecNormalize(make_vec_env(name, 8, seed=1_000_000 + seed), training=False, norm_reward=False)
sync_envs_normalization(training, evaluation)
greedy, _ = evaluate_policy(model, evaluation, episodes)
print(json.dumps({"greedy": greedy, "cpuSeconds": seconds}))
