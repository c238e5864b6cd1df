"""Trains a class of `__main__`, and prints what its policy does as the last line."""

import json

import arrow_env
import grapevine


class Arrow(arrow_env.Arrow):
    pass


policy = grapevine.train(Arrow, steps=3_000, data_dir="trained")
policy.save("policy.safetensors")
actions = [int(policy.predict(sign, deterministic=True)[0]) for sign in (0, 1)]
print(json.dumps({"actions": actions, "mean": policy.evaluate(episodes=20, deterministic=True).mean}))
