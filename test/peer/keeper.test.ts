import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { Keeper, type KeeperOptions } from '../../src/peer/keeper.ts'
import { LAST_SAVE_MS } from '../../src/peer/limits.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { bestName, listCheckpoints } from '../../src/store/checkpoints.ts'
import { IDLE_LEDGER } from '../support/ledgers.ts'

/** Of a learner that answers when `saved` settles, and is lost when `failed` rejects. */
function keeperOf(saved: Promise<never>, failed = new Promise<never>(() => undefined)) {
  const events: PeerEvent[] = []
  const clock = new VirtualClock()
  const options = {
    run: { id: 'a'.repeat(64), learner: { saveState: () => saved, failed, progress: () => ({ steps: 9, updates: 1, statistics: {} }) } },
    ports: { clock, storage: new MemoryStorage() },
    settings: { checkpointMs: 60_000, checkpointReplay: false },
    addresses: () => [],
    emit: (event: PeerEvent) => events.push(event),
  } as unknown as KeeperOptions
  const warnings = () => events.filter((event) => event.event === 'warning')
  return {
    keeper: new Keeper(options),
    clock,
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

test('a last checkpoint for which the learner gives no state is late', async () => {
  const { keeper, clock } = keeperOf(new Promise(() => undefined))
  keeper.start()
  const last = keeper.saveLast()
  await clock.run(LAST_SAVE_MS.state)
  assert.deepEqual(await last, { reason: 'The learner did not answer in time.', isLate: true, savedSteps: -1 })
})

test('a checkpoint that fails while the peer leaves is its outcome, and is not followed by "training continues"', async () => {
  const { promise, reject } = Promise.withResolvers<never>()
  const { keeper, sentences } = keeperOf(promise)
  keeper.start()
  const last = keeper.saveLast()
  reject(new Error('The disk is full.'))
  assert.deepEqual([await last, sentences()], [{ reason: 'The disk is full.', isLate: false, savedSteps: -1 }, []])
})

test('a stop saves the replay buffer, and the policy without it where the buffer has no room', async () => {
  const savedAtStop = async (hasRoom: boolean) => {
    const [storage, codes] = [new MemoryStorage(), [] as unknown[]]
    let steps = 0
    const saveState = async ({ replay }: { replay: boolean }) => ({
      'episodes/counters': Float64Array.of(steps, 0),
      ...(replay && { 'algorithm/replay/counters': Float64Array.of(steps) }),
    })
    const learner = { saveState, progress: () => ({ steps, statistics: { 'replay/size': steps } }), describe: () => ({}) }
    const sealTensors = async ({ tensors }: { tensors: object }) => {
      const hasReplay = 'algorithm/replay/counters' in tensors
      if (hasReplay && !hasRoom) throw new Error('The disk is full.')
      return Uint8Array.of(steps, Number(hasReplay))
    }
    const keeper = new Keeper({
      run: {
        id: 'a'.repeat(64),
        manifest: {},
        manifestBytes: new Uint8Array(0),
        learner: { ...learner, failed: new Promise(() => undefined) },
      },
      ports: { clock: new VirtualClock(), storage, network: {}, workers: { compute: { sealTensors } } },
      settings: { checkpointMs: 60_000, checkpointReplay: null },
      ...{ addresses: () => [], pathOf: String, emit: (event: PeerEvent) => event.event === 'warning' && codes.push(event.code) },
    } as unknown as KeeperOptions)
    keeper.start()
    await new Promise(setImmediate)
    steps = 9
    assert.equal(await keeper.saveLast(), null)
    return [...(await storage.read((await listCheckpoints(storage))[0]!.name))!, ...codes]
  }
  assert.deepEqual(await savedAtStop(true), [9, 1])
  assert.deepEqual(await savedAtStop(false), [9, 0, 'replay_too_large'])
})

test('a verdict on sampling reaches the checkpoint of unchanged weights, and outlasts a resume until the next verdict', async () => {
  const written: unknown[] = []
  let verdict: boolean | undefined
  const sealTensors = async ({ metadata }: { metadata: { header: string } }) =>
    Uint8Array.of(written.push(JSON.parse(metadata.header).needsSampling))
  const saveState = async () => ({ 'episodes/counters': Float64Array.of(9, 0) })
  const learner = { saveState, progress: () => ({ statistics: {} }), failed: new Promise(() => undefined) }
  const keeper = new Keeper({
    run: { id: 'a'.repeat(64), manifest: {}, manifestBytes: new Uint8Array(0), learner, needsSampling: true },
    ports: { clock: new VirtualClock(), storage: new MemoryStorage(), network: {}, workers: { compute: { sealTensors } } },
    ...{ settings: {}, pathOf: String, emit: () => undefined, needsSampling: () => verdict },
  } as unknown as KeeperOptions)
  for (verdict of [undefined, true, false, false, true]) await keeper.checkpoint()
  assert.deepEqual(written, [true, undefined, true])
})

test('a learner that is lost takes its checkpoint with it, without a word of the next one', async () => {
  const lost = Promise.withResolvers<never>()
  const { keeper, sentences } = keeperOf(lost.promise, lost.promise)
  keeper.start()
  lost.reject(new Error('The environment is given up.'))
  await keeper.checkpoint()
  assert.deepEqual(sentences(), [])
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
