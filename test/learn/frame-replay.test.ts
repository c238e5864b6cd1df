/** Replay buffers, their messages, demonstrations and checkpoints keep each frame once, and runs are planned by that size. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { spacesOf, withReplayed } from '../../src/daemon/demonstrations.ts'
import { ValueBytesWatch } from '../../src/envs/contents/value-bytes.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { footprint } from '../../src/learn/footprint.ts'
import { FrameStore } from '../../src/learn/frames/store.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { PrioritisedReplay, replayBatch } from '../../src/learn/replay/replay.ts'
import { TransitionCopier } from '../../src/learn/sharing/transitions.ts'
import { restoreFields, type StateFields, saveFields } from '../../src/learn/state.ts'
import type { Task } from '../../src/learn/task.ts'
import { planTask } from '../../src/learn/task-plan.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { LearnerState } from '../../src/ports/replica.ts'
import { underOurNames } from '../../src/settings/hyperparameters.ts'
import { isLeftToPlan } from '../../src/settings/sb3/entry.ts'
import { openSealed, sealPieces, vectors } from '../../src/store/formats/sealed-tensors.ts'
import { upgradeState } from '../../src/store/upgrade-checkpoint.ts'
import { joined } from '../../src/util/bytes.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeExperienceResponse, encodeExperienceResponse, mostTransitions } from '../../src/wire/experience.ts'
import { upgradeManifest } from '../../src/wire/upgrade-manifest.ts'
import { recorded } from '../support/demonstrations.ts'
import { presetSettings } from '../support/preset-settings.ts'
import { planOverPreset } from '../support/task-plan.ts'

const ID = 'Toy/Noise'
const [SIDE, FRAME] = [12, 144]

/** Every frame differs from all others. Episodes are truncated after ten steps. */
registerEnv(ID, ({ side = SIDE, channels = 1, high = 255 }) => {
  const shape = [Number(side), Number(side), Number(channels)]
  let [random, steps] = [seededRandom(0), 0]
  const look = () => Uint8Array.from({ length: shape[0]! * shape[1]! * shape[2]! }, () => random.below(256))
  return {
    observationSpace: { kind: 'box', shape, low: 0, high: Number(high), dtype: 'uint8' },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed }: { seed?: number | null } = {}) {
      if (typeof seed === 'number') random = seededRandom(seed)
      steps = 0
      return { observation: look() }
    },
    step: () => ({ observation: look(), reward: 1, terminated: false, truncated: ++steps === 10 }),
  }
})

const STACKED = [
  { id: 'scalePictures', options: {} },
  { id: 'frameStack', options: { frames: 4 } },
]

function taskOf(environmentOptions: Task['environmentOptions'], hyperparameters = {}, more: Partial<Task> = {}): Task {
  return { algorithm: 'apex', environment: ID, environmentOptions, hyperparameters, wrappers: STACKED, ...more }
}

function replayMegabytes({ hyperparameters, network, observationBytes }: ReturnType<typeof planTask>): number {
  const algorithm = { id: 'apex', hyperparameters, ...(observationBytes && { observationBytes }) }
  const holder = { engine: 'wasm', actors: 0, memoryLimitBytes: null, until: { kind: 'never' } } as const
  return Math.round(footprint({ algorithm, network }, holder).beside.at(-1)!.bytes / 1e6)
}

