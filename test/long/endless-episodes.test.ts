/** An evaluation of episodes that reach its limit on steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EVALUATION_EPISODE_STEPS } from '../../src/learn/limits.ts'
import { played, policyIn } from '../learn/evaluation-warnings-fixtures.ts'

test('only an episode without a time limit is cut, and counts with what it had earned', () => {
  const steps = EVALUATION_EPISODE_STEPS + 1
  // The first problem pays nothing and so is stuck, and the second pays 1 in each step.
  const { returns, lengths, said } = played(policyIn({ steps }), { episodes: 2, nEnvs: 1 })
  assert.deepEqual([returns, lengths[1]], [[0, EVALUATION_EPISODE_STEPS], EVALUATION_EPISODE_STEPS])
  assert.match(said, /cut 1 of 2 episodes after 1,100,000 steps.* --set env.maxEpisodeSteps=N.*In 1 of 2 episodes the policy was stuck/)
  assert.deepEqual(played(policyIn({ steps, maxEpisodeSteps: 2 * steps }), { episodes: 1 }), { returns: [0], lengths: [steps], said: '' })
})
