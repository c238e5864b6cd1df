/** An evaluation of episodes that reach its limit on steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EVALUATION_EPISODE_STEPS } from '../../src/learn/limits.ts'
import { played, policyIn } from '../learn/evaluation-warnings-fixtures.ts'

test('only an episode without a time limit is cut, and those that were not played do not count', () => {
  const steps = EVALUATION_EPISODE_STEPS + 1
  const { lengths, said } = played(policyIn({ steps }), { episodes: 3, nEnvs: 1 })
  assert.deepEqual(lengths, [EVALUATION_EPISODE_STEPS])
  assert.match(said, /cut 1 of 1 episodes .* 2 more were not played.* --set env.maxEpisodeSteps=N/)
  assert.deepEqual(played(policyIn({ steps, maxEpisodeSteps: 2 * steps }), { episodes: 1 }), { returns: [0], lengths: [steps], said: '' })
})
