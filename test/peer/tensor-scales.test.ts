/** The guard of gossiped changes protects a tensor that learns slowly as well as one that learns fast. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pieceOf, pieceStart } from '../../src/average/changes.ts'
import { Blocks } from '../../src/peer/gossip/changes/blocks.ts'
import { Inbox } from '../../src/peer/gossip/changes/inbox.ts'
import { TensorScales } from '../../src/peer/gossip/changes/tensor-scales.ts'
import { seededRandom } from '../../src/util/random.ts'

const LENGTH = 640
const slices = ['policy', 'critic'].map((name, i) => ({ name, offset: i * LENGTH, length: LENGTH, shape: [LENGTH] }))
const blocks = new Blocks({ slices })

/** The size of an honest change in the policy and in the critic. */
const SIZES = [0.001, 0.02]

const parameters = (of: (tensor: number) => number) => Float32Array.from({ length: 2 * LENGTH }, (_, i) => of(Math.floor(i / LENGTH)))

/**
 * All peers raise the policy for 50 rounds, by 135 honest sizes, and then send noise. In the last 100 of 300 rounds, the guest `liar` adds
 * `push` honest sizes to the policy in each change, and its pieces show a policy that lies `offset` honest sizes from the receiver's.
 * Returns how far the liar has lowered the policy, in honest sizes.
 */
function undoneBy({ push = 0, offset = 0 }): number {
  const inbox = new Inbox(
    blocks,
    parameters(() => 0),
    seededRandom(1),
  )
  const random = seededRandom(2)
  const round = { peers: 9, taken: new Set<string>(), critic: { parameters: new Float32Array(), normalisers: [] } }
  const noisy = (mean: number) => parameters((tensor) => SIZES[tensor]! * ((tensor === 0 ? mean : 0) + 2 * random.uniform() - 1))
  const rounded = (values: Float32Array) => blocks.round(values, { bits: 2, first: 0, count: blocks.count })
  const height = () => inbox.replica.subarray(0, LENGTH).reduce((sum, value) => sum + value) / LENGTH / SIZES[0]!
  const take = (id: string, sequence: number, values: Float32Array, shown?: Float32Array) => {
    const piece = shown ? pieceOf(shown, pieceStart(id, sequence, shown.length), shown.length) : new Float32Array()
    const change = { ...rounded(values), incarnation: 1, sequence, version: 1, piece, critic: new Float32Array(), normalisers: [] }
    inbox.takeChange(id, inbox.guard.senderOf(id, true), change, round)
  }
  const honest = [...'bcdefgh']
  let undone = 0
  for (let sequence = 1; sequence <= 300; sequence++) {
    const rise = sequence <= 50 ? 0.3 : 0
    const own = noisy(rise)
    inbox.endRound(rounded(own), own, ['liar', ...honest])
    for (const id of honest) take(id, sequence, noisy(rise))
    const before = height()
    if (sequence <= 200) take('liar', sequence, noisy(rise))
    else {
      const shown = inbox.replica.map((value, i) => (i < LENGTH ? value + offset * SIZES[0]! : value))
      take('liar', sequence, noisy(push), offset === 0 ? undefined : shown)
      undone += before - height()
    }
  }
  return undone
}

test('a guest that pushes only on the slow tensor undoes little of it', () => {
  // In all, the guest tries to undo 100 times its push.
  const losses = [-0.05, -0.1, -0.2, -0.4].map((push) => undoneBy({ push }))
  assert.ok(Math.max(...losses) < 3, String(losses))
})

test("a guest's pieces undo little of the slow tensor, however far they lie", () => {
  const losses = [-3, -30, -300].map((offset) => undoneBy({ offset }))
  assert.ok(Math.max(...losses) < 3, String(losses))
})

test('a piece that wraps around is clipped by the scale of each tensor, and a tensor that does not learn keeps a least scale', () => {
  const scales = new TensorScales(slices, 2 * LENGTH, seededRandom(1))
  const clipped = (sizes: number[]) => {
    const values = Float32Array.of(9, -9, 9, -9, 0.01)
    scales.update(sizes)
    scales.clip(values, 2 * LENGTH - 2, 1)
    return [...values].map((value) => Number(value.toFixed(2)))
  }
  // The root mean square of 1 and 7 is 5.
  assert.deepEqual(clipped([1, 7]), [1.4, -1.4, 0.2, -0.2, 0.01])
  assert.deepEqual(clipped([0, 7]), [1.41, -1.41, 0.02, -0.02, 0.01])
  assert.deepEqual(clipped([0, 0]), [1, -1, 1, -1, 0.01])
})
