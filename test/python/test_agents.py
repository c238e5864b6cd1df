"""`grapevine.train` with PettingZoo: agents whose spaces differ, and a game in turns."""

import sys
from pathlib import Path

import grapevine
import numpy as np
import pettingzoo
from test_train import InHome, train

sys.path.append(str(Path(__file__).parents[1] / "envs/bridge"))
from crew import SEEN, Crew


class Agents(InHome):
    def test_each_agent_calls_the_shared_policy_with_its_own_spaces(self):
        policy, env = train(Crew, 256, n_envs=2, n_steps=32, seed=1), Crew()
        for agent, observation in SEEN.items():
            for _ in range(20):
                action, _ = policy.predict(observation, agent=agent)
                self.assertTrue(env.action_space(agent).contains(action), (agent, action))
                self.assertTrue(agent != 2 or action[0] != 0, "the mask in its observation counts")
        with self.assertRaisesRegex(ValueError, r"predict\(observation, agent=NAME\) with one of 0, 1, 2, 3"):
            policy.predict(SEEN[0])

        policy.save(self.folder / "crew.safetensors")
        plain = grapevine.load_policy(self.folder / "crew.safetensors")
        crane = plain.predict(np.float32([9, 0, 0, 0, 0, 0, 0, 1]), deterministic=True)[0]
        for loaded in (plain, policy):
            self.assertEqual(loaded.predict([9], agent=3, deterministic=True)[0].tolist(), [crane[3], crane[2]])
        self.assertEqual(plain.predict([[1, 2], [2, 1]], agent=0, action_masks=np.array([[1, 0], [0, 1]]))[0].tolist(), [10, 11])

    def test_a_game_is_trained_by_its_id_and_played_in_both_seats(self):
        policy = train("classic/tictactoe_v3", 128, n_envs=2, n_steps=32, seed=1)
        stated = dict(policy.facts["environment"])
        self.assertEqual(stated.pop("spaces")["action"], [["action", "Discrete(9)"]])
        self.assertEqual(stated, {"id": "gym:classic/tictactoe-v3", "version": "1", "options": {}, "players": 2, "sharing": "independent"})
        game = pettingzoo.make("aec", "classic/tictactoe_v3")
        game.reset()
        for _ in game.agent_iter():
            observation, _, terminated, truncated, _ = game.last()
            self.assertFalse(truncated, "an illegal move")
            game.step(None if terminated else policy.predict(observation)[0])

        result = policy.evaluate(episodes=4, deterministic=False, opponent=policy)
        self.assertEqual([seat.wins + seat.draws + seat.losses for seat in result.seats], [2, 2])
        self.assertEqual(result.mean, (result.wins - result.losses) / 4)
        with self.assertRaisesRegex(ValueError, r"^The policy given as opponent= does not fit\. It does not fit the spaces of .* in training"):
            policy.evaluate(opponent=train("KuhnPoker-v0", 128, n_envs=2, n_steps=32))
