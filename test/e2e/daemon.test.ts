/** The daemon as a library: in one process, started and stopped again and again, at any moment, it leaves nothing behind. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PeerDaemon } from '../../src/daemon/contract.ts'
import { createPeer } from '../../src/daemon/daemon.ts'
import { loadOwnModule } from '../../src/envs/loading/own-module.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import type { OwnModule } from '../../src/ports/learner-settings.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { loadCheckpoint } from '../../src/store/checkpoints.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { scratchFolder } from '../support/scratch.ts'

const quiet = { debug() {}, info() {}, warn() {}, error() {} }

interface Subject {
  readonly daemon: PeerDaemon
  readonly events: PeerEvent[]
  readonly dataDir: string
}

function subject(
  flags: Readonly<Record<string, unknown>> = {},
  addresses: readonly string[] = [],
  modules: readonly OwnModule[] = [],
  more: { readonly endsAtOutage?: true } = {},
): Subject {
  const dataDir = scratchFolder()
  const command = addresses.length === 0 ? 'start' : 'join'
  const settings = resolveSettings({ command, addresses, flags: { 'data-dir': dataDir, ...flags }, file: null, modules, randomSeed: 1 })
  const daemon = createPeer({ ...settings, ...more }, { log: quiet })
  const events: PeerEvent[] = []
  daemon.on((event) => events.push(event))
  return { daemon, events, dataDir }
}

/** Kinds of what keeps the process alive; what reads or writes a file right now ends by itself. */
function handles(): readonly string[] {
  return process.getActiveResourcesInfo().filter((kind) => kind !== 'FSReqCallback')
}

/** Handles are closed a turn or two of the event loop after they were told to. */
async function untilClosed(before: readonly string[]): Promise<void> {
  for (let turn = 0; turn < 1_000 && handles().length > before.length; turn++) await sleep(5)
}

// The last timers of one test's daemon must not count among the handles that the next test finds at its beginning.
let handlesBeforeTest: readonly string[] = []
beforeEach(() => {
  handlesBeforeTest = handles()
})
afterEach(() => untilClosed(handlesBeforeTest))

async function assertNothingLeft(before: readonly string[], { dataDir }: Subject): Promise<void> {
  await untilClosed(before)
  assert.deepEqual([...handles()].sort(), [...before].sort())
  assert.deepEqual(
    readdirSync(dataDir).filter((name) => ['lock', 'control', 'control.sock'].includes(name)),
    [],
  )
}

test('making a daemon does nothing', () => {
  const before = handles()
  const { daemon, dataDir } = subject()
  assert.deepEqual(handles(), before)
  assert.deepEqual(readdirSync(dataDir), [])
  assert.equal(daemon.dataDir, null)
  assert.throws(() => daemon.status(), { code: 'not_running' })
})

test('three lives in one process leave no handle', async () => {
  const before = handles()
  for (let life = 0; life < 3; life++) {
    const each = subject({ until: 'steps=2000' })
    await each.daemon.start()
    assert.deepEqual(await each.daemon.finished, { reason: 'reached 2000 steps' })
    await each.daemon.stop()
    // A checkpoint at the start and one at the end. Evaluations add more, and may last until the next report.
    const names = each.events.map(({ event }) => event).filter((name) => name !== 'solved' && name !== 'evaluation')
    assert.match(names.join(' '), /^listening checkpoint (checkpoint |stats )*checkpoint (stats )+summary (stats )*stopped$/)
    await assertNothingLeft(before, each)
  }
})

test('as soon as others can join a new run, its founder could bring it back after a power cut', async () => {
  const { daemon, dataDir } = subject()
  await daemon.start()
  // Read at once: nothing is written in between.
  const checkpoints = join(dataDir, 'checkpoints')
  const names = existsSync(checkpoints) ? readdirSync(checkpoints) : []
  await daemon.stop()
  assert.match(names.join(' '), /^\d{8}-[0-9a-f]{16}\.safetensors$/)
})

test('a task that is not solved ends at the limit beside it', async () => {
  const { daemon } = subject({ until: 'solved,steps=2000' })
  await daemon.start()
  assert.deepEqual(await daemon.finished, { reason: 'reached 2000 steps' })
})

