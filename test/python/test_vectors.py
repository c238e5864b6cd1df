"""Vector environments: the bridge's frames beside those of single environments, what is refused, and `grapevine.train`."""

import functools
import importlib.util
import runpy
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import grapevine
import gymnasium as gym
import numpy as np
from grapevine._spaces import bridge
from grapevine._training.environment import environment_of
from test_train import InHome, train
from vectors import Tour, make

HAS_SB3 = importlib.util.find_spec("stable_baselines3") is not None
MODES = ["NextStep", "SameStep", "Disabled"]
KINDS = [*MODES, *(f"wrapped {mode}" for mode in MODES), *(["sb3"] if HAS_SB3 else [])]
VectorTask, description = bridge("vectors.task").VectorTask, bridge("vectors.description")
SINGLE = bridge("tasks").Task(lambda arguments, limit: bridge("tasks").limited(gym, Tour(**arguments), limit))


def described(task, **arguments):
    # A whole episode, however busy the machine is.
    with mock.patch.multiple(description, PROBE_STEPS=6, STEPS_S=60):
        return description.describe(task, arguments, description.Stopwatch())[0]


def opened(task, count=3, limit=None, **arguments):
    request = {"arguments": arguments, "count": count, "indexed": [{}] * count, "maxEpisodeSteps": limit, "autoreset": True}
    mask = described(task, **arguments)["mask"] if task.is_vector else arguments.get("masks")
    rows = bridge("vectors.rows" if task.is_vector else "rows").Rows(task, {**request, "mask": mask}, 0)
    rows.reset(b"\1" * count, list(range(count)), None)
    return rows


def transitions(rows, steps=30):
    """The first `steps` of each row. An action depends only on the mask and on the number of its transition."""
    found = [[] for _ in range(rows.count)]
    while min(map(len, found)) < steps:
        seen, masks, present = rows.observations.tolist(), rows.masks.tolist(), rows.present.tolist()
        actions = [np.resize(np.flatnonzero(mask) if mask else range(rows.form.choices), len(own) + 1)[-1] for mask, own in zip(masks, found)]
        finals = iter(rows.finals[: rows.step(np.array(actions, "<i4").tobytes())].tolist())
        for row, own in enumerate(found):
            flags = int(rows.terminated[row]), int(rows.truncated[row])
            final = (next(finals), rows.form.mask == "method" or rows.final_masks[row].tolist()) if any(flags) else None
            notices = [notice for notice in rows.notices if notice["row"] == row]
            if present[row]:
                own.append((seen[row], masks[row], float(rows.rewards[row]), flags, final, notices))
        rows.notices.clear()
    return [own[:steps] for own in found]


def copied(env):
    """The task that a worker makes of an instance."""
    with tempfile.TemporaryDirectory() as folder:
        create = runpy.run_path(environment_of(env, None).env_flag(Path(folder)))["make"]
    return VectorTask(create, create.vector_size)


