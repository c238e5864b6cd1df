/** What masks.test.ts and test/learning/masks.test.ts share. */
import assert from 'node:assert/strict'
import { registerModule } from '../../src/envs/loading/register.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import * as ticTacToe from '../support/tic-tac-toe.ts'

registerModule('tic-tac-toe.ts', ticTacToe, '1')

export function assertNoThrow(learner: LearnerCore): void {
  const { actors } = learner.progress(false, null)
  assert.equal(actors, null, actors?.lastFault ?? '')
}