test('a start that fails settles `finished` as well, and says the same', async () => {
  const file = join(scratchFolder(), 'no-folder')
  writeFileSync(file, '')
  const { daemon } = subject({ 'data-dir': file })
  const failure = await daemon.start().then(
    () => assert.fail('it started in a file'),
    (error: unknown) => error,
  )
  await assert.rejects(daemon.finished, (error) => error === failure)
  await daemon.stop()
})

test('a peer that was stopped does not start again, and says so', async () => {
  const again = { code: 'stopped', message: 'This peer was stopped, and a peer starts only once: make another one with createPeer.' }
  const { daemon } = subject({ 'wait-for-peers': 1 })
  await daemon.start()
  await daemon.stop('enough')
  await assert.rejects(daemon.start(), again)
  assert.deepEqual(await daemon.finished, { reason: 'enough' })
  const never = subject()
  await never.daemon.stop('enough')
  await assert.rejects(never.daemon.start(), again)
  assert.deepEqual(await never.daemon.finished, { reason: 'enough' })
})

test('events can also be read one after the other, until the last', async () => {
  const before = handles()
  const each = subject({ until: 'steps=2000' })
  const all: PeerEvent[] = []
  const reading = (async () => {
    for await (const event of each.daemon.events) all.push(event)
  })()
  const started = each.daemon.start()
  for await (const { event } of each.daemon.events) {
    assert.equal(event, 'listening')
    break
  }
  await started
  await reading
  assert.deepEqual(all, each.events)
  assert.equal(all.at(-1)!.event, 'stopped')
  await each.daemon.finished
  for await (const event of each.daemon.events) assert.fail(`${event.event} after the last event`)
  await assertNothingLeft(before, each)
})

test('a joiner and its founder leave no handle either', async () => {
  const before = handles()
  const founder = subject({ 'wait-for-peers': 1 })
  await founder.daemon.start()
  const joiner = subject({}, founder.daemon.status().addresses)
  await joiner.daemon.start()
  assert.equal(joiner.events.filter(({ event }) => event === 'joined').length, 1)
  await Promise.all([joiner.daemon.stop(), founder.daemon.stop()])
  await assertNothingLeft(before, joiner)
  await assertNothingLeft(before, founder)
})

test('stopped at any moment of its start, it ends cleanly', async () => {
  const before = handles()
  for (const delayMs of [0, 1, 3, 6, 10, 20, 40, 80, 160, 320]) {
    const each = subject({ 'wait-for-peers': 1 })
    const starting = each.daemon.start().then(
      () => null,
      (error: unknown) => error,
    )
    await sleep(delayMs)
    await each.daemon.stop('enough')
    const failure = await starting
    assert.ok(failure === null || (failure instanceof GrapevineError && failure.code === 'stopped'), String(failure))
    assert.deepEqual(each.events.at(-1), { event: 'stopped', reason: 'enough', steps: 0 })
    assert.deepEqual(await each.daemon.finished, { reason: 'enough' })
    await assertNothingLeft(before, each)
  }
})

test('a start that is aborted rejects with that reason and leaves nothing', async () => {
  const before = handles()
  for (const delayMs of [0, 5, 50, 200]) {
    const each = subject({ 'wait-for-peers': 1 })
    const controller = new AbortController()
    const reason = new Error('changed my mind')
    const starting = each.daemon.start(controller.signal)
    starting.catch(() => undefined)
    await sleep(delayMs)
    controller.abort(reason)
    await starting.then(
      () => each.daemon.stop(),
      (error: unknown) => assert.equal(error, reason),
    )
    await assertNothingLeft(before, each)
  }
})

const STUCK = `
export const id = 'Test/Stuck-v0'
const box = { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) }
// In the whole process: what is made anew is stuck as well.
let step = 0
export function make() {
  const observation = Float32Array.of(0)
  return {
    observationSpace: box,
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation, info: {} }),
    step() {
      if (++step >= 500) throw new Error('the door is stuck')
      return { observation, reward: 1, terminated: step % 10 === 0, truncated: false, info: {} }
    },
    close() {},
  }
}
`

