"""EnvPool, which is too large for CI. With it installed: PYTHONPATH=src/python python3 -m unittest discover -s test/python -p check_envpool.py"""

import envpool
import gymnasium as gym
from test_drivers import pool_loop, stepped
from test_train import InHome, train
from test_vectors import VectorTask, copied, opened, transitions


def pool(n):
    return envpool.make_gymnasium("CartPole-v1", num_envs=n, max_episode_steps=30)


class Pools(InHome):
    def test_the_transitions_are_those_of_pools_of_one_and_of_the_pools_own_autoreset(self):
        def played(task):
            return [[step[:-1] for step in own] for own in transitions(opened(task), 200)]

        expected = played(VectorTask(pool, 1))
        self.assertEqual({step[3] for own in expected for step in own}, {(0, 0), (1, 0), (0, 1)})
        self.assertNotEqual(expected[0][0], expected[1][0])
        for task in (VectorTask(pool), VectorTask(lambda n: gym.vector.VectorWrapper(pool(n))), copied(pool(2))):
            self.assertTrue(played(task) == expected)

    def test_lives_are_played_as_in_a_plain_loop(self):
        def game(n):
            return envpool.make_gymnasium("Breakout-v5", num_envs=n, seed=0, episodic_life=True, img_height=36, img_width=36, stack_num=1)

        for count in (1, 3):
            expected = pool_loop(game(count), 300)
            for task in (VectorTask(game, count), VectorTask(lambda n: gym.vector.VectorWrapper(game(n)), count)):
                self.assertTrue(stepped(opened(task, count), 300) == expected)

    def test_a_function_and_an_instance_are_trained(self):
        policy = train(lambda n: envpool.make_gymnasium("CartPole-v1", num_envs=n), 50_000, vector=True, seed=1)
        self.assertGreater(policy.evaluate(10).mean, 150)
        policy = train(envpool.make_gymnasium("HalfCheetah-v4", num_envs=4), 4_000, algo="ppo")
        self.assertEqual(policy.evaluate(2).lengths, [1_000, 1_000])