class Frames(unittest.TestCase):
    def tearDown(self):
        instances = bridge("life.instances").instances
        for env in instances.all():
            instances.close(env)
        bridge("life.chance").copied.clear()

    def test_a_vector_and_single_environments_yield_the_same_transitions(self):
        for arguments in [{}, *({"nested": True, "masks": masks} for masks in ("info", "observation", "method"))]:
            expected = transitions(opened(SINGLE, **arguments))
            self.assertEqual({step[3] for step in expected[0]}, {(0, 0), (1, 0), (0, 1)})
            for kind in KINDS:
                with self.subTest(kind, **arguments):
                    self.assertTrue(transitions(opened(VectorTask(make), kind=kind, **arguments)) == expected)

    def test_discrete_observations_of_every_integer_dtype_are_one_hot(self):
        write_observations = bridge("vectors.batched").write_observations
        for dtype in np.uint8, np.uint16, np.uint32, np.uint64, np.int8:
            top = min(np.iinfo(dtype).max, 2**50)
            cells = gym.spaces.MultiDiscrete([2, 3], dtype=dtype, start=[top - 2, 1])
            observations = bridge("observations").Observations(gym.spaces.Dict(a=cells, b=gym.spaces.Tuple([gym.spaces.Discrete(2, start=5)])))
            good, below = np.array([top - 1, 3], dtype), np.array([top - 1, 0], dtype)
            with self.subTest(dtype):
                out = np.zeros((2, 7), np.uint8)
                reasons = write_observations(observations, {"a": np.stack([good, below]), "b": (np.array([5, 6], dtype),)}, out)
                self.assertEqual((out[0].tolist(), list(reasons)), ([0, 1, 0, 0, 1, 1, 0], [1]))
                for value in good, good.tolist(), [good[0], 3]:
                    out[:] = 0
                    observations.writer(out)(0, {"a": value, "b": (dtype(6),)})
                    self.assertEqual(out[0].tolist(), [0, 1, 0, 0, 1, 0, 1])

    def test_an_instance_is_copied_for_any_number_of_rows(self):
        expected = transitions(opened(SINGLE, 5, masks="info"))
        for kind in (kind for kind in KINDS if kind in ("Disabled", "wrapped NextStep", "sb3")):
            with self.subTest(kind):
                env = make(3, kind, masks="info")
                digest = environment_of(env, None).source.digest
                env.reset()
                self.assertEqual(environment_of(env, None).source.digest, digest)
                self.assertNotEqual(environment_of(make(3, kind, masks="info", ending=0.5), None).source.digest, digest)
                self.assertTrue(transitions(opened(copied(env), 5)) == expected)

    def test_a_bad_value_costs_the_episode_of_its_row(self):
        healthy = transitions(opened(SINGLE))
        for fault, reason in [("reward", "returned the reward nan"), ("observation", "returned an observation whose element 1 is inf")]:
            for kind in KINDS:
                with self.subTest(kind, fault=fault):
                    first, hit, last = transitions(opened(VectorTask(make), kind=kind, fault=fault))
                    self.assertTrue([first, last] == healthy[::2])
                    notices = [{"row": 1, "of": "row", "call": "step", "reason": reason, "isRaised": False}]
                    self.assertEqual((hit[1][2], hit[1][3], hit[1][5]), (0, (0, 1), notices))
                    self.assertEqual([step[0][0] for step in hit[:5]], [1, 2, 1, 2, 3])

    def test_an_exception_is_a_fault_of_the_vector_which_a_reset_can_make_anew(self):
        rows = opened(VectorTask(make), fault="raises")
        broken, first = rows.worlds[0], rows.observations.tolist()
        for _ in range(2):
            rows.step(bytes(12))
        self.assertEqual([(notice["of"], notice["call"]) for notice in rows.notices], [("vector", "step")])
        self.assertRegex(rows.notices[0]["reason"], "raised ValueError: no way")
        rows.reset(b"\2" * 3, [0, 1, 2], None)
        self.assertEqual((rows.worlds[0] is broken, rows.observations.tolist()), (False, first))

    def test_a_time_limit_truncates(self):
        for kind in KINDS:
            steps = [step for own in transitions(opened(VectorTask(make), limit=4, kind=kind, masks="info")) for step in own]
            self.assertEqual({(step[0][0], step[3][1]) for step in steps}, {(1, 0), (2, 0), (3, 0), (4, 1)})

    def test_a_row_is_rendered(self):
        self.assertEqual(opened(VectorTask(lambda n: make(n)), render_mode="rgb_array").render(2), (2, 2, b"\2" * 12))

    def test_what_cannot_be_used_is_refused_by_name(self):
        def changed(n, at=None, change=None, mode="NextStep"):
            class Odd(gym.vector.VectorWrapper):
                metadata = {"autoreset_mode": mode}  # noqa: RUF012

                def step(self, actions):
                    return [change(one) if i == at else one for i, one in enumerate(self.env.step(actions))]

            return Odd(make(n))

        odd = functools.partial(functools.partial, changed)
        cases = {
            "Odd with 4 environments returned observations of shape [2, 4] where [4, 2] is needed": odd(at=0, change=np.transpose),
            "returned rewards of shape [4, 1] where [4] is needed": odd(at=1, change=np.vstack),
            "returned terminations of shape [] where [4] is needed": odd(at=2, change=any),
            "Odd has the unknown autoreset mode 'later'": odd(mode="later"),
            "Odd declares no autoreset mode": odd(mode=None),
            'Odd ended an episode without info["final_obs"]': odd(mode="SameStep"),
            "SyncVectorEnv has 2 environments where 4 were asked for": lambda n: make(2),
            "Tour has no num_envs": lambda n: Tour(),
            "statistics of NormalizeObservation": lambda n: gym.wrappers.vector.NormalizeObservation(make(n)),
            "running statistics of NormalizeObservation": lambda n: gym.wrappers.vector.NormalizeReward(gym.wrappers.vector.NormalizeObservation(make(n))),
        }
        if HAS_SB3:
            from stable_baselines3.common.vec_env import VecNormalize

            cases["statistics of VecNormalize"] = lambda n: VecNormalize(make(n, "sb3"))
        for reason, create in cases.items():
            with self.assertRaises(bridge("refusal").Refusal) as raised:
                described(VectorTask(create))
            self.assertIn(reason, raised.exception.json["reason"])


