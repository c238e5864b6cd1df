"""Times the Python library for interfaces.ts: python calls.py PATTERN. It prints a line of JSON for each row, and leaves each kind's exports here."""

import os

os.environ.update(OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1")

import json
import re
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

import grapevine
import gymnasium as gym
import numpy as np
import onnxruntime
from gymnasium.vector.utils import concatenate, create_empty_array
from kinds import KINDS, Robot

# A short call is repeated for this many seconds in each turn.
TURN_S = 0.1
TURNS = 3
# A call that takes longer gets one turn.
LONG_S = 2


def seconds(call):
    began, count = time.perf_counter(), 0
    while count == 0 or time.perf_counter() - began < TURN_S:
        result, count = call(), count + 1
    return (time.perf_counter() - began) / count, result


def wanted(name):
    return re.search(sys.argv[1], name) is not None


def row(name, ours, peer, theirs, note=None):
    """The sides take turns, and each keeps its best. `note` gets the results of both."""
    if not wanted(name):
        return
    turns = [(seconds(ours), seconds(theirs))]
    while len(turns) < TURNS and turns[0][0][0] + turns[0][1][0] < LONG_S:
        turns.append((seconds(ours), seconds(theirs)))
    own, other = (min(turn[side][0] for turn in turns) for side in (0, 1))
    noted = "" if note is None else note(turns[0][0][1], turns[0][1][1])
    print(json.dumps({"name": name, "ours": own, "peer": peer, "theirs": other, "note": noted}), flush=True)


def session_of(kind):
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    return onnxruntime.InferenceSession(f"{kind}.onnx", options)


def feed_of(kind, observations):
    space = KINDS[kind][0].observation_space
    rows = [gym.spaces.flatten(space, one) if kind == "Dict" else one for one in observations]
    return {"observation": np.array(rows, np.float32)} | ({"memory": np.zeros((len(rows), 48), np.float32)} if kind == "GRU" else {})


def onnx_episodes(kind, seeds):
    session, env, returns = session_of(kind), KINDS[kind][0](), []
    for seed in seeds:
        observation, total, is_over, state = env.reset(seed=seed)[0], 0, False, {}
        while not is_over:
            action, *memory = session.run(["action", "next_memory"] if kind == "GRU" else ["action"], feed_of(kind, [observation]) | state)
            state = {"memory": memory[0]} if memory else {}
            observation, reward, is_over, _, _ = env.step(action[0])
            total += reward
        returns.append(total)
    return np.mean(returns)


def returns(ours, theirs):
    return "no episode has ended" if None in (ours, theirs) else f"returns {ours:.3g}, {theirs:.3g}"


def gap(ours, theirs):
    return f"actions differ by {np.abs(np.ravel(ours[0]) - np.ravel(theirs[0])).max():.1g}"


def trained(kind, steps):
    env, keywords = KINDS[kind]
    return trained_on(env, steps, **keywords)


def trained_on(env, steps, **keywords):
    with tempfile.TemporaryDirectory() as folder:
        return grapevine.train(env, steps, seed=1, data_dir=folder, verbose=False, **keywords)


def sb3_return(env, steps, callback=None, replays=False):
    from stable_baselines3 import DQN, PPO
    from stable_baselines3.common.evaluation import evaluate_policy
    from stable_baselines3.common.monitor import Monitor

    env = Monitor(env())
    shape = env.observation_space.shape
    policy = "MultiInputPolicy" if shape is None else "CnnPolicy" if len(shape) == 3 else "MlpPolicy"
    model = DQN(policy, env, buffer_size=steps, seed=1) if replays else PPO(policy, env, n_steps=min(steps, 2048), seed=1)
    return evaluate_policy(model.learn(steps, callback=callback), env, 10)[0]


def acting(kind):
    env = KINDS[kind][0]
    if not Path(f"{kind}.onnx").exists():
        policy = trained(kind, 512 if kind == "image" else 4_096)
        for ending in ("safetensors", "onnx"):
            policy.save(f"{kind}.{ending}")
    load = partial(grapevine.load_policy, f"{kind}.safetensors")
    row(f"Python load_policy, {kind}", load, "onnxruntime", partial(session_of, kind))
    policy, session, space = load(), session_of(kind), env.observation_space
    space.seed(1)
    for rows in (1, 100, 1_000) if kind == "image" else (1, 1_000, 10_000):
        if wanted(name := f"Python predict, {kind}, {rows:,} {'row' if rows == 1 else 'rows'}"):
            several = [space.sample() for _ in range(rows)]
            given = several[0] if rows == 1 else concatenate(space, several, create_empty_array(space, rows))
            predict = partial(policy.predict, given, None, deterministic=True)
            row(name, predict, "onnxruntime", partial(session.run, ["action"], feed_of(kind, several)), gap)
    for count in (10, 100) if kind != "vector" else (10, 100, 1_000):
        if wanted(name := f"Python evaluate, {kind}, {count:,} episodes"):
            evaluate = partial(policy.evaluate, count, True, seed=1, env=env)
            loop = partial(onnx_episodes, kind, evaluate().seeds)
            row(name, evaluate, "onnxruntime loop", loop, lambda ours, theirs: returns(ours.mean, theirs))


def training(kind, steps, env, **keywords):
    if wanted(name := f"Python train, {kind}, {steps:,} steps"):
        # PyTorch's import and first call do not count, and it gets all cores too.
        import torch

        torch.set_num_threads(os.process_cpu_count())
        sb3_return(KINDS["vector"][0], 64)
        theirs = partial(sb3_return, env, steps, replays="algo" in keywords)
        row(name, lambda: trained_on(env, steps, **keywords).summary.mean, "Stable-Baselines3", theirs, returns)


def camera(height, width, steps):
    kind, env = f"camera of {height} x {width}", partial(Robot, height, width)
    training(kind, steps, env)
    if wanted(name := f"Python train with critic_only, {kind}, {steps:,} steps"):
        sides = [partial(lambda keys: trained_on(env, steps, **keys).summary.mean, keys) for keys in ({"critic_only": ["state"]}, {})]
        row(name, sides[0], "the same without it", sides[1], returns)
    if not Path(f"{kind}.onnx").exists():
        policy = trained_on(env, 128, critic_only=["state"])
        for name, keywords in {".safetensors": {}, " flat.onnx": {}, ".onnx": {"inputs": "named"}}.items():
            policy.save(kind + name, **keywords)
    load = partial(grapevine.load_policy, f"{kind}.safetensors")
    row(f"Python load_policy, {kind}", load, "onnxruntime", partial(session_of, kind))
    policy, space = load(), env().observation_space
    saves = [partial(policy.save, "saved.onnx", **keywords) for keywords in ({"inputs": "named"}, {})]
    row(f"Python save as ONNX with named inputs, {kind}", saves[0], "with the flat input", saves[1])
    space.seed(1)
    for rows in (1, 100):
        size, several = f"{kind}, {rows} {'row' if rows == 1 else 'rows'}", [space.sample() for _ in range(rows)]
        batch = concatenate(space, several, create_empty_array(space, rows))
        named, flat = (first_step(name, rows, batch) for name in (kind, f"{kind} flat"))
        predict = partial(policy.predict, several[0] if rows == 1 else batch, None, deterministic=True)
        row(f"Python predict, {size}", predict, "onnxruntime", named, gap)
        row(f"ONNX with named inputs, {size}", named, "with the flat input", flat)


def first_step(kind, rows, batch):
    """A call of the model with all its outputs. Whatever input is no part of `batch` is zeros."""
    session = session_of(kind)
    about = json.loads(session.get_modelmeta().custom_metadata_map["grapevine"])
    zeros = {one["name"]: np.zeros((rows, *one["shape"]), one["dtype"]) for one in about["inputs"] + about["state"]}
    outputs = ["action", *(one["next"] for one in about["state"])]
    return partial(session.run, outputs, {name: batch.get(name, values) for name, values in zeros.items()})


def loop_as_peer(steps):
    import grapevine.sb3

    with tempfile.TemporaryDirectory() as folder:
        return sb3_return(KINDS["vector"][0], steps, grapevine.sb3.Swarm(data_dir=folder))


for each, (made, settings) in KINDS.items():
    acting(each)
    for length in (512, 5_120) if each == "image" else (2_048, 20_480):
        training(each, length, made, **settings)
camera(72, 96, 2_048)
camera(240, 320, 128)
for length in (250, 2_500):
    training("DQN, which replays images", length, KINDS["image"][0], algo="dqn")
for length in (2_048, 20_480):
    row(f"a training loop as a peer, {length:,} steps", partial(loop_as_peer, length), "the loop alone", partial(sb3_return, KINDS["vector"][0], length), returns)
