"""`grapevine.record` and `demonstrations=`. It leaves files in $GRAPEVINE_FILES, which demonstrations.test.ts reads."""

import os
import subprocess
import sys
import unittest
import warnings
from pathlib import Path

import grapevine
import gymnasium as gym
import minari
import numpy as np
from grapevine._spaces import Spaces
from minari.data_collector import EpisodeBuffer
from mixed import Mixed

FILES = Path(os.environ["GRAPEVINE_FILES"])
GOOD = ([1.5], 6, [1])


class Recording(unittest.TestCase):
    def test_every_kind_of_space(self):
        env = Mixed()
        shown = grapevine.record(env, lambda _, action_masks: ([1.5], 5 + action_masks.argmax(), [1]), episodes=2)
        self.assertEqual(repr(shown), "Demonstrations(2 episodes, 4 steps, mean return 3)")
        shown.save(FILES / "mixed.npz")
        rows = np.concatenate([Spaces(env).rows(seen)[0] for seen in env.seen[-6:]])
        table = np.array([[1, -2, 3], [4, 5, 6]])
        np.savez(FILES / "others.npz", rows=rows, half=np.asfortranarray(table, "f2"), big=table.astype(">i8"), objects=np.array([{}]))

    def test_a_bad_action_is_named_by_episode_and_step(self):
        cases = {"outside its space": ([5], 6, [1]), "mask forbids": ([1], 5, [1]), "finite": ([np.nan], 6, [1]), "shape": ([1, 1], 6, [1])}
        for words, bad in cases.items():
            actions = iter([GOOD, GOOD, GOOD, bad])
            with self.assertRaisesRegex(ValueError, f"episode 1, step 1: .*{words}"):
                grapevine.record(Path(__file__).with_name("mixed.py"), lambda _, actions=actions: next(actions))
        with self.assertRaisesRegex(ValueError, "episodes must be"):
            grapevine.record(Mixed, lambda _: GOOD, episodes=0)

    def test_a_model_keeps_its_state_within_an_episode(self):
        class Model:
            def predict(self, observation, state=None, episode_start=None, deterministic=False):
                assert deterministic and episode_start[0] == (state is None)
                return np.array(state or 0), (state or 0) + 1

        shown = grapevine.record("MountainCar-v0", Model(), episodes=2, env_kwargs={"max_episode_steps": 3})
        self.assertEqual(shown.arrays["actions"].tolist(), [0, 1, 2, 0, 1, 2])

    def test_a_minari_dataset_of_another_environment_is_refused(self):
        env = gym.make("MountainCar-v0")
        shown = [grapevine.record(env, lambda seen: 0 if seen[1] < 0 else 2, episodes=1, seed=seed) for seed in range(3)]
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            dataset = minari.create_dataset_from_buffers("car/swing-v0", [EpisodeBuffer(**one.arrays) for one in shown], env=env)
        with self.assertRaisesRegex(ValueError, r'episode 0, step 0 on, "observations" has the shape \[2\] where this environment has \[4\]'):
            grapevine.train("CartPole-v1", steps=100, demonstrations=dataset, data_dir=FILES / "refused", verbose=False)

    def test_the_manual(self):
        page = (Path(__file__).parents[2] / "docs/sparse-rewards.md").read_text()
        script = page.split("## Demonstrations")[1].split("```")[1].removeprefix("python")
        env = {**os.environ, "HOME": str(FILES)}
        done = subprocess.run([sys.executable, "-c", script], cwd=FILES, env=env, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout + done.stderr, r"from 50 episodes with a mean return of -1[12]\d.*its own is -1[12]\d")
