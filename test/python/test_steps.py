"""What `steps` and `total_steps` of `grapevine.train` count, over several calls and several peers."""

import json
import os
import urllib.request

import grapevine
import gymnasium as gym
from test_train import InHome, train


class Aim(gym.Env):
    observation_space = gym.spaces.Discrete(2)
    action_space = gym.spaces.Box(-1, 1, (1,))

    def reset(self, seed=None, options=None):
        return 0, {}

    def step(self, action):
        return 0, -abs(float(action[0]) - 0.5), True, False, {}


class Breaks(Aim):
    steps = 0

    def step(self, action):
        Breaks.steps += 1
        return 0, float("nan") if Breaks.steps > 200 else 1.0, True, False, {}


class Licensed(Aim):
    """Once the folder `outage` exists, the next ten resets fail. Each leaves a file there."""

    def __init__(self, outage):
        self.outage = outage

    def reset(self, seed=None, options=None):
        if os.path.exists(self.outage) and (failed := len(os.listdir(self.outage))) < 10:
            os.mkdir(os.path.join(self.outage, str(failed)))
            raise RuntimeError("the licence server does not answer")
        return 0, {}


class Steps(InHome):
    def test_with_restarts_a_short_outage_is_waited_out(self):
        outage = self.folder / "outage"
        call = {"n_envs": 1, "n_steps": 32, "max_steps_per_second": 200, "eval_every": 0, "restart_envs": True}
        with self.assertLogs("grapevine", "WARNING") as logs:
            policy = train(Licensed, 512, env_kwargs={"outage": str(outage)}, callback=lambda _: outage.mkdir(exist_ok=True), **call)
        self.assertEqual(policy.facts["steps"], 512)
        self.assertEqual([sum(words in line for line in logs.output) for words in ("now keeps failing", "works again")], [1, 1])

    def test_a_run_whose_environment_is_given_up_keeps_its_steps(self):
        folder = self.folder / "run"
        with self.assertRaisesRegex(grapevine.TrainingError, "is given up"):
            train(Breaks, 10_000, n_envs=1, n_steps=32, max_steps_per_second=400, data_dir=folder)
        self.assertGreaterEqual(grapevine.load_policy(folder, env=Breaks).facts["steps"], 96)

    def test_sac_learns_on_from_the_replay_buffer_of_the_call_before(self):
        seen = []
        call = {"algo": "sac", "layers": [8], "learning_starts": 200, "n_envs": 1, "data_dir": self.folder / "run", "callback": seen.append}
        for _ in range(2):
            train(Aim, total_steps=200, horizon_steps=400, **call)
        self.assertEqual((seen[-1].steps, seen[-1].updates), (400, 201))
        with self.assertRaisesRegex(TypeError, "either steps="):
            train(Aim, 200, total_steps=200)

    def test_a_host_that_is_added_makes_the_steps_of_this_call(self):
        call = {"n_envs": 1, "n_steps": 32, "horizon_steps": 10_000, "data_dir": self.folder / "run"}
        train(Aim, 640, **call)
        train(Aim, 50_000, hosts=["localhost"], max_steps_per_second=400, callback=lambda now: now.swarm_steps == now.steps, **call)
        (of_host,) = (self.folder / "run").glob("hosts/*/*/settings.json")
        self.assertEqual(json.loads(of_host.read_text())["until"], "steps=50000")

    def test_the_steps_of_a_host_do_not_shorten_the_schedule(self):
        points = []

        def watch(now):
            if now.swarm_steps - now.steps > 1_000:
                with urllib.request.urlopen(now.dashboard + "api/curves") as answer:
                    points.extend(json.load(answer))
            return not points

        rates = {"learning_rate": 1e-3, "final_learning_rate": 1e-9, "rate_rule": "none"}
        train(Aim, 100_000, n_envs=1, n_steps=32, max_steps_per_second=400, hosts=["localhost"], callback=watch, **rates)
        counted = 100_000 * (1 - points[-1]["statistics"]["train/learning_rate"] / 1e-3)
        self.assertAlmostEqual(counted, points[-1]["steps"], delta=100)
