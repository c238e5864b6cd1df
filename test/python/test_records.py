"""An environment's files are real, and Grapevine never undoes a change to them."""

import contextlib
import json
import mmap
import os
import sqlite3
import subprocess
import sys
from pathlib import Path

import gymnasium as gym
from grapevine._spaces import bridge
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

    def test_a_worker_that_keeps_the_lock_stops_no_other(self):
        keeping = "from grapevine_bridge.records import ledger; lock = ledger.locked(); lock.__enter__()"
        with self.worker(f"open('kept.log', 'a'); {keeping}", role="train"), self.worker("open('other.log', 'a')", role="check"):
            self.assertTrue((self.out / "other.log").exists())

    def test_a_worker_opens_its_next_instances_after_another_run_has_ended(self):
        # The input waits until the other run has left its claim behind. The alarm ends a worker that waits for its own lock.
        again = "print('waits', flush=True); input(); import signal; signal.alarm(20); guard_files({'task': {'file': 'task.py'}})"
        with self.worker(again, "waits", role="check", copies=str(self.folder / "copies")) as kept:
            self.worker("open('train.log', 'a')", role="train").communicate()
            self.assertEqual(kept.communicate("\n"), ("done\n", ""))
        self.assertFalse((self.folder / "copies").exists())

    def test_changes_stay_even_after_a_kill_and_what_they_destroy_is_copied_first(self):
        for is_killed in (False, True):
            copies = self.folder / f"copies-{is_killed}"
            (self.out / "g").mkdir(exist_ok=True)
            (self.out / "new.log").unlink(missing_ok=True)
            for name in [*"abcdef", "g/h"]:
                (self.out / name).write_text(f"trained {name}")
            with self.worker(CHANGES, copies=str(copies)) as check:
                if is_killed:
                    check.kill()
                said = check.communicate()[1]
            self.worker("").communicate()
            self.assertEqual(contents(self.out), {"a": "trained a!", "b": "new", "c": "Trained c", "f": "trained e", "new.log": "!"})
            self.assertEqual(sorted(contents(copies).values()), [f"trained {name}" for name in [*"bdef", "g/h"]])
            self.assertEqual([said.count(str(copies / name)) for name in contents(copies)], [1] * 5)

    def test_another_program_appends_to_and_maps_the_files_and_loses_nothing(self):
        (self.out / "data").write_bytes(b"0000")
        code = "import numpy; data = numpy.memmap('data'); open('log', 'a').write('e')"
        with open(self.out / "log", "ab", buffering=0) as log, open(self.out / "data", "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
            for at, (role, is_killed) in enumerate([("check", False), ("train", False), ("eval", False), ("check", True)]):
                with self.worker(code, role=role) as worker:
                    log.write(b"p")
                    data[at] = ord("1")
                    if is_killed:
                        worker.kill()
            self.worker("").communicate()
        self.assertEqual(contents(self.out), {"log": "ep" * 4, "data": "1111"})

    def test_a_default_evaluation_maps_the_data_of_training(self):
        (self.out / "data").write_bytes(b"0000")
        with self.worker("open('data', 'r+b')", role="train"):
            self.assertEqual(self.worker("open('data', 'r+b')", role="eval", yields=True).communicate()[1], "")

    def test_a_default_evaluation_also_yields_after_training(self):
        self.worker("open('a', 'w').write('trained')", role="train").communicate()
        self.worker("open('a', 'w')", "{role}", role="eval", yields=True).communicate()
        self.assertEqual(contents(self.out), {"a": "trained"})

    def test_the_output_of_a_check_is_copied_only_if_it_has_changed_since(self):
        copies = self.folder / "copies"
        for edit in ("", "", " and edited", ""):
            self.worker("open('a', 'w').write('checked')", copies=str(copies)).communicate()
            if edit:
                (self.out / "a").write_text(f"checked{edit}")
        self.assertEqual(list(contents(copies).values()), ["checked and edited"])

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


class Plant(gym.Env):
    """Tells its calls through native code, as most drivers do. Its masks begin with the first step."""

    observation_space = action_space = gym.spaces.Discrete(2)

    def __init__(self, path):
        self.line = sqlite3.connect(path, isolation_level=None)
        self.line.executescript("pragma synchronous=off; create table if not exists calls (process, parent, call)")
        self.tell("make")

    def tell(self, call):
        self.line.execute("insert into calls values (?, ?, ?)", (os.getpid(), os.getppid(), call))

    def reset(self, *, seed=None, options=None):
        self.t = 0
        return 0, {}

    def step(self, action):
        self.tell("step" if self.t == 0 or action == 0 else "forbidden")
        self.t += 1
        return 1, float(action), self.t == 10, False, {"action_mask": [1, 0]}


class Single(InHome):
    def test_train_neither_plays_a_copy_nor_creates_an_instance_for_its_export(self):
        path = str(self.folder / "plant.db")
        train(Plant, env_kwargs={"path": path}, steps=1_024, n_envs=1, keep="best", data_dir=self.folder / "run")
        with contextlib.closing(sqlite3.connect(path)) as line:
            calls = line.execute("select * from calls order by rowid").fetchall()
        self.assertNotIn(os.getpid(), [parent for _, parent, _ in calls])
        self.assertEqual([call for *_, call in calls[-1_025:]], ["make"] + ["step"] * 1_024)
        self.assertEqual([call for process, _, call in calls if process == calls[0][0]], ["make"])


class Runs(WithOutput):
    def trained(self, make, steps, **more):
        return train(make, steps, vector=True, n_envs=2, n_steps=128, seed=1, deterministic=True, data_dir=self.folder / "run", **more)

    def test_default_evaluations_leave_a_log_to_training(self):
        with self.assertLogs("grapevine", "WARNING") as logs:
            policy = self.trained(logging_to(self.out, "w"), 2_048)
        (warning,) = [line for line in logs.output if "valuation" in line]
        self.assertRegex(warning, r"0\.csv, so they do not run.*\{role\}")
        self.assertEqual([contents(self.out)[name] for name in ("0.csv", "1.csv")], ["." * 1_024] * 2)
        self.assertEqual((policy.summary.source, policy.evaluate(2).mean), ("training", 4))
        self.assertEqual(list(contents(self.folder / "run" / "file-copies").values()), ["." * 1_024] * 2)

    def test_a_log_that_an_argument_names_does_not_block_continuing_and_is_copied_before_the_check(self):
        logged, log = logging_to(self.out, "w"), str(self.out / "0.csv")

        def make(n, path):
            return logged(n)

        for _ in range(2):
            policy = self.trained(make, 256, horizon_steps=512, env_kwargs={"path": log})
        self.assertEqual(policy.summary.steps, 512)
        self.assertEqual(list(contents(self.folder / "run" / "file-copies").values())[:1], ["." * 128])

    def test_each_role_has_its_own_log(self):
        self.trained(logging_to(self.out, "a"), 256, eval_every=256, env_kwargs={"name": "{role}"})
        logs = contents(self.out)
        self.assertEqual((logs["train0.csv"], logs["eval0.csv"][:4], "check0.csv" in logs), ("." * 128, "....", True))

    def test_evaluations_that_were_asked_for_copy_first_also_in_processes_that_are_not_forks(self):
        with self.assertLogs("grapevine", "WARNING") as logs:
            policy = self.trained(logging_to(self.out, "w", gym.vector.AsyncVectorEnv, context="forkserver"), 256, eval_every=256)
        self.assertEqual((sum("{role}" in line for line in logs.output), policy.summary.source), (1, "evaluation"))
        self.assertIn("." * 128, contents(self.folder / "run" / "file-copies").values())