test('the default buffer follows from the size of one frame, and one that does not fit is refused with its true size', () => {
  const atari = planOverPreset(taskOf({ side: 84 }))
  assert.deepEqual([atari.hyperparameters.replayCapacity, replayMegabytes(atari)], [100_000, 711])
  assert.equal(planOverPreset(taskOf({ side: 84, channels: 3 })).hyperparameters.replayCapacity, 50_581)
  const floats = { survey: { valueBytes: [4] } } as unknown as Partial<Task>
  assert.equal(planOverPreset(taskOf({ side: 84 }, {}, floats)).hyperparameters.replayCapacity, 38_016)
  const selfStacked = { wrappers: STACKED.slice(0, 1), survey: { contents: [{ pixels: { frames: 4 } }] } } as unknown as Partial<Task>
  assert.equal(replayMegabytes(planOverPreset(taskOf({ side: 84, channels: 4 }, { replayCapacity: 100_000 }, selfStacked))), 711)
  const large = planOverPreset(taskOf({ side: 84 }, { replayCapacity: 1e6 }))
  assert.throws(() => replayMegabytes(large), { code: 'replay_memory', message: /takes 6780 MiB.*buffer_size\) to 301443 or less/ })
  assert.equal(replayMegabytes(planOverPreset(taskOf({ side: 84 }, { replayCapacity: 301_443 }))), 2_146)
})

test('without a rehearsal, an image counts as bytes only if its bounds say so', () => {
  const wrappers = [{ id: 'image', options: { height: 84, width: 84 } }, STACKED[1]!]
  const capacity = (high: number) =>
    planOverPreset(taskOf({ side: 84, high }, {}, { wrappers, survey: null })).hyperparameters.replayCapacity
  assert.deepEqual([capacity(255), capacity(10_000)], [100_000, 38_016])
})

test("an entry without buffer_size gets 100,000 images, and keeps Stable-Baselines3's million where that fits", () => {
  const { hyperparameters } = planOverPreset(taskOf({}, { replayCapacity: 1e6 }))
  const capacity = (side: number, given: string[]) =>
    planTask(taskOf({ side }, hyperparameters, { isEntry: true, given })).hyperparameters.replayCapacity
  assert.deepEqual([capacity(84, []), capacity(84, ['replayCapacity']), capacity(SIDE, [])], [100_000, 1e6, 1e6])
  assert.ok(isLeftToPlan('replayCapacity', [{ policy: 'CnnPolicy' }]))
  assert.ok(!isLeftToPlan('replayCapacity', [{ policy: 'CnnPolicy' }, { buffer_size: 1e6 }]))
})

test('the rehearsal finds the bytes of a value, and trusts neither a blank image nor counts without bounds', () => {
  const bytesOf = (shape: number[], high: number, value: (i: number) => number) => {
    const watch = new ValueBytesWatch(boxSpace(shape, -1, high))
    watch.hear(Float32Array.from({ length: 100 }, (_, i) => value(i)))
    return watch.valueBytes[0]
  }
  const values = [(i: number) => i, (i: number) => (i % 3) - 1, (i: number) => i / 255, (i: number) => 99 * i, Math.sqrt, () => 0]
  assert.deepEqual(
    values.map((value) => bytesOf([10, 10], Infinity, value)),
    [1, 1, 1, 2, 4, 4],
  )
  assert.deepEqual([bytesOf([100], 255, values[0]!), bytesOf([100], Infinity, values[0]!), bytesOf([10, 10], 255, () => 0)], [1, 4, 1])
})

test('byteObservations is accepted without effect, and a stored run keeps the size that it promised', () => {
  assert.deepEqual(underOurNames('apex', [{ byteObservations: true, gamma: 0.5 }, { byte_observations: false }]), { gamma: 0.5 })
  const stored = (byteObservations: boolean) => ({
    protocol: [2, 0],
    algorithm: { hyperparameters: { gamma: 0.5, byteObservations } },
    network: { input: [10, 10, 4] },
  })
  const hyperparameters = { gamma: 0.5 }
  assert.deepEqual(upgradeManifest(stored(true)), { ...stored(true), algorithm: { hyperparameters, observationBytes: 400 } })
  assert.deepEqual(upgradeManifest(stored(false)), { ...stored(false), algorithm: { hyperparameters } })
})

