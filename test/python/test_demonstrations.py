"""`grapevine.record` and `demonstrations=`. It leaves files in $GRAPEVINE_FILES, which demonstrations.test.ts reads."""

import os
import subprocess
import sys
import types
import unittest
import warnings
from pathlib import Path

import grapevine
import gymnasium as gym
import minari
import numpy as np
from grapevine._spaces import Spaces
from grapevine._training.demonstrations import demonstrations_flag
from minari.data_collector import EpisodeBuffer
from mixed import Mixed
from stable_baselines3.common.buffers import ReplayBuffer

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
        cases = {"outside its space": ([1], 9, [1]), "mask forbids": ([1], 5, [1]), "finite": ([np.nan], 6, [1]), "shape": ([1, 1], 6, [1])}
        for words, bad in cases.items():
            actions = iter([GOOD, GOOD, GOOD, bad])
            with self.assertRaisesRegex(ValueError, f"episode 1, step 1: .*{words}"):
                grapevine.record(Path(__file__).with_name("mixed.py"), lambda _, actions=actions: next(actions))
        with self.assertRaisesRegex(ValueError, "episodes must be"):
            grapevine.record(Mixed, lambda _: GOOD, episodes=0)

    def test_continuous_actions_are_clipped_before_the_step(self):
        shown = grapevine.record(Mixed, lambda _: ([5], 6, [1]), episodes=1)
        self.assertEqual((shown.arrays["actions/0"].tolist(), shown.arrays["rewards"].tolist()), ([[4], [4]], [4, 4]))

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


def episode(seen, terminated):
    steps = len(seen) - 1
    return {"obs": np.float32([[at, at] for at in seen]), "acts": np.full((steps, 1), 3.0), "rews": np.ones(steps), "terminal": terminated}


class OtherLibraries(unittest.TestCase):
    """Each form holds the episodes 1 2 3 (terminated), 4 5 6 7 (truncated) and 8 9 (terminated), with the action 3."""

    episodes = (episode([1, 2, 3], True), episode([4, 5, 6, 7], False), episode([8, 9], True))

    def steps(self, one):
        ends = np.arange(len(one["acts"])) == len(one["acts"]) - 1
        return list(zip(one["obs"], one["acts"], one["rews"], one["obs"][1:], ends & one["terminal"], ends & (not one["terminal"])))

    def buffer(self):
        first, second, third = map(self.steps, self.episodes)
        buffer = ReplayBuffer(6, gym.spaces.Box(0, 9, (2,)), gym.spaces.Box(0, 4, (1,)), "cpu", n_envs=2)
        # The first row is overwritten.
        for both in [(third[0], third[0]), *zip(first + third, second)]:
            seen, _, rewards, after, terminated, truncated = map(np.array, zip(*both))
            buffer.add(seen, after, np.full((2, 1), 0.5), rewards, terminated | truncated, [{"TimeLimit.truncated": flag} for flag in truncated])
        return buffer

    def test_every_form_is_written(self):
        def of_imitation(one):
            infos = np.array([{"TimeLimit.truncated": step[-1]} for step in self.steps(one)])
            return types.SimpleNamespace(**{**one, "terminal": True, "infos": infos})

        forms = {
            "dicts": list(self.episodes),
            "imitation": [of_imitation(one) for one in self.episodes],
            "columns": {name: [one[name] for one in self.episodes] for name in self.episodes[0]},
            "lists": [self.steps(one) for one in self.episodes],
            "steps": [step for one in self.episodes for step in self.steps(one)],
            "buffer": self.buffer(),
        }
        for name, given in forms.items():
            (FILES / "forms" / name).mkdir(parents=True)
            demonstrations_flag(given, FILES / "forms" / name)

    def test_what_is_no_form_is_refused(self):
        with self.assertRaisesRegex(ValueError, 'in episode 1, "obs" is missing, or does not fit the 3 actions'):
            demonstrations_flag([self.episodes[0], {**self.episodes[1], "obs": np.ones((2, 2))}], FILES)
        for given in (5, [1, 2], object()):
            with self.assertRaisesRegex(TypeError, "demonstrations must be"):
                demonstrations_flag(given, FILES)
