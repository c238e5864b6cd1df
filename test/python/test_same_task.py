"""A saved policy plays the task of training, whether that is named as a class or as its file. The return is the sum of the arguments."""

import functools
import importlib
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import grapevine
from grapevine._training.pickling import pickled

TOLL = """
import gymnasium as gym
BASE = 0
class Toll(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(2)
    def __init__(self, fee=0, road="", extras=()):
        self.pay = BASE + fee + len(road) + sum(extras)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return 0, {}
    def step(self, action):
        return 0, float(self.pay), True, False, {}
"""


class SameTask(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.file = self.folder / "toll.py"
        self.file.write_text(TOLL)
        sys.path.insert(0, folder.name)
        self.addCleanup(sys.path.remove, folder.name)
        self.module = importlib.import_module("toll")
        self.addCleanup(sys.modules.pop, "toll")

    def exported(self, env: Any, **arguments: Any) -> grapevine.Policy:
        grapevine.train(env, 64, env_kwargs=arguments, n_envs=2, n_steps=32, cores=1, verbose=False, data_dir=self.folder / "run").save(self.folder / "p.safetensors")
        return grapevine.load_policy(self.folder / "p.safetensors")

    def test_an_export_of_a_class_plays_its_numbers_and_asks_for_its_texts(self) -> None:
        toll = self.module.Toll
        policy, road = self.exported(toll, fee=97.0, extras=(1, 2), road="abc"), {"road": "abc"}
        with self.assertRaisesRegex(ValueError, "trained with road set.*env_kwargs="):
            policy.evaluate(1, env=toll)
        with self.assertNoLogs("grapevine"):
            self.assertEqual(policy.evaluate(1, env=self.file, env_kwargs=road).mean, 103)
            self.assertEqual(grapevine.load_policy(self.folder / "run", toll).evaluate(1).mean, 103)
        with self.assertLogs("grapevine"):
            self.assertEqual(policy.evaluate(1, env=toll, env_kwargs={"road": "a"}).mean, 101)
            self.assertEqual(policy.evaluate(1, env=functools.partial(toll, fee=20, road="", extras=())).mean, 20)
            self.assertEqual(policy.evaluate(1, env=toll(fee=7)).mean, 7)
        self.file.write_text(TOLL.replace("BASE = 0", "BASE = 1000"))
        with self.assertLogs("grapevine") as logs:
            self.assertEqual(policy.evaluate(1, env=self.file, env_kwargs=road).mean, 1103)
        self.assertIn("toll.py differs", logs.output[0])

    def test_an_export_of_a_file_plays_its_class_and_outlasts_an_argument(self) -> None:
        policy = self.exported(self.file, fee=100)
        with self.assertNoLogs("grapevine"):
            self.assertEqual([policy.evaluate(1, env=env).mean for env in (self.file, self.module.Toll)], [100, 100])
        other = self.folder / "bridge.py"
        other.write_text(TOLL.replace("fee=0", "fee=5"))
        self.file.write_text(TOLL.replace("fee=0, ", "").replace("fee +", "9 +"))
        with self.assertLogs("grapevine"):
            self.assertEqual([policy.evaluate(1, env=env).mean for env in (other, self.file)], [5, 9])

    def continued(self, env: Any, run: str, **arguments: Any) -> tuple[int, float | None]:
        summary = grapevine.train(env, 64, env_kwargs=arguments, n_envs=2, n_steps=32, cores=1, verbose=False, data_dir=self.folder / run).summary
        return summary.steps, summary.training_mean

    def refused_resume(self, run: str, *words: Any) -> str:
        command = [sys.executable, "-m", "grapevine", "start", "--resume", self.folder / run, "--until", "steps=1", *words]
        return subprocess.run(command, capture_output=True, text=True, check=False).stderr

    def test_a_class_and_its_file_continue_each_other(self) -> None:
        toll = self.module.Toll
        for run, first, second, fee in [("a", toll, self.file, 3), ("b", self.file, toll, 3), ("c", toll, self.file, 3.0)]:
            with self.subTest(run):
                self.assertEqual([self.continued(env, run, fee=fee) for env in (first, second)], [(64, 3), (128, 3)])
        for arguments in ({}, {"fee": 4.0}):
            with self.assertRaisesRegex(ValueError, "cannot be continued"):
                self.continued(self.file, "c", **arguments)
        self.assertIn("fee is 4 here", self.refused_resume("a", "--env", self.file, "--set", "env.fee=4"))
        (stored,) = (self.folder / "b" / "environments").glob("*/Toll-env.py")
        self.assertIn(str(Path("a", *stored.parts[-3:])), self.refused_resume("a"))
        self.file.write_text(TOLL + "# An edit.\n")
        with self.assertRaisesRegex(ValueError, "toll.py differs from the run's copy"):
            self.continued(self.file, "a", fee=3)

    def test_an_argument_that_was_pickled_is_asked_for(self) -> None:
        policy, extras = self.exported(self.module.Toll, extras={1, 2}), {"extras": {1, 2}}
        with self.assertRaisesRegex(ValueError, "trained with extras set"):
            policy.evaluate(1, env=self.module.Toll)
        self.assertEqual(policy.evaluate(1, env=self.module.Toll, env_kwargs=extras).mean, 3)

    def test_only_an_untouched_class_is_its_file(self) -> None:
        def origin(text: str) -> list[str]:
            return sorted(json.loads(text.splitlines()[3].removeprefix("# origin: ")).get("origin", {}))

        def of_script(setting: str) -> list[str]:
            main = f"if __name__ == '__main__':\n    {setting}\n    from grapevine._training.pickling import pickled\n    print(pickled(Toll).text)"
            (self.folder / "main.py").write_text(TOLL + main)
            return origin(subprocess.check_output([sys.executable, self.folder / "main.py"], text=True))

        toll = self.module.Toll
        self.assertEqual([origin(pickled(one).text) for one in (toll, lambda: toll(3), functools.partial(toll, {3}))], [["digest", "file"], [], ["file", "held"]])
        # A manifest has no room for a whole float within two tuples.
        nested = [origin(pickled(functools.partial(toll, extras=((one,),))).text) for one in (1, 1.0)]
        self.assertEqual(nested, [["digest", "file", "held", "numbers"], ["file", "held"]])
        self.module.BASE = 1
        self.assertEqual(origin(pickled(toll).text), ["file"])
        self.assertEqual([of_script(one) for one in ("steps = 9", "BASE = 1", "Toll.limit = 1")], [["digest", "file"], ["file"], ["file"]])
