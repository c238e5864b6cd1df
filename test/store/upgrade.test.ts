/** What earlier releases stored in other forms is read as today's and left as it was. Checkpoints have their own tests. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { loadPolicy } from '../../src/policy.ts'
import type { PolicyFile } from '../../src/ports/policy.ts'
import { loadClosure } from '../../src/store/closure.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { loadLedger, saveLedger } from '../../src/store/ledger.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { loadRoster, saveRoster } from '../../src/store/swarm-policies.ts'
import { bytesOf, fileOf } from '../support/linear-policy.ts'

const RUN = 'ab'.repeat(32)

function folderWith(name: string, content: unknown): MemoryStorage {
  const storage = new MemoryStorage()
  storage.files.set(name, new TextEncoder().encode(JSON.stringify(content)))
  return storage
}

test('the steps of a folder without a ledger enter its ledger, which is saved beside them', async () => {
  const name = `steps/${RUN}.json`
  const storage = folderWith(name, { other: 700 })
  const before = storage.files.get(name)!.slice()
  const { ledger } = await loadLedger(storage, RUN)
  assert.deepEqual([ledger.trusted.byPeer.other?.steps, [...storage.files.keys()]], [700, [name]])
  await saveLedger(storage, RUN, ledger)
  assert.deepEqual([storage.files.size, storage.files.get(name)], [2, before])
})

test('a run whose roster names a swarm key stays closed, also after the roster was saved again', async () => {
  const storage = folderWith('swarm/abababababababab/peers.json', { name: null, swarmKeyFile: '/keys/ours', peers: [] })
  await saveRoster(storage, RUN, await loadRoster(storage, RUN))
  assert.deepEqual(await loadClosure(storage, RUN), { swarmKey: { file: '/keys/ours' }, allow: null })
})

const plain = fileOf('CartPole-v1')
const withFacts = (facts: Partial<PolicyFile['facts']>): Uint8Array => bytesOf({ ...plain, facts: { ...plain.facts, ...facts } })

test('a policy that lists no constant inputs ignores those that never varied', async (context) => {
  context.mock.method(console, 'warn', () => undefined)
  const stage = { kind: 'normalise', clip: 10, epsilon: 1e-8, mean: [0, 5, 0, 0], variance: [1, 0, 1, 1] } as const
  const bytes = withFacts({ observe: [stage] })
  const before = bytes.slice()
  // What `readFileSync` returns: a Buffer, which may be a part of a larger one.
  const policy = await loadPolicy(Buffer.concat([Buffer.alloc(3), bytes]).subarray(3))
  await loadPolicy(bytes)
  assert.deepEqual([policy.value([1, 5, 0, 0]), policy.value([1, 6, 0, 0]), bytes], [1, 1, before])
})

test('a policy without the scale of its rewards acts, and gives no value', async () => {
  const policy = await loadPolicy(withFacts({ wrappers: [{ id: 'normaliseRewards', options: {} }] }))
  assert.equal(policy.act([0, 0, 0, 0], { deterministic: true }), 1)
  assert.throws(() => policy.value([0, 0, 0, 0]), /lacks the scale of its values; export it again/)
})

test('a policy of a later format says what to upgrade', async () => {
  const { tensors, metadata } = policyTensors(plain, layout(plain.facts.network).slices)
  await assert.rejects(loadPolicy(sealTensors({ tensors, metadata: { ...metadata, format: 'grapevine policy 2' } })), {
    code: 'later_format',
    message: 'The policy has the format "grapevine policy 2" of a later Grapevine, so upgrade Grapevine on this machine to open it.',
  })
})
