/** The types of what the library takes are those of the command line's flags. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { generatedFiles } from '../../scripts/flags.ts'
import { createPeer, type PeerChoices, type SimulationChoices } from '../../src/index.ts'

test('the types and the flag reference are current', async () => {
  for (const [path, text] of await generatedFiles()) assert.equal(readFileSync(path, 'utf8'), text, 'run: node scripts/flags.ts')
})

test('flags are typed under both of their names, and what is no flag is refused', () => {
  const fine: readonly PeerChoices[] = [
    { env: 'Mine-v0', algo: 'ppo', dataDir: './run', evalEvery: 1_000, period: 'auto', http: false, set: { gamma: 0.9 } },
    { 'data-dir': './run', 'eval-every': 1_000, listen: ['127.0.0.1:0'], until: `steps=${1_000}`, join: ['127.0.0.1:4001'] },
  ]
  const simulation: SimulationChoices = { nodes: 4, 'until-return': 475, learning: 'off', scenario: [{ at: '1s', do: 'crash', peers: 1 }] }
  assert.equal(fine.length + Object.keys(simulation).length, 6)
  // @ts-expect-error: an engine that does not exist
  assert.throws(() => createPeer({ engine: 'cuda' }), { message: /cuda/ })
  // Any id passes the compiler, since a program may register an algorithm.
  assert.throws(() => createPeer({ algo: 'sarsa' }), { code: 'unknown_algorithm' })
  // @ts-expect-error: a number, not a text
  assert.throws(() => createPeer({ seed: 'x' }), { code: 'usage' })
  // @ts-expect-error: no flag
  assert.throws(() => createPeer({ dataFolder: './run' }), { code: 'usage' })
})