test('a learner that fails for good is told of once, and everything is undone before `finished` rejects', async () => {
  const before = handles()
  const folder = scratchFolder()
  const file = join(folder, 'stuck.mjs')
  writeFileSync(file, STUCK)
  const { id, module } = await loadOwnModule(file)
  const each = subject({ env: id }, [], [module], { endsAtOutage: true })
  await each.daemon.start()
  await assert.rejects(each.daemon.finished, /the door is stuck/)
  const names = each.events.map(({ event }) => event)
  assert.deepEqual([names.filter((name) => name === 'error').length, names.at(-1)], [1, 'stopped'])
  await assertNothingLeft(before, each)
})

/**
 * Its steps take 10 ms for longer than a start tries them, and 15 s later on, half of what a step may take: the third rollout of 30 steps takes minutes.
 */
const SLOWING = `
const word = new Int32Array(new SharedArrayBuffer(4))
export const id = 'Slowing-v0'
export function make() {
  let steps = 0
  const look = () => ({ observation: Float32Array.of(0), info: {} })
  return {
    observationSpace: { kind: 'box', shape: [1], low: Float32Array.of(0), high: Float32Array.of(1) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: look,
    step() {
      Atomics.wait(word, 0, 0, ++steps > 62 ? 15_000 : 10)
      return { ...look(), reward: 1, terminated: steps % 5 === 0, truncated: false }
    },
    close() {},
  }
}`

test('in the middle of a rollout that takes minutes a peer lets others join, and leaves with a checkpoint of its last update', async (context) => {
  const folder = scratchFolder()
  const file = join(folder, 'slowing.mjs')
  writeFileSync(file, SLOWING)
  const { id, module } = await loadOwnModule(file)
  // A peer that enters a group cuts its rollout short, at a step that depends on timing.
  const flags = { env: id, algo: 'a2c', cooperation: 'gossip', set: ['environments=4', 'rolloutLength=30'] }
  const founder = subject(flags, [], [module])
  context.after(() => founder.daemon.stop())
  await founder.daemon.start()
  while (founder.daemon.status().updates < 2) await sleep(5)
  const joiner = subject({}, founder.daemon.status().addresses, [module])
  context.after(() => joiner.daemon.stop())
  await joiner.daemon.start()
  assert.deepEqual(
    joiner.events.flatMap((event) => (event.event === 'joined' ? event.version : [])),
    [2],
  )
  while (joiner.daemon.status().updates < 2) await sleep(5)
  await Promise.all([founder.daemon.stop(), joiner.daemon.stop()])
  for (const { dataDir } of [founder, joiner]) {
    const { facts } = await loadCheckpoint(folderStorage(dataDir), dataDir)
    assert.deepEqual([facts.steps, facts.updates], [240, 2])
  }
})

test('stopped before it was started, it does not start', async () => {
  const each = subject()
  await each.daemon.stop()
  await assert.rejects(each.daemon.start(), { code: 'stopped' })
  assert.deepEqual(readdirSync(each.dataDir), [])
})

test('a listener that throws disturbs nobody', async () => {
  const each = subject({ until: 'steps=500' })
  each.daemon.on(() => {
    throw new Error('mine')
  })
  const after: string[] = []
  each.daemon.on(({ event }) => after.push(event))
  await each.daemon.start()
  await each.daemon.finished
  assert.deepEqual([after[0], after.at(-1)], ['listening', 'stopped'])
})

test('where the control socket cannot be, that is said', async () => {
  const { daemon, dataDir } = subject({ 'wait-for-peers': 1 })
  const path = join(dataDir, 'control.sock')
  mkdirSync(path)
  await assert.rejects(daemon.start(), (error: unknown) => {
    assert.ok(error instanceof GrapevineError)
    assert.equal(error.code, 'data_dir')
    assert.match(error.message, /^Cannot open the control socket in \S+: .*directory.*; choose another folder with --data-dir\.$/)
    return true
  })
  await daemon.stop()
})
