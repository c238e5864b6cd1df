"""The callback in Stable-Baselines3's own PPO, SAC and DQN, with real daemons."""

import contextlib
import io
import os
import pickle
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grapevine
import gymnasium
import numpy as np
import torch
from grapevine import sb3
from grapevine._loop import idle as _idle
from peers import MIXING_SECONDS, WithPeers
from stable_baselines3 import DQN, PPO, SAC
from stable_baselines3.common.callbacks import BaseCallback
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.evaluation import evaluate_policy
from stable_baselines3.common.logger import Logger
from stable_baselines3.common.running_mean_std import RunningMeanStd
from stable_baselines3.common.vec_env import VecNormalize

torch.set_num_threads(1)

OFF_POLICY = {"buffer_size": 1000, "learning_starts": 8, "batch_size": 8}


def small(seed):
    return {"policy_kwargs": {"net_arch": [8]}, "device": "cpu", "seed": seed}


def quiet(model):
    model.set_logger(Logger(None, []))
    return model


def ppo(seed, **settings):
    env = VecNormalize(make_vec_env("CartPole-v1", 2, seed=seed))
    return quiet(PPO("MlpPolicy", env, **{"n_steps": 16, "batch_size": 16, "n_epochs": 1, **small(seed), **settings}))


def sac(seed, **settings):
    return quiet(SAC("MlpPolicy", "Pendulum-v1", **small(seed), **OFF_POLICY, **settings))


def dqn(seed, **settings):
    return quiet(DQN("MlpPolicy", "CartPole-v1", **small(seed), **OFF_POLICY, **settings))


def tensors(model):
    return {**model.policy.state_dict(), **({"log_ent_coef": model.log_ent_coef.detach()} if isinstance(model, SAC) else {})}


class Watching(BaseCallback):
    """Calls `look` at the start of each rollout."""

    def __init__(self, look):
        super().__init__()
        self._on_rollout_start = look

    def _on_step(self):
        return True


class Interrupted(Exception):
    pass


def interrupt():
    raise Interrupted