class Training(InHome):
    def test_a_function_is_trained_changed_evaluated_and_saved(self):
        def until_learned(now):
            now.set_attr("bonus", 7)
            return now.info.get("bonus") != 7 or now.steps < 32_000

        # Tour shows its step and is truncated, so with a long horizon its random terminations would drown the rewards.
        settings = {"seed": 1, "deterministic": True, "n_steps": 32, "learning_rate": 3e-3, "gamma": 0.5}
        policy = train(make, vector=True, env_kwargs={"kind": "wrapped NextStep"}, callback=until_learned, **settings)
        result = policy.evaluate(40)
        self.assertEqual(result.returns, [2 * length for length in result.lengths])
        self.assertEqual(result.info["bonus"], 0)
        self.assertAlmostEqual(result.info["steps"], np.mean(result.lengths))
        policy.save(self.folder / "policy.safetensors")
        loaded = grapevine.load_policy(self.folder / "policy.safetensors")
        self.assertEqual(loaded.predict(make(3).reset()[0], deterministic=True)[0].tolist(), [2, 2, 2])

    def test_every_row_of_a_function_is_trained(self):
        class Shop(gym.Env):
            observation_space, action_space = gym.spaces.Discrete(8), gym.spaces.Discrete(4)

            def __init__(self, shop):
                self.shop = shop

            def reset(self, *, seed=None, options=None):
                return self.shop, {}

            def step(self, action):
                time.sleep(0.0002)
                return self.shop, float(action == self.shop // 2), True, False, {}

        def shops(n):
            return gym.vector.SyncVectorEnv([lambda row=row: Shop(row) for row in range(n)])

        # The first run has one vector, and the second is long enough for copies of it.
        for settings in ({"n_envs": 8}, {"horizon_steps": 200_000}):
            policy = train(shops, 6_000, vector=True, cores=2, seed=1, eval_every=0, **settings)
            self.assertEqual([policy.predict(shop, deterministic=True)[0] for shop in range(8)], [0, 0, 1, 1, 2, 2, 3, 3])

    def test_env_method_reaches_the_environments_of_other_processes(self):
        seen = []

        def until_raised(now):
            now.env_method("raise_bonus", to=7)
            seen.append(now.info.get("bonus"))
            return seen[-1] != 7

        train(make, 200_000, vector=True, env_kwargs={"kind": "async NextStep"}, callback=until_raised, n_envs=2, n_steps=32)
        self.assertEqual(seen[-1], 7)

    def test_a_deterministic_run_does_not_depend_on_cores(self):
        def slow(n):
            """Its rows share a random stream, and its steps are worth several workers."""
            return gym.wrappers.vector.TransformReward(gym.make_vec("CartPole-v1", n), lambda rewards: time.sleep(0.001 * n) or rewards)

        one, two = (train(slow, 256, vector=True, algo="ppo", n_steps=16, seed=1, deterministic=True, cores=cores) for cores in (1, 2))
        self.assertEqual(one.value(np.zeros(4)), two.value(np.zeros(4)))

    def test_wrong_calls(self):
        with self.assertRaisesRegex(ValueError, "n_envs=3 does not fit one vector of 2"):
            train(make(2), 100, n_envs=3)
        with self.assertRaisesRegex(TypeError, "give a function of the number of environments"):
            train(lambda: make(2), 100, vector=True)
