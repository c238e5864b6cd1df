"""Instances that do not train leave the logs and videos of training alone, and their simulators keep working."""

import os
import subprocess
import sys
import textwrap
from pathlib import Path

import gymnasium as gym
from grapevine._training.values import bridge
from test_train import InHome, train

WORKER = """
import glob, logging, os, pathlib, pickle, shutil, subprocess, sys, tempfile, numpy
from grapevine_bridge.records.hooks import protect_records, remove_copies
protect_records({"file": "task.py"}, sys.argv[1], "../claims")
def run(code, *words):
    return subprocess.check_output([sys.executable, "-S", "-c", code, *words], text=True).strip()
class Env:
    reset = None
    def step(self):
%s
class Wrapper(Env):
    def step(self):
%s
Wrapper().step()
remove_copies()
"""


def contents(folder):
    return {path.relative_to(folder).as_posix(): path.read_text() for path in folder.rglob("*") if path.is_file()}


class Files(InHome):
    def after(self, before, wrapper="Env().step()", env="pass", kept="none"):
        """The files after a worker has run these bodies of `step`."""
        work, scratch = self.folder / "work", self.folder / "scratch"
        for folder in (work, scratch):
            folder.mkdir(exist_ok=True)
        for name, text in before.items():
            (work / name).write_text(text)
        code = WORKER % tuple(textwrap.indent(textwrap.dedent(body), " " * 8) for body in (env, wrapper))
        variables = {**os.environ, "TMPDIR": str(scratch), "PYTHONPATH": str(Path(bridge("tasks").__file__).parents[1])}
        self.ran = subprocess.run([sys.executable, "-c", code, kept], cwd=work, env=variables, capture_output=True, text=True, check=False)
        self.assertEqual(self.ran.returncode, 0, self.ran.stderr)
        self.assertEqual(list(scratch.iterdir()), [])
        return contents(work)

    def test_records_are_private_and_can_be_read_back(self):
        before = dict.fromkeys(["a.csv", "b.txt", "c.json", "d.txt", "e.txt", "f.csv", "g.csv", "trades.csv", "h"], "trained")
        wrapper = """
            open("a.csv", "a").write("!")
            assert open("a.csv").read() == "trained!"
            pathlib.Path("c.tmp").write_text("new")
            os.replace("c.tmp", "c.json")
            assert pathlib.Path("c.json").read_text() == "new" and not os.path.exists("c.tmp")
            os.remove("b.txt")
            assert not os.path.exists("b.txt")
            os.rename("d.txt", "d.bak")
            shutil.copy2("d.bak", "copy.txt")
            assert os.path.getsize("copy.txt") == 7
            numpy.savetxt("e.txt", [1, 2])
            assert numpy.loadtxt("e.txt").sum() == 3
            assert pickle.loads(pickle.dumps(open)) is open
            Env().step()
        """
        env = """
            self.file = open("f.csv", "w")
            open("g.csv", "a").write("!")
            pathlib.Path("trades.csv").write_text("new")
            logging.FileHandler("h", "w")
        """
        self.assertEqual(self.after(before, wrapper, env), before)

    def test_a_simulator_gets_its_files_while_the_log_around_it_stays_private(self):
        wrapper = """
            self.file = open("0.csv", "w")
            pathlib.Path("level.json").write_text("7")
            pathlib.Path("robot.xml").write_text("<robot/>")
            Env().step()
        """
        env = """
            pathlib.Path("in.txt").write_text("1")
            self.log = open("run.log", "w")
            import posix
            assert posix.stat("in.txt") and posix.stat("robot.xml")
            self.queue = open("queue", "a", buffering=1)
            for expected in ("17ab", "17ab\\nb"):
                print("b", file=self.queue)
                run("open('out.txt', 'w').write(''.join(open(name).read() for name in ('in.txt', 'level.json', 'queue')))")
                assert open("out.txt").read().strip() == expected
                os.remove("out.txt")
        """
        after = self.after({"0.csv": "trained", "run.log": "trained", "queue": "a"}, wrapper, env)
        self.assertEqual([after["0.csv"], after["run.log"]], ["trained"] * 2)

    def test_code_finds_what_it_wrote_in_a_folder(self):
        wrapper = """
            with tempfile.TemporaryDirectory() as folder:
                pathlib.Path(folder, "run.log").write_text("1")
            pathlib.Path("state.txt").write_text("1")
            assert glob.glob("*.txt") == ["state.txt"]
        """
        self.after({}, wrapper)

    def test_an_evaluation_that_was_asked_for_keeps_new_videos(self):
        encoder = self.folder / "ffmpeg-linux"
        encoder.write_text('#!/bin/sh\ncat > "$4"\n')
        encoder.chmod(0o700)
        wrapper = """
            os.makedirs("new", exist_ok=True)
            for video in ("0.mp4", "1.mp4", "new/0.mp4", "new/1.mp4"):
                subprocess.run(["../ffmpeg-linux", "-y", "-i", "-", video], input=sys.argv[1].encode(), check=True)
        """
        before = {"0.mp4": "trained"}
        for kept, written in {"none": [], "new folders": ["new/0.mp4", "new/1.mp4"], "new files": ["1.mp4", "new/0.mp4", "new/1.mp4"]}.items():
            self.assertEqual(self.after(before, wrapper, kept=kept), {**before, **dict.fromkeys(written, kept)})
        self.assertIn("0.mp4 exists and may be from training", self.ran.stderr)


def logging_to(folder, name, mode, kind=gym.vector.SyncVectorEnv, **arguments):
    class Logged(gym.Wrapper):
        def __init__(self, row):
            super().__init__(gym.make("CartPole-v1", max_episode_steps=4))
            self.file = open(folder / f"{name}{row}.csv", mode)  # noqa: SIM115

        def step(self, action):
            print(end=".", file=self.file, flush=True)
            return self.env.step(action)

    return lambda n: kind([lambda row=row: Logged(row) for row in range(n)], **arguments)


class Runs(InHome):
    def trained(self, make, **more):
        (self.folder / "out").mkdir(exist_ok=True)
        return train(make, 256, vector=True, n_envs=2, n_steps=32, seed=1, eval_every=128, deterministic=True, data_dir=self.folder / "run", **more)

    def test_a_log_has_the_steps_of_training_and_no_others(self):
        out = self.folder / "out"
        self.trained(logging_to(out, "", "a"))
        policy = self.trained(logging_to(out, "", "a"))
        policy.evaluate(4)
        expected = {"0.csv": "." * 256, "1.csv": "." * 256}
        self.assertEqual(contents(out), expected)
        policy.evaluate(1, env=logging_to(out, "test", "w"), vector=True)
        self.assertEqual(contents(out), {**expected, "test0.csv": "...."})

    def test_eval_env_keeps_its_own_log(self):
        out = self.folder / "out"
        self.trained(logging_to(out, "", "w"), eval_env=logging_to(out, "test", "w"))
        self.assertEqual(contents(out)["0.csv"], "." * 128)
        self.assertIn("....", contents(out)["test0.csv"])

    def test_processes_that_are_not_forks_are_covered(self):
        out = self.folder / "out"
        self.trained(logging_to(out, "", "w", gym.vector.AsyncVectorEnv, context="forkserver"))
        self.assertEqual(contents(out), {"0.csv": "." * 128, "1.csv": "." * 128})