class Callback(WithPeers):
    def callback(self, name="a", **options):
        self.addCleanup(_idle.release)
        return sb3.Swarm(**self.options(name, **{"verbose": 0, "every": 0.0, **options}))

    def test_the_last_infos_of_episodes_become_metrics(self):
        class Reporting(gymnasium.Wrapper):
            def step(self, action):
                *result, info = self.env.step(action)
                return *result, {**info, "is_success": np.True_, "cost": torch.tensor([2.5]), "path": np.zeros(3), "nan": np.nan}

        env = make_vec_env("CartPole-v1", 2, wrapper_class=Reporting)
        events = []
        model = quiet(PPO("MlpPolicy", env, n_steps=64, batch_size=64, n_epochs=1, **small(1)))
        watching = Watching(lambda: None)
        end = time.monotonic() + MIXING_SECONDS
        watching._on_step = lambda: not any("info" in event for event in events) and time.monotonic() < end
        with mock.patch.object(grapevine.Swarm, "_event", lambda _, event: events.append(event)):
            model.learn(10**9, callback=[self.callback(), watching])
        self.assertIn((1, {"cost": 2.5}), [(event.get("successRate"), event.get("info")) for event in events])
        self.assertTrue(all(event["infoSums"]["cost"] >= 2.5 * 8 for event in events if "info" in event))

    def test_processes_with_one_seed_play_different_episodes(self):
        starts = []

        def learn(names, address):
            model, callback = ppo(1), self.callback(names[0], join=address)

            def look():
                starts.append(model.get_env().get_original_obs().tobytes())
                if names[1:]:
                    with ThreadPoolExecutor() as other:
                        other.submit(learn, names[1:], address or callback.swarm.address).result()

            model.learn(1, callback=[callback, Watching(look)])

        learn("abc", None)
        self.assertEqual(len(starts), 3)
        self.assertEqual(len(set(starts)), 3)

    def test_a_joiner_on_cuda_gets_new_seeds_and_keeps_the_settings_of_cudnn(self):
        cudnn, draws = torch.backends.cudnn, []
        for salt in (1, 2):
            model, callback = ppo(1), sb3.Swarm()
            callback.init_callback(model)
            with mock.patch.object(model, "device", torch.device("cuda")), cudnn.flags(enabled=True, benchmark=True, deterministic=False):
                callback._reseed(salt)
                self.assertEqual((cudnn.benchmark, cudnn.deterministic), (True, False))
            actions = [model.action_space.sample() for _ in range(32)]
            draws.append((torch.rand(1).item(), np.random.random(), actions, model._last_original_obs.tolist()))
        for first, second in zip(*draws, strict=True):
            self.assertNotEqual(first, second)

    def test_a_second_model_joins_and_every_tensor_is_averaged_target_networks_too(self):
        # Nothing is learned and no target network is updated, so only a mix changes a tensor.
        for made, settings, target in [
            (ppo, {}, None),
            (sac, {"tau": 0.0}, "critic_target.qf0.0.weight"),
            (dqn, {"tau": 0.0}, "q_net_target.q_net.0.weight"),
        ]:
            with self.subTest(made.__name__), self.assertLogs("grapevine"):
                first, second = (made(seed, learning_rate=0.0, **settings) for seed in (1, 2))
                self.assertTrue(target is None or target in tensors(first))
                self.join_and_mix(first, second, made.__name__)

    def join_and_mix(self, first, second, name):
        before = {key: each.clone() for key, each in tensors(first).items()}
        creator = self.callback(name, flags=["--no-http", "--robust", "none"])

        def have_moved(model):
            return all(((before[key] + 0.00002 < each) & (each < before[key] + 0.00198)).all() for key, each in tensors(model).items())

        def joins():
            joiner = self.callback(f"{name}-joiner", join=creator.swarm.address)
            seen = []

            def look():
                if not seen:
                    seen.append(all(torch.equal(each, before[key]) for key, each in tensors(second).items()))
                    for each in tensors(second).values():
                        each += 0.002

            watching = Watching(look)
            end = time.monotonic() + MIXING_SECONDS
            watching._on_step = lambda: not (have_moved(first) and have_moved(second)) and time.monotonic() < end
            second.learn(10**9, [joiner, watching])
            return [*seen, have_moved(first), have_moved(second)]

        with ThreadPoolExecutor() as other:
            joined = []
            watching = Watching(lambda: joined or joined.append(other.submit(joins)))
            watching._on_step = lambda: not joined[0].done()
            first.learn(10**9, [creator, watching])
            self.assertEqual(joined[0].result(), [True, True, True])
        self.assertIsNone(creator.swarm)

    def test_the_same_callback_stays_in_its_run(self):
        model, callback, seen, printed = ppo(1), self.callback(verbose=1), [], io.StringIO()

        def learn(model):
            look = Watching(lambda: seen.append((callback.swarm.invitation, callback.swarm._line._process.pid)))
            model.learn(32, [callback, look], reset_num_timesteps=False)

        with contextlib.redirect_stdout(printed), self.assertNoLogs("grapevine"):
            learn(model)
            # Another run becomes the newest of the folder, as in the default one.
            self.swarm({"w": np.zeros(1)}, "b").close()
            other = max((self.folder / "b").glob("checkpoints/*"))
            other.rename(self.folder / "a/checkpoints" / f"00000099-{other.name.split('-')[1]}")
            torch.nn.init.constant_(model.policy.value_net.bias, 50.0)
            learn(model)
            model.save(self.folder / "model")
            model = quiet(PPO.load(self.folder / "model", model.get_env(), device="cpu"))
            learn(model)
        invitations, daemons = zip(*seen, strict=True)
        self.assertEqual((len(seen), len(set(invitations)), daemons[1]), (3, 1, daemons[2]))
        self.assertEqual(printed.getvalue().count('callback=grapevine.sb3.Swarm(join="'), 1)
        self.assertAlmostEqual(model.policy.value_net.bias.item(), 50, delta=0.1)
        loaded = ppo(2)
        grapevine.load_parameters(self.folder / "a", loaded.policy)
        self.assertTrue(all(torch.equal(each, tensors(loaded)[key]) for key, each in tensors(model).items()))
        with self.assertLogs("grapevine") as said, contextlib.redirect_stdout(printed):
            ppo(3).learn(32, callback)
        self.assertIn("now has another model", said.output[0])

    def test_statistics_of_others_do_not_become_its_own_in_the_next_learn(self):
        random = np.random.default_rng(1)
        own, later, others = random.normal(size=(30, 2)), random.normal(size=(5, 2)), random.normal(9, 2, size=(20, 2))
        before, theirs = sb3._Moments(RunningMeanStd(shape=(2,))), grapevine.SharedMoments((2,))
        before.update(own)
        theirs.update(others)
        before._take(others=theirs._told())
        plain = pickle.loads(pickle.dumps(before))
        plain.update(later)
        after = sb3._Moments(plain)
        after.go_on_from(before)
        told, wanted = after._told(), np.concatenate([own, later])
        self.assertEqual((told["count"], after.count), (35, 55))
        np.testing.assert_allclose([told["mean"], told["m2"]], [wanted.mean(axis=0), 35 * wanted.var(axis=0)])

    def test_rollouts_of_ppo_shrink_down_to_a_minibatch_and_the_model_keeps_its_settings(self):
        model, callback, seen = ppo(1, n_steps=64, batch_size=32), self.callback(), []

        def look():
            seen.append((len(model.rollout_buffer.rewards), model.n_steps))
            callback.swarm.shrink = [2, 8, 1, 1][len(seen) - 1]

        model.learn(2 * (64 + 32 + 16 + 64), [callback, Watching(look)])
        self.assertEqual(seen, [(length, 64) for length in (64, 32, 16, 64)])
        self.assertEqual((model.n_steps, model.rollout_buffer.buffer_size), (64, 64))

    def test_what_is_saved_while_it_learns_loads_without_grapevine(self):
        model = ppo(1)
        schedule, env = model.lr_schedule, model.get_env()
        model.learn(64, [self.callback(), Watching(lambda: (model.save(self.folder / "model"), env.save(self.folder / "env")))])
        self.assertIs(model.lr_schedule, schedule)
        self.assertIs(type(env.obs_rms), RunningMeanStd)
        loading = (
            "import pickle, sys; sys.modules['grapevine'] = None; from stable_baselines3 import PPO;"
            "print(PPO.load('model').lr_schedule(1.0), round(pickle.load(open('env', 'rb')).obs_rms.count))"
        )
        said = subprocess.run([sys.executable, "-c", loading], cwd=self.folder, capture_output=True, text=True, check=True)
        self.assertEqual(said.stdout.split(), ["0.0003", "34"])
        self.assertNotIn("grapevine", said.stderr)

    def test_one_that_was_interrupted_leaves_when_the_next_begins(self):
        interrupted = self.callback()
        with self.assertRaises(Interrupted):
            dqn(1).learn(16, [interrupted, Watching(interrupt)])
        peer = interrupted.swarm
        self.assertTrue(peer.alive)
        dqn(1).learn(16, self.callback("b"))
        self.assertFalse(peer.alive)


class TrainedPolicies(WithPeers):
    def test_evaluate_policy_plays_what_train_returns_for_sac_and_dqn(self):
        policies = []
        for env, algo, more in [("Pendulum-v1", "sac", {}), ("CartPole-v1", "DQN", {"frame_stack": 2})]:
            with mock.patch.dict(os.environ, HOME=str(self.folder), USERPROFILE=str(self.folder)):
                policies.append(grapevine.train(env, 256, algo=algo, learning_starts=200, layers=[16], verbose=False, **more))
            returns, _ = evaluate_policy(policies[-1], gymnasium.make(env), 2, warn=False, return_episode_rewards=True)
            self.assertEqual(len(returns), 2)
        self.assertEqual([policy.facts["algorithm"] for policy in policies], ["sac", "apex"])
        # Each call has a folder of its own.
        self.assertEqual(sorted(map(str, (self.folder / ".grapevine").iterdir())), sorted(policy.data_dir for policy in policies))