function learnerSettings(): LearnerSettings {
  const sizes = { environments: 2, rolloutLength: 1, learningStarts: 1_000, batchSize: 4, replayCapacity: 110 }
  const { hyperparameters, wrappers, network } = planOverPreset(taskOf({}, sizes))
  const algorithm = { id: 'apex', hyperparameters, horizonSteps: 1_000 }
  return presetSettings('apex', 'CartPole-v1', { environment: { id: ID, options: {} }, wrappers, network, algorithm })
}

test("a learner's checkpoint holds one frame of bytes for each observation, also once the buffer is overwritten", async () => {
  const learner = await createLearner(learnerSettings())
  const framesAt = (steps: number) => {
    while (learner.steps < steps) learner.update()
    return learner.saveState({ replay: true })['algorithm/replay/frames/0/uint8']!.length / FRAME
  }
  // Each truncated episode adds its final observation.
  assert.equal(framesAt(60), 66)
  const later = framesAt(400)
  assert.ok(later >= 110 && later <= 110 + 2 * 4, `${later} frames`)
  learner.dispose()
})

test('demonstrations reach the learner with each frame once', () => {
  const settings = learnerSettings()
  const episodes = recorded(makeEnv(ID), () => 0, 3, 1)
  const { space, observations } = withReplayed(settings, episodes, spacesOf(settings)).demonstrations!
  assert.deepEqual(
    observations.parts[0]!.pools.map(({ length }) => length / FRAME),
    [33, 0, 0, 0, 0],
  )
  const [store, row, raw] = [new FrameStore(space, 33), new Float32Array(4 * FRAME), new Float32Array(FRAME)]
  store.unpack(observations)
  store.read(11 + 5, row, 0)
  for (let frame = 0; frame < 4; frame++) {
    episodes[1]!.observe(2 + frame, raw, 0)
    assert.deepEqual(
      row.filter((_, i) => i % 4 === frame),
      raw.map((value) => value * (1 / 255)),
    )
  }
})

const scaling = { offsets: [0], factors: [1 / 255] }
const SPACE = {
  shape: [2 + 4 * FRAME],
  parts: [
    { kind: 'picture', shape: [SIDE, SIDE, 4], frames: 4, scaling },
    { kind: 'vector', shape: [2] },
  ],
} as const
const WIDTH = SPACE.shape[0]

/** The observations [count, WIDTH] of one episode. `added` is added to every scaled value. */
function episodeRows(count: number, added = 0): Float32Array {
  const random = seededRandom('rows')
  const frames = Array.from({ length: count + 3 }, () => Array.from({ length: FRAME }, () => random.below(256) * (1 / 255) + added))
  return Float32Array.from({ length: count * WIDTH }, (_, i) => {
    const [step, k] = [Math.floor(i / WIDTH), i % WIDTH]
    return k < 4 * FRAME ? frames[step + (k % 4)]![k >> 2]! : step + k / 7
  })
}

function bufferOf(rows: Float32Array, capacity = 64): PrioritisedReplay {
  const replay = new PrioritisedReplay({ capacity, space: SPACE, alpha: 0 })
  for (let slot = 0; slot < rows.length / WIDTH; slot++) {
    replay.push(rows, slot, null, slot - 1)
    if (slot > 0) replay.transition(slot - 1, 1, slot, 0.5, slot, 0)
  }
  return replay
}

function copied(replay: PrioritisedReplay, slots: readonly number[]) {
  const batch = { ...replayBatch(slots.length, WIDTH), slots: Int32Array.from(slots) }
  replay.copy(batch)
  return [batch.observations, batch.nextObservations, batch.rewards]
}

const stateOf = (replay: PrioritisedReplay) => (fields: StateFields) => replay.state(fields.under('algorithm/replay'))
const framesIn = (replay: PrioritisedReplay) => saveFields(stateOf(replay))['algorithm/replay/frames/0/uint8']!.length / FRAME

