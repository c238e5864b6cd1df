"""`grapevine.train` in one process: what its policy does, how a run is continued, and how a call fails."""

import functools
import os
import pickle
import shutil
import signal
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import grapevine
import gymnasium
import numpy as np
from coins import Coin

train = functools.partial(grapevine.train, verbose=False)
NO_END = 10**9


class InHome(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        patch = mock.patch.dict(os.environ, HOME=folder.name, USERPROFILE=folder.name)
        patch.start()
        self.addCleanup(patch.stop)

    def tearDown(self):
        if sys.platform == "linux":
            self.assertEqual(Path(f"/proc/self/task/{os.getpid()}/children").read_text(), "")


class Policies(InHome):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.run_folder, cls.seen = Path(folder.name, "run"), []
        cls.call = {"env_kwargs": {"prizes": (2.0, 0.0)}, "seed": 1, "n_steps": 32, "num_envs": 4, "final_learning_rate": 1e-3}
        with mock.patch.dict(os.environ, HOME=folder.name, USERPROFILE=folder.name):
            cls.policy = train(Coin, 4_096, learning_rate=3e-3, callback=cls.seen.append, data_dir=cls.run_folder, eval_every=2_048, **cls.call)
        # One test continues the run, and the other replaces its best checkpoint.
        cls.copy = shutil.copytree(cls.run_folder, Path(folder.name, "copy"))

    def test_a_class_is_trained_evaluated_saved_and_continued(self):
        policy, run, seen = self.policy, self.run_folder, self.seen
        call = {"data_dir": run, **self.call}
        self.assertEqual((policy.facts["steps"], seen[-1].steps, seen[-1].info, policy.data_dir), (4_096, 4_096, {"age": 10}, str(run)))
        self.assertGreater(seen[-1].success_rate, 0.8)

        noise = np.zeros((2, 2), np.float32)
        batch = {"side": np.array([1, 0]), "noise": noise}
        self.assertEqual(policy.predict({"side": 1, "noise": noise[0]}, deterministic=True), (6, None))
        for same in (policy, pickle.loads(pickle.dumps(policy)), grapevine.load_policy(run, Coin())):
            self.assertEqual(same.predict(batch, deterministic=True)[0].tolist(), [6, 5])
        self.assertEqual(policy.predict(batch, deterministic=True, action_masks=np.array([[1, 0], [1, 0]]))[0].tolist(), [5, 5])

        result = policy.evaluate(episodes=3)
        self.assertEqual((result.mean, result.std, result.returns, result.lengths, result.success_rate), (20, 0, [20] * 3, [10] * 3, 1))
        with self.assertRaisesRegex(grapevine.TrainingError, "(?s)failed in episode 1 .seed [0-9]+.*in wear"):
            policy.evaluate(episodes=1, env_kwargs={"breaks": 4})

        policy.save(self.folder / "new/policy.safetensors")
        self.assertEqual(grapevine.load_policy(self.folder / "new/policy.safetensors").facts, policy.facts)
        with self.assertRaisesRegex(ValueError, "safetensors or .onnx"):
            policy.save(self.folder / "policy.zip")

        more = train(Coin, 256, **call)
        self.assertEqual((more.facts["run"], more.facts["steps"]), (policy.facts["run"], 4_096 + 256))
        with self.assertRaisesRegex(ValueError, "learning_rate is 0.003 there and 0.01 here, and the network or its wrappers differ"):
            train(Coin, 256, learning_rate=0.01, layers=[8], **call)

        # As in a folder that the command line wrote.
        for path in run.glob("exports/*"):
            path.unlink()
        with self.assertRaisesRegex(ValueError, r"give an instance: load_policy\(path, env\)"):
            grapevine.load_policy(run)
        self.assertEqual(grapevine.load_policy(run, Coin()).facts, more.facts)

    def test_the_best_checkpoint_opens_without_its_environment(self):
        run = self.copy
        (best,) = run.glob("checkpoints/best-*")
        self.assertEqual(grapevine.load_policy(best)._data, grapevine.load_policy(shutil.copy(best, self.folder), Coin())._data)
        # As if a later run of the command line had replaced it.
        shutil.copy(min(run.glob("checkpoints/0*")), best)
        with self.assertRaisesRegex(ValueError, r"give an instance: load_policy\(path, env\)"):
            grapevine.load_policy(best)

    def test_the_value_of_sac_is_in_the_units_of_the_rewards(self):
        class Paid(gymnasium.Env):
            observation_space, action_space = gymnasium.spaces.Box(-1, 1, (1,)), gymnasium.spaces.Box(0, 4, (1,))

            def reset(self, *, seed=None, options=None):
                super().reset(seed=seed)
                self.seen = np.float32(self.np_random.uniform(-1, 1, 1))
                return self.seen, {}

            def step(self, action):
                return self.seen, float(50 + 20 * self.seen[0] - 5 * (action[0] - 3) ** 2), True, False, {"success": np.True_}

        seen = []
        policy = train(Paid, 2_500, algo="sac", learning_starts=200, layers=[32, 32], seed=1, callback=seen.append)
        observations = np.float32([[-0.5], [0], [0.5]])
        actions, _ = policy.predict(observations, deterministic=True)
        np.testing.assert_allclose(policy.value(observations), (50 + 20 * observations - 5 * (actions - 3) ** 2)[:, 0], atol=3)
        np.testing.assert_allclose(2 + 2 * np.tanh(policy.mean_and_std(observations)[0]), actions, rtol=1e-5)
        self.assertEqual(seen[-1].success_rate, 1)

    def test_a_search_returns_its_winner(self):
        run = self.folder / "run"
        policy = train(Coin, 2_048, data_dir=run, search={"learning_rate": (1e-4, 1e-2), "n_epochs": "2..4"}, n_steps=16, num_envs=4)
        (winner,) = run.glob("search/*/policy.safetensors")
        self.assertEqual(grapevine.load_policy(winner).facts, policy.facts)
        self.assertRegex(winner.with_name("policy.settings.yaml").read_text(), r"chose epochs, learningRate:")
        with self.assertRaisesRegex(ValueError, r"search is epochs=2\.\.4,learningRate=0.0001\.\.0.01 there and gamma="):
            train(Coin, 256, data_dir=run, search="gamma")


class Ends(InHome):
    def test_a_callback_ends_training_and_so_does_ctrl_c(self):
        run = self.folder / "run"
        # The steps of the last policy are those of the run. By default a policy that has just fallen would give way to an earlier one.
        first = train("CartPole-v1", NO_END, data_dir=run, keep="last", callback=lambda now: now.steps < 1_000)
        self.assertGreaterEqual(first.facts["steps"], 1_000)
        second = train("CartPole-v1", NO_END, data_dir=run, keep="last", callback=lambda _: signal.raise_signal(signal.SIGINT))
        self.assertGreater(second.facts["steps"], first.facts["steps"])
        with self.assertRaisesRegex(ValueError, "the environment is CartPole-v1 there and Acrobot-v1 here"):
            train("Acrobot-v1", 100, data_dir=run)

    def test_an_exception_of_the_environment_comes_with_its_traceback(self):
        trace = r'(?s)raised OSError: the coin is worn.*coins.py", line \d+, in {}\n.*raise OSError\("the coin is worn"\)'
        with self.assertRaisesRegex(grapevine.TrainingError, trace.format("__init__")):
            train(Coin, 100, env_kwargs={"breaks": 0})
        self.assertEqual(list((self.folder / ".grapevine").glob("[!.]*")), [])
        with self.assertRaisesRegex(grapevine.TrainingError, trace.format("step")):
            train(Coin(breaks=45), NO_END)
        with self.assertLogs("grapevine") as logs:
            policy = train(Coin, 256, env_kwargs={"breaks": 45}, restart_envs=True, n_envs=2, n_steps=64, until="success=1")
        self.assertRegex(logs.output[0], trace.format("step"))
        self.assertRegex(logs.output[-1], 'before until="success=1" was reached')
        self.assertEqual(policy.facts["steps"], 256)

    def test_a_wrapped_environment_gets_the_entry_of_its_id(self):
        import gymnasium as gym

        path = self.folder / "ppo.yml"
        entries = {"default": 64, "CartPole-v0": 96}
        path.write_text("".join(f"{name}: {{policy: MlpPolicy, n_timesteps: {steps}, n_steps: 32}}\n" for name, steps in entries.items()))
        policy = train(lambda: gym.wrappers.TimeAwareObservation(gym.make("CartPole-v1")), config=path)
        self.assertEqual(policy.facts["steps"], 96)

    def test_a_wrong_call_says_what_to_write(self):
        with self.assertRaisesRegex(TypeError, r'(?s)"learning_rat"; did you mean learning_rate\?.*"progress_bar".*hides'):
            train("CartPole-v1", 100, learning_rat=1, progress_bar=True)
        with self.assertRaisesRegex(ValueError, "no equivalent in ppo.*squash_output.*activation_fn"):
            train("CartPole-v1", config={"policy": "MlpPolicy", "n_timesteps": 1e3, "squash_output": True}, policy_kwargs={"activation_fn": object})
        with self.assertRaisesRegex(ValueError, "Did you mean: `HalfCheetah`"):
            train("HalfCheeta-v5", 100)
        locked = Coin()
        locked.lock = threading.Lock()
        with self.assertRaisesRegex(TypeError, r"cannot be copied .*grapevine.train\(lambda: Coin\(...\)\)"):
            train(locked, 100)
        for error, text, call in [
            (TypeError, "needs an end", {}),
            (ValueError, "whole number above 0", {"steps": 0.5}),
            (TypeError, "final_learning_rate=", {"steps": 1, "learning_rate": lambda left: left}),
        ]:
            with self.assertRaisesRegex(error, text):
                train(Coin, **call)
