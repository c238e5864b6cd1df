/** Codes that programs compare, of refusals that the tests of the command line see only as sentences. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { robustRule } from '../src/average/combine.ts'
import { gatherReport } from '../src/cli/pages/gather-report.ts'
import { readAllowList } from '../src/daemon/control/access-files.ts'
import { invitation } from '../src/daemon/control/inviting.ts'
import { identityInUse } from '../src/daemon/process/reasons-to-leave.ts'
import { requireRolloutFits } from '../src/learn/footprint.ts'
import { strategyNamed } from '../src/peer/gossip/snapshots/strategies/registry.ts'

const nowhere = join(import.meta.dirname, 'nowhere')

test('an unknown robust rule or strategy is refused with the known ones', () => {
  assert.throws(() => robustRule('mode'), { code: 'unknown_robust_rule', message: /"mode" .* one of clip, none, median/ })
  assert.throws(() => strategyNamed('telepathy'), { code: 'unknown_strategy', message: /"telepathy" .* one of .*pairwise/ })
})

test('a file that is missing, or holds something else, is refused', async () => {
  await assert.rejects(readAllowList(nowhere), { code: 'allow_file' })
  await assert.rejects(readAllowList(import.meta.filename), { code: 'allow_file', data: { path: import.meta.filename, line: 1 } })
  await assert.rejects(gatherReport({ path: nowhere, run: '' }, '0.0.0'), { code: 'path' })
})

test('a rollout that no memory holds is refused', () => {
  const hyperparameters = { environments: 4_096, rolloutLength: 65_536 }
  assert.throws(() => requireRolloutFits({ id: 'ppo', hyperparameters }), { code: 'too_much_memory' })
})

test('an invite token cannot carry a key that the swarm does not have', () => {
  assert.throws(() => invitation({} as never, true, null), { code: 'no_swarm_key' })
})

test('a peer whose identity another has taken exits with a local fault', () => {
  const { code, fault } = identityInUse()
  assert.deepEqual([code, fault], ['identity_in_use', 'local'])
})
