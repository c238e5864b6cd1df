/** A loop of the program's own that drives an agent, which learns meanwhile. Steps as fast as they come: nothing here depends on the clock. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { openInProcess } from '../../src/envs/host/life/threads.ts'
import { createPeer } from '../../src/index.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

/** What is seen is a sign; the action of that sign earns 1. */
const SPACES = { observationSpace: { kind: 'box', shape: [1], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 2 } } as const
const MOST_STEPS = 40_000
const DEADLINE_MS = 60_000
const EPISODE_STEPS = 10

test('an agent learns from a loop that runs by itself, whose policy can be had, and stops with its peer', async (context) => {
  const dataDir = scratchFolder()
  const peer = createPeer({ dataDir, seed: 1, http: '127.0.0.1:0', set: { rolloutLength: 256 } })
  const listening = peer.once('listening')
  context.after(() => peer.stop())
  const agent = peer.agent(SPACES)
  await peer.start()
  assert.equal(peer.status().environment, 'program:agent-v0')
  // The page cannot play in an environment that the program steps.
  const page = await fetch(new URL('api/invitation', (await listening).http!))
  assert.equal(((await page.json()) as { plays: boolean }).plays, false)
  let mean = 0
  for (let step = 1; step <= MOST_STEPS && mean < 0.95; step++) {
    const sign = step % 3 === 0 ? 1 : -1
    const action: number = agent.act([sign])
    const earned = action === (sign > 0 ? 1 : 0) ? 1 : 0
    agent.reward(earned)
    mean += (earned - mean) / 300
    if (step % EPISODE_STEPS !== 0) continue
    agent.end({ truncated: step % (2 * EPISODE_STEPS) === 0 })
    // A program has more to do than this loop.
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.ok(mean >= 0.95, `${mean} a step`)
  const policy = await peer.policy({ of: 'self' })
  assert.deepEqual(
    [-1, 1].map((sign) => policy.act([sign], { deterministic: true })),
    [0, 1],
  )
  await peer.pause()
  for (let step = 0; step < 3; step++) assert.ok([0, 1].includes(agent.act([1])))
  await peer.resume()
  await assert.rejects(peer.evaluate(), {
    code: 'driven',
    message: /This environment is stepped by the program itself, so no episodes can be played in it here\./,
  })
  await peer.stop()
})

test('a learner that waits for the steps of its program ends with its peer', async (context) => {
  const peer = createPeer({ dataDir: scratchFolder() })
  context.after(() => peer.stop())
  const agent = peer.agent(SPACES)
  await peer.start()
  agent.act([1])
  agent.reward(1)
  agent.end()
  await peer.stop()
  // A thread that does not exit by itself is terminated only after 14 s.
  for (let waitedMs = 0; openInProcess() > 0 && waitedMs < 5_000; waitedMs += 100) await sleep(100)
  assert.equal(openInProcess(), 0)
})

test('an agent says what is wrong: what it sees, what it earns, and when it is made', () => {
  const peer = createPeer()
  const agent = peer.agent(SPACES)
  assert.throws(() => agent.act([1, 2]), { name: 'GrapevineError', code: 'observation' })
  assert.throws(() => agent.reward(Number.NaN), { code: 'reward', message: 'A reward is a finite number, not NaN.' })
  assert.ok([0, 1].includes(peer.agent(SPACES).act([1])))
  assert.throws(() => peer.agent({ ...SPACES, masked: true }), { code: 'usage', message: /^All agents of a peer see and do the same;/ })
  assert.throws(() => createPeer({ env: 'CartPole-v1' }).agent(SPACES), { code: 'usage', message: /^env makes no sense with agent\(\)/ })
  assert.throws(() => createPeer().agent({ ...SPACES, actionSpace: { kind: 'text' } as never }), { code: 'space' })
})

const documentation = readFileSync(join(import.meta.dirname, '../../docs/library.md'), 'utf8')
const python = spawnSync('python3', ['--version']).status === 0

test('a program in Python drives an agent of a daemon as the documentation says', {
  skip: !python && process.env.CI !== 'true' && 'there is no python3',
}, async (context) => {
  const folder = scratchFolder()
  const [, spaces = ''] = /```json\n(.*?)```/s.exec(documentation)!
  const [, program = ''] = /```python\n(.*?)```/s.exec(documentation)!
  writeFileSync(join(folder, 'agent.json'), spaces)
  writeFileSync(join(folder, 'agent.py'), program)
  const args = ['start', '--env', join(folder, 'agent.json'), '--set', 'rolloutLength=32']
  const daemon = TestDaemon.spawn(context, args, { dataDir: join(folder, 'agent') })
  // Steps before the learner's first policy are not recorded, and the program makes only 60.
  await daemon.event('stats', DEADLINE_MS)
  await promisify(execFile)('python3', ['agent.py'], { cwd: folder })
  // The first rollout is learned from.
  await daemon.status(DEADLINE_MS, ({ steps, updates }) => steps >= 32 && updates > 0)
})

/** What a program that writes lines to the socket reads. */
async function say(dataDir: string, ...lines: readonly string[]): Promise<readonly unknown[]> {
  const socket = createConnection(join(dataDir, 'control.sock'))
  socket.end(lines.map((line) => `${line}\n`).join(''))
  const answers = await text(socket)
  return answers
    .trim()
    .split('\n')
    .map((answer) => JSON.parse(answer))
}

test('agents of other programs act in the run of a peer, and nonsense costs one sentence', async (context) => {
  const dataDir = scratchFolder()
  const peer = createPeer({ dataDir })
  context.after(() => peer.stop())
  peer.agent({ ...SPACES, masked: true })
  await peer.start()
  const act = (more: object) => JSON.stringify({ command: 'act', observation: [1], ...more })
  const fault = (code: string, message: string) => ({ ok: false, error: { code, message } })
  assert.deepEqual(
    await say(
      dataDir,
      act({ mask: [0, 1] }),
      act({ mask: [1, 0], reward: 1 }),
      '{"command":"end","truncated":true}',
      act({ mask: [0, 0] }),
    ),
    [
      { ok: true, result: 1 },
      { ok: true, result: 0 },
      { ok: true, result: null },
      fault('action_mask', 'The action mask allows none of the 2 actions; it needs one flag for each, true where it is allowed.'),
    ],
  )
  assert.deepEqual(await say(dataDir, act({ reward: 'much' }), '{"command":"end","truncated":"yes"}'), [
    fault('reward', 'A reward is a finite number, not much.'),
    fault('usage', '"truncated" is true or false.'),
  ])
  const other = createPeer({ dataDir: scratchFolder(), env: 'CartPole-v1', set: { maxStepsPerSecond: 1_000 } })
  context.after(() => other.stop())
  await other.start()
  assert.deepEqual(await say(other.dataDir!, act({})), [
    fault(
      'usage',
      'Agents need a run of their own environment: start it with --env ./agent.json, a file that declares their observation and action spaces.',
    ),
  ])
})

test('what suits no environment of its own may suit an agent', async () => {
  const choices = { algo: 'sac', set: { layers: '8' } } as const
  createPeer(choices).agent({ ...SPACES, actionSpace: { kind: 'box', shape: [1], low: 0, high: 1 } })
  assert.throws(() => createPeer(choices).agent(SPACES), { code: 'action_space' })
  const peer = createPeer(choices)
  await assert.rejects(peer.start(), { code: 'action_space' })
  await assert.rejects(peer.finished, { code: 'action_space' })
  assert.throws(() => createPeer({ ...choices, env: 'CartPole-v1' }), { code: 'action_space' })
  await peer.stop()
})

test('a peer that has begun with an environment takes no agent', async () => {
  const peer = createPeer({ env: 'CartPole-v1' })
  const giveUp = new AbortController()
  const started = peer.start(giveUp.signal)
  giveUp.abort(new Error('enough'))
  await assert.rejects(started, { message: 'enough' })
  assert.throws(() => peer.agent(SPACES), {
    code: 'usage',
    message: /^This peer has begun with an environment; call agent\(\) before start\(\)\./,
  })
  await peer.stop()
})

test('a peer that never started has nothing to show', async () => {
  await assert.rejects(createPeer().policy(), { code: 'not_running', message: 'This peer has learned nothing yet: await start() first.' })
})
