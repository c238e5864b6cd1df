"""`count.py ID POLICY SEED INSTANCES EPISODES`: each instance, seeded with SEED plus its number, plays EPISODES greedily. Prints JSON."""

import json
import sys

import grapevine
import gymnasium
import gymnasium_robotics

gymnasium.register_envs(gymnasium_robotics)
name, path = sys.argv[1:3]
seed, instances, episodes = map(int, sys.argv[3:])
returns, successes = [], 0
for instance in range(instances):
    env = gymnasium.make(name)
    policy = grapevine.load_policy(path, env)
    for episode in range(episodes):
        observation, info = env.reset(seed=seed + instance if episode == 0 else None)
        policy.reset()
        total, over = 0.0, False
        while not over:
            observation, reward, terminated, truncated, info = env.step(policy.predict(observation, deterministic=True)[0])
            total, over = total + float(reward), terminated or truncated
        returns.append(total)
        successes += bool(info["is_success"])
    env.close()
print(json.dumps({"returns": returns, "successes": successes}))
