"""An environment's files are real, and those of training survive checks and evaluations."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

import gymnasium as gym
from grapevine._training.values import bridge
from test_train import InHome, train

WORKER = """
import io, json, os, shutil, sys
from grapevine_bridge.records.guard import guard_files, guards
functions = open, io.open, os.stat, os.remove
guard_files({"task": {"file": "task.py"}, "use": json.loads(sys.argv[1])})
assert functions == (open, io.open, os.stat, os.remove)
exec(sys.argv[2])
print("done", flush=True)
sys.stdin.read()
guards[0].finish()
"""

CHANGES = """
open("a", "a").write("!"); open("b", "w").write("new"); open("c", "r+").write("T"); os.remove("d"); os.replace("e", "f")
shutil.rmtree("g"); open("new.log", "a").write("!")
"""

# MoviePy is not installed, and importing all of Stable-Baselines3 would import PyTorch.
RECORDERS = """
import importlib.util, gymnasium as gym
from unittest.mock import MagicMock
sys.modules["stable_baselines3"] = importlib.util.module_from_spec(importlib.util.find_spec("stable_baselines3"))
sys.modules["moviepy"] = sys.modules["moviepy.video.io.ImageSequenceClip"] = movie = MagicMock()
movie.ImageSequenceClip().write_videofile = lambda path, logger: os.system(f"echo video >> {path}")
from stable_baselines3.common.monitor import Monitor
for folder in %r:
    env = gym.make("CartPole-v1", max_episode_steps=1, render_mode="rgb_array")
    env.unwrapped.render = env.render = lambda: env.observation_space.low
    env = Monitor(gym.wrappers.RecordVideo(env, folder), folder)
    env.reset()
    assert env.step(0)[4]["episode"]["r"] == 1
    env.close()