test('a message brings each frame once, and the receiver keeps it once over several messages', () => {
  const plain = { kind: 'transitions', observationSize: WIDTH, actions: 2 } as const
  const [sender, receiver] = [0, 1].map(() => new TransitionCopier(plain, { space: SPACE, observationBytes: FRAME + 28, nStep: 1 }))
  const [own, foreign, { format }] = [bufferOf(episodeRows(11)), bufferOf(new Float32Array(0), 4_096), sender!]
  for (const first of [0, 5]) {
    const slots = Int32Array.from({ length: 5 }, (_, i) => first + i)
    const experience = sender!.copiedFrom(own, slots, mostTransitions(format))!
    const header = { kind: 'experience', runPrefix: new Uint8Array(16), number: { incarnation: 1, sequence: 1 } } as const
    const bytes = encodeExperienceResponse({ ...header, experience }, format)
    assert.equal(bytes.length, 37 + 5 * (16 + 16) + 5 * 4 + 9 * FRAME + 10 * 4 * 4)
    const response = decodeExperienceResponse(bytes, format)
    assert.ok(response.kind === 'experience' && response.experience.kind === 'transitions')
    receiver!.storeIn(foreign, response.experience)
  }
  assert.deepEqual(copied(foreign, [0, 8, 10, 18]), copied(own, [0, 4, 5, 9]))
  assert.equal(framesIn(foreign), 14)
  // Frames that have turned into floats still fit, because the message brings fewer.
  const wide = sender!.copiedFrom(bufferOf(episodeRows(11, 0.001)), Int32Array.of(0, 1, 2, 3, 4, 5, 6, 7), 8)!
  assert.deepEqual([wide.rewards.length, wide.parts![0]!.pools.at(-1)!.length], [4, 8 * 4 * FRAME])
})

test('a stored buffer of whole rows opens with each frame once, be it of floats or bytes, partial or padded', () => {
  const rows = episodeRows(11)
  const before = bufferOf(rows)
  const rest = Object.entries(saveFields(stateOf(before))).filter(([name]) => !name.includes('/frames/'))
  const opened = (observations: LearnerState[string], format: number, replay = bufferOf(new Float32Array(0), 4_096)) => {
    restoreFields(upgradeState({ ...Object.fromEntries(rest), 'algorithm/replay/observations': observations }, format), stateOf(replay))
    return replay
  }
  const padded = new Float32Array(64 * WIDTH)
  padded.set(rows)
  for (const replay of [opened(rows, 2), opened(padded, 1)]) {
    assert.deepEqual(copied(replay, [0, 3, 9]), copied(before, [0, 3, 9]))
    assert.equal(framesIn(replay), 14)
  }
  const bytes = Uint8Array.from(rows, (_, i) => i % 251)
  const board = new PrioritisedReplay({ capacity: 64, space: { shape: [WIDTH] }, alpha: 0 })
  assert.deepEqual(copied(opened(bytes, 2, board), [9])[0], Float32Array.from(bytes.subarray(9 * WIDTH, 10 * WIDTH)))
  assert.throws(() => opened(rows.subarray(WIDTH), 2), { code: 'state' })
})

test('a goal is read from a short vector and from an image', () => {
  const [rows, store, into] = [episodeRows(2), new FrameStore(SPACE, 2), new Float32Array(5)]
  for (const slot of [0, 1]) store.write(slot, rows, slot, slot - 1)
  store.copy(1, WIDTH - 2, 2, into, 0)
  store.copy(1, 7, 3, into, 2)
  assert.deepEqual([...into], [...rows.subarray(-2), ...rows.subarray(WIDTH + 7, WIDTH + 10)])
})

test('a checkpoint is sealed without a copy of its arrays, unless another thread can change them', () => {
  const frames = Uint8Array.of(1, 2, 3)
  const shared = new Float32Array(new SharedArrayBuffer(4))
  const pieces = sealPieces({ tensors: vectors({ frames, shared }), metadata: {} })
  shared[0] = 1
  assert.equal(pieces.at(-1)!.buffer, frames.buffer)
  assert.deepEqual(openSealed(joined(pieces)).tensors.frames!.data, frames)
})
