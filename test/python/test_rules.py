"""A rule that holds an environment gets the instance that it plays, and one with a planning model keeps that."""

import subprocess
import sys
import unittest
from pathlib import Path

import gymnasium as gym
from grapevine._spaces import bridge
from market import HOLDERS, PLANNERS, Controller, Market, planning
from test_train import InHome

SCRIPT = """
import grapevine
from market import HOLDERS, PLANNERS, Controller, Market, np
LATEST = {}
class Telling(Market):
    def draw(self):
        global price
        price = LATEST["price"] = super().draw()[0]
        return np.float32([price])
env = Telling()
readings = env.plant.readings
rules = {name: HOLDERS[name](env) for name in ("wrapper", "method")} | {
    "global": lambda _: env.best(), "array": lambda _: int(readings[0] > 0.5), "variables": lambda _: int(min(price, LATEST["price"]) > 0.5),
    "class": Controller, "separate": Controller(Telling()), "file": "rules.py", "model": PLANNERS["setting"](Telling(2)), "zero": lambda _: 0,
}
policy = grapevine.train(env, steps=64, baseline=Controller(env), seed=1, cores=1, data_dir="run", verbose=False)
*rows, model, zero, _ = grapevine.evaluate({**rules, "policy": policy}, episodes=2, n_envs=1).rows
print(policy.summary.baseline.mean, [row.player for row in rows if row.mean != 10], model.returns == zero.returns != [10, 10])
"""


def played(rule, env):
    """The returns of two episodes, as a worker plays them."""
    binding, act = bridge("held.binding").Binding(rule, env), bridge("rules").acting(rule)
    returns = []
    for seed in (1, 2):
        seen = [env.reset(seed=seed)[0]]
        returns.append(0)
        for _ in range(10):

            def choose(seen=seen):
                return act(seen[0])

            seen[0], reward, *_ = env.step(binding.call(choose, choose))
            returns[-1] += reward
    return returns


class Holding(unittest.TestCase):
    def test_a_rule_that_reads_the_played_or_a_separate_instance_is_optimal(self):
        for name, holder in HOLDERS.items():
            with self.subTest(name):
                env = Market()
                self.assertEqual(played(holder(env), env), [10, 10])
                self.assertEqual(played(holder(Market()), gym.wrappers.TimeLimit(Market(), 10)), [10, 10])
        self.assertNotIn("__getattribute__", vars(Market))

    def test_a_planning_model_stays_the_rules_own(self):
        zero = played(lambda _: 0, Market())
        self.assertLess(max(zero), 10)
        for name, planner in PLANNERS.items():
            with self.subTest(name):
                self.assertEqual(played(planner(Market(level=2)), Market()), zero)

    def test_what_cannot_be_bound_is_refused(self):
        class Other(gym.Env):
            def reset(self, *, seed=None, options=None):
                self.price = 0.0

            def best(self):
                return int(getattr(self, "price", 0) > 0.5)

        class Counting(gym.Wrapper):
            count = 0

            def step(self, action):
                self.count += 1
                return self.env.step(action)

        env = Market()
        outer = Counting(env)
        for reason, rule in {
            "reads `price` of a Other": Controller(Other()),
            "reads `count` of a Counting": lambda _: outer.count % 2,
            "steps or resets the environment that it plays": planning(env),
        }.items():
            with self.subTest(reason), self.assertRaisesRegex(bridge("held.binding").Unbound, reason):
                played(rule, env)


class InWorkers(InHome):
    def test_train_and_evaluate_give_pickled_rules_and_files_their_instance(self):
        (self.folder / "market.py").write_text(Path(__file__).with_name("market.py").read_text())
        (self.folder / "rules.py").write_text("from market import Market\nenv = Market()\ndef rule(seen):\n    return env.best()\n")
        (self.folder / "script.py").write_text(SCRIPT)
        done = subprocess.run([sys.executable, "script.py"], cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.stdout.strip(), "10 [] True", done.stderr)