"""


def contents(folder):
    return {path.relative_to(folder).as_posix(): path.read_text() for path in folder.rglob("*") if path.is_file()}


class WithOutput(InHome):
    def setUp(self):
        super().setUp()
        self.out = self.folder / "out"
        (self.out / "g").mkdir(parents=True)


class Files(WithOutput):
    def worker(self, code, says="done", **use):
        """Has run `code`, and ends with its `with` block."""
        variables = {**os.environ, "PYTHONPATH": str(Path(bridge("tasks").__file__).parents[1])}
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        process = subprocess.Popen([sys.executable, "-c", WORKER, json.dumps(use), code], cwd=self.out, env=variables, text=True, **pipes)
        self.assertIn(says, process.stdout.readline() or process.stderr.read())
        return process

    def test_changes_are_real_and_are_put_back_even_after_a_kill(self):
        before = {name: f"trained {name}" for name in [*"abcdef", "g/h"]}
        for name, text in before.items():
            (self.out / name).write_text(text)
        for is_killed in (False, True):
            with self.worker(CHANGES) as check:
                self.assertEqual(contents(self.out), {"a": "trained a!", "b": "new", "c": "Trained c", "f": "trained e", "new.log": "!"})
                if is_killed:
                    check.kill()
            deadline = time.monotonic() + 30
            while is_killed and list(self.folder.glob(".grapevine/.files/*/entries/*")) and time.monotonic() < deadline:
                time.sleep(0.05)
            self.assertEqual(contents(self.out), before)

    def test_the_next_worker_puts_back_what_nobody_could_and_keeps_what_it_replaces(self):
        (self.out / "a").write_text("trained")
        with self.worker("open('a', 'w'); guards[0].restorer.kill()") as check:
            check.kill()
        (self.out / "a").write_text("edited")
        with self.worker(""):
            self.assertEqual(contents(self.out), {"a": "trained"})
        self.assertEqual([path.read_text() for path in self.folder.glob(".grapevine/.files/*/replaced/*/a")], ["edited"])

    def test_the_last_of_several_workers_puts_a_file_back(self):
        (self.out / "a").write_text("trained")
        with self.worker("open('a', 'a').write('1')"):
            self.worker("open('a', 'w').write('2')").communicate()
            self.assertEqual(contents(self.out), {"a": "2"})
        self.assertEqual(contents(self.out), {"a": "trained"})

    def test_beside_training_an_evaluation_yields_or_copies_first(self):
        copies, emptying = self.folder / "copies", "open('a', 'w'); open('a', 'w')"
        with self.worker("open('a', 'w').write('trained')", role="train", copies=str(copies)):
            self.worker(emptying, "{role}", role="eval", yields=True).communicate()
            self.assertEqual(contents(self.out), {"a": "trained"})
            self.assertEqual(self.worker(emptying, role="eval").communicate()[1].count("{role}"), 1)
        self.assertEqual((contents(self.out), list(contents(copies).values())), ({"a": ""}, ["trained"]))

    def test_an_evaluation_continues_its_own_log(self):
        for _ in range(2):
            self.worker("open('a', 'a').write('.')", role="eval", keeps="new files").communicate()
        self.assertEqual(contents(self.out), {"a": ".."})

    def test_recorders_record_in_training_and_at_paths_of_their_own(self):
        with self.worker(RECORDERS % ["train"], role="train"):
            trained = contents(self.out / "train")
            self.worker(RECORDERS % ["train", "other"], role="eval", yields=True).communicate()
        self.worker(RECORDERS % ["train", "eval"], role="eval", keeps="new files").communicate()
        self.assertEqual(contents(self.out / "train"), trained)
        self.assertEqual(set(contents(self.out)), {f"{role}/{name}" for role in ("train", "eval") for name in ("monitor.csv", "rl-video-episode-0.mp4")})


def logging_to(folder, mode, kind=gym.vector.SyncVectorEnv, **arguments):
    class Logged(gym.Wrapper):
        def __init__(self, name):
            super().__init__(gym.make("CartPole-v1", max_episode_steps=4))
            self.file = open(folder / f"{name}.csv", mode)  # noqa: SIM115

        def step(self, action):
            print(end=".", file=self.file, flush=True)
            return self.env.step(action)

    return lambda n, name="": kind([lambda row=row: Logged(f"{name}{row}") for row in range(n)], **arguments)


class Runs(WithOutput):
    def trained(self, make, steps, **more):
        return train(make, steps, vector=True, n_envs=2, n_steps=128, seed=1, deterministic=True, data_dir=self.folder / "run", **more)

    def test_default_evaluations_leave_a_log_to_training(self):
        with self.assertLogs("grapevine", "WARNING") as logs:
            policy = self.trained(logging_to(self.out, "w"), 2_048)
        (warning,) = [line for line in logs.output if "valuation" in line]
        self.assertRegex(warning, r"0\.csv, so they do not run.*\{role\}")
        self.assertEqual((policy.summary.source, policy.evaluate(2).mean), ("training", 4))
        self.assertEqual([contents(self.out)[name] for name in ("0.csv", "1.csv")], ["." * 1_024] * 2)

    def test_each_role_has_its_own_log(self):
        self.trained(logging_to(self.out, "a"), 256, eval_every=256, env_kwargs={"name": "{role}"})
        logs = contents(self.out)
        self.assertEqual((logs["train0.csv"], logs["eval0.csv"][:4], "check0.csv" in logs), ("." * 128, "....", True))

    def test_evaluations_that_were_asked_for_copy_first_also_in_processes_that_are_not_forks(self):
        with self.assertLogs("grapevine", "WARNING") as logs:
            policy = self.trained(logging_to(self.out, "w", gym.vector.AsyncVectorEnv, context="forkserver"), 256, eval_every=256)
        self.assertEqual((sum("{role}" in line for line in logs.output), policy.summary.source), (1, "evaluation"))
        self.assertIn("." * 128, contents(self.folder / "run" / "file-copies").values())
