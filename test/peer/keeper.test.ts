import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { Keeper, type KeeperOptions } from '../../src/peer/keeper.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

/** Of a learner that answers when `saved` settles, and is lost when `failed` rejects. */
function keeperOf(saved: Promise<never>, failed = new Promise<never>(() => undefined)) {
  const events: PeerEvent[] = []
  const options = {
    run: { id: 'a'.repeat(64), learner: { saveState: () => saved, failed } },
    ports: { clock: new VirtualClock(), storage: new MemoryStorage() },
    settings: { checkpointMs: 60_000, checkpointReplay: false },
    addresses: () => [],
    emit: (event: PeerEvent) => events.push(event),
  } as unknown as KeeperOptions
  const warnings = () => events.filter((event) => event.event === 'warning')
  return {
    keeper: new Keeper(options),
    codes: () => warnings().map(({ code }) => code),
    sentences: () => warnings().map(({ message }) => message),
  }
}

test('a last checkpoint that nobody can wait for any longer is told', async () => {
  const { promise, reject } = Promise.withResolvers<never>()
  const { keeper, codes } = keeperOf(promise)
  keeper.start()
  keeper.giveUp()
  assert.deepEqual(codes(), [], 'it does not end yet')
  const ended = keeper.end(true)
  keeper.giveUp()
  assert.deepEqual(codes(), ['checkpoint_late'])
  reject(new Error('gone'))
  await ended
  keeper.giveUp()
  assert.deepEqual(codes(), ['checkpoint_late'], 'said once')
})

test('a checkpoint that fails while the peer leaves is not followed by "training goes on"', async () => {
  const { promise, reject } = Promise.withResolvers<never>()
  const { keeper, sentences } = keeperOf(promise)
  keeper.start()
  const ended = keeper.end(true)
  reject(new Error('The disk is full.'))
  await ended
  assert.deepEqual(sentences(), [
    'No last checkpoint could be written; start --resume continues from the one before, if there is one. The disk is full.',
  ])
})

test('a learner that is lost takes its checkpoint with it, without a word of the next one', async () => {
  const lost = Promise.withResolvers<never>()
  const { keeper, sentences } = keeperOf(lost.promise, lost.promise)
  keeper.start()
  lost.reject(new Error('The environment is given up.'))
  await keeper.checkpoint()
  assert.deepEqual(sentences(), [])
})

test('where none is due, nothing is told', async () => {
  const { keeper, codes } = keeperOf(new Promise(() => undefined))
  keeper.start()
  void keeper.end(false)
  keeper.giveUp()
  assert.deepEqual(codes(), [])
})
