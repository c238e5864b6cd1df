/** What stands in for Node in a browser tab: the same answers where there are any, and one sentence with the way out where there are none. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keyFromSeed, peerIdOfKey } from '../../../src/network/identity.ts'
import { tabPath } from '../../../src/platform/browser/path.ts'
import { openStorage } from '../../../src/platform/browser/storage.ts'
import { readFileSync } from '../../../src/platform/browser/substitutes/files.ts'
import { Helpers } from '../../../src/platform/browser/substitutes/kernel-helper.ts'
import { fetchKernels } from '../../../src/platform/browser/substitutes/kernels.ts'
import * as identity from '../../../src/platform/browser/substitutes/network/identity.ts'
import { gymEnvironment } from '../../../src/platform/browser/substitutes/python.ts'
import * as digests from '../../../src/platform/browser/substitutes/sha256.ts'
import { createTfjsEngine } from '../../../src/platform/browser/substitutes/tfjs.ts'
import { parameterDigest, sha256Hex } from '../../../src/util/sha256.ts'

test('a tab has the digests and identities that daemons have', () => {
  const bytes = Uint8Array.from({ length: 100 }, (_, i) => i)
  const floats = Float32Array.of(1, -2.5, 3e-9)
  assert.equal(digests.sha256Hex(bytes), sha256Hex(bytes))
  assert.deepEqual(digests.parameterDigest(floats, floats), parameterDigest(floats, floats))
  const seed = bytes.subarray(0, 32)
  assert.equal(identity.peerIdOfKey(identity.keyFromSeed(seed)), peerIdOfKey(keyFromSeed(seed)))
})

test('what a tab cannot have is said with the way out', async (context) => {
  assert.throws(() => gymEnvironment('gym:CartPole-v1'), {
    code: 'needs_python',
    message: /stepped in Python, and a browser tab has none; join it with grapevine join/,
  })
  assert.throws(() => readFileSync('level.txt'), { code: 'no_files', message: /level\.txt is a file, and a browser tab reads none/ })
  assert.throws(createTfjsEngine, { message: /trains a model that TensorFlow\.js runs, and the page has none/ })
  assert.throws(() => new Helpers(), { code: 'no_threads', message: 'A browser tab learns on one thread.' })
  context.mock.method(globalThis, 'fetch', async () => new Response(Uint8Array.of(1, 2, 3)))
  await assert.rejects(fetchKernels(), { message: /This browser has no WebAssembly with SIMD and threads/ })
})

test('the way in names the run by more digits than can be guessed, and not by all', () => {
  assert.equal(tabPath('0123456789abcdef'.repeat(4)), `/swarm/${'0123456789abcdef'.repeat(2)}`)
})

test('a browser that keeps nothing is named as the cause', async (context) => {
  const open = () => {
    const request: { error: DOMException; onerror?: () => void } = { error: new DOMException('over quota', 'QuotaExceededError') }
    queueMicrotask(() => request.onerror?.())
    return request
  }
  Object.defineProperty(globalThis, 'indexedDB', { value: { open }, configurable: true })
  context.after(() => Reflect.deleteProperty(globalThis, 'indexedDB'))
  await assert.rejects(openStorage('peer-1'), {
    code: 'storage',
    message: 'This browser did not keep what belongs to the peer: it has no room left; free some, or allow this page more.',
  })
})
