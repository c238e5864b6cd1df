import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClientThread } from '../../../src/platform/node/clients/thread.ts'
import type { ComputeCalls } from '../../../src/platform/node/entries/compute-worker.ts'
import { CalledThread, type ThreadFailure } from '../../../src/platform/node/threads/called-thread.ts'
import { openSealed, vectors } from '../../../src/store/formats/sealed-tensors.ts'
import { joined } from '../../../src/util/bytes.ts'
import { presetSettings } from '../../support/preset-settings.ts'

const toError = ({ kind }: ThreadFailure) => new Error(kind)

test('an error costs only its call, buffers move, and an ended thread fails open and later calls', async () => {
  const thread = new CalledThread<ComputeCalls>('compute-worker', {}, toError)
  await assert.rejects(thread.call('pass', ['unknown', null]), { message: 'threw' })
  const weights = Float32Array.of(1, 2, 3)
  const { result } = await thread.call('sealTensors', [{ tensors: vectors({ weights }), metadata: {} }], { transfer: [weights.buffer] })
  assert.equal(weights.length, 0)
  assert.deepEqual([...openSealed(joined(result)).tensors.weights!.data], [1, 2, 3])
  const open = assert.rejects(thread.call('digest', [Float32Array.of(1)]), { message: 'ended' })
  await thread.end()
  await open
  await assert.rejects(thread.call('digest', [Float32Array.of(1)]), { message: 'ended' })
})

test('an error keeps its code and data, also when the thread could not prepare', async () => {
  const settings = { ...presetSettings('a2c', 'CartPole-v1'), environment: { id: 'CartPole-v9', options: {} } }
  const thread = new ClientThread('play', { settings, limitMs: 60_000, failed: (clause) => new Error(clause) })
  const error = await thread.call('step').catch((thrown) => thrown)
  await thread.end()
  assert.deepEqual([error.code, error.data.id], ['unknown_environment', 'CartPole-v9'])
})

test('a client without a deadline is never taken for hung', async () => {
  const settings = presetSettings('a2c', 'CartPole-v1')
  const thread = new ClientThread('evaluation', { settings, limitMs: Number.POSITIVE_INFINITY, failed: (clause) => new Error(clause) })
  assert.deepEqual((await thread.call('describe').finally(() => thread.end())).choices, [2])
})
