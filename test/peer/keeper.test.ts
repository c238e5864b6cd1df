import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { Keeper, type KeeperOptions } from '../../src/peer/keeper.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { bestName } from '../../src/store/checkpoints.ts'
import { IDLE_LEDGER } from '../support/ledgers.ts'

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

test('a run at its step limit waits for a replay buffer that is slow to copy', async () => {
  const clock = new VirtualClock()
  const copied = Promise.withResolvers<never>()
  const seen: unknown[] = []
  const learner = {
    failed: new Promise(() => undefined),
    progress: () => ({ holding: true, steps: 9, statistics: { 'replay/size': 9 } }),
    onProgress: () => () => undefined,
    saveState(options: object, hurry: AbortSignal) {
      seen.push({ ...options, hurried: hurry.aborted })
      return copied.promise
    },
  }
  const run = { id: 'a'.repeat(64), learner }
  const ports = { clock, storage: new MemoryStorage() }
  const keeper = new Keeper({ run, ports, settings: { checkpointReplay: true }, emit() {} } as never)
  const ends = { stop: (reason: string) => seen.push(reason) }
  watchUntil({ kind: 'steps', steps: 9 }, clock, { run, ledger: IDLE_LEDGER, stats: { endTraining() {} } } as never, keeper, ends as never)
  await new Promise(setImmediate)
  assert.deepEqual(seen.splice(0), [{ replay: true, hurried: false }])
  copied.reject(new Error('gone'))
  await new Promise(setImmediate)
  assert.deepEqual(seen, ['reached 9 steps'])
})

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

test('in a game a later checkpoint is the best unless it is clearly below the highest return so far', async () => {
  /** The checkpoint that is the best after each of them, which lose so many of 100 episodes. */
  const bestAfter = async (environment: object, losses: readonly number[]) => {
    const storage = new MemoryStorage()
    let at = 0
    const saveState = async () => ({
      counters: Float64Array.of(at, 0, 0, 0, 0),
      'episodes/counters': Float64Array.of(at, 100, 100),
      'episodes/returns': Float64Array.from({ length: 100 }, (_, i) => (i < losses[at]! ? -1 : 1)),
    })
    const run = { id: 'a'.repeat(64), manifest: { environment: { options: {}, ...environment } }, manifestBytes: new Uint8Array(0) }
    const keeper = new Keeper({
      run: { ...run, learner: { saveState, progress: () => ({ statistics: {} }), failed: new Promise(() => undefined) } },
      ports: { clock: new VirtualClock(), storage, network: {}, workers: { compute: { sealTensors: async () => Uint8Array.of(at) } } },
      ...{ settings: {}, pathOf: String, emit: () => undefined },
    } as unknown as KeeperOptions)
    const best = []
    for (; at < losses.length; at++) {
      await keeper.checkpoint()
      best.push((await storage.read(bestName('a'.repeat(16))))?.[0])
    }
    return best
  }
  // 3 losses are 0.06 below none, with a standard error of 0.034; 5 are 0.1 below, with one of 0.044.
  assert.deepEqual(await bestAfter({ players: 2 }, [0, 3, 5, 1]), [0, 1, 1, 3])
  assert.deepEqual(await bestAfter({}, [0, 3, 5, 1]), [0, 0, 0, 0])
})
