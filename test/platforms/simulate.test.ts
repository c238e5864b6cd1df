/** The built package computes the same bits on every platform, and writes nothing to standard error. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { ARM, otherNodes, without } from '../support/platforms.ts'
import { LAUNCHER, onWindows } from './wine.ts'

/** Discrete and continuous actions, three algorithms' losses, a codec, and messages that are late. */
const SIMULATIONS = [
  '--nodes 3 --rounds 5 --latency 10ms-50ms --codec int8',
  '--nodes 2 --rounds 2 --env Pendulum-v1 --algo ppo --period 1 --set rolloutLength=64',
  '--nodes 2 --rounds 2 --env Pendulum-v1 --algo sac --period 4 --set learningStarts=16 --set batchSize=16',
]

async function digests([program = '', ...words]: readonly string[], { cwd = process.cwd(), env = {} } = {}): Promise<string[]> {
  const found = []
  for (const flags of SIMULATIONS) {
    const args = [...words, 'simulate', ...flags.split(' '), '--json']
    const { stdout, stderr } = await promisify(execFile)(program, args, { cwd, env: { ...process.env, ...env } })
    assert.equal(stderr, '')
    found.push(JSON.parse(stdout.trim().split('\n').at(-1)!).digest)
  }
  return found
}

const expected = await digests([process.execPath, LAUNCHER])

test('each simulation has a digest of its own', () => {
  for (const digest of expected) assert.match(digest, /^[0-9a-f]{64}$/)
  assert.equal(new Set(expected).size, SIMULATIONS.length)
})

test('other Nodes give the same digests', { skip: without('nodes') }, async () => {
  for (const node of otherNodes()) assert.deepEqual(await digests([node, LAUNCHER]), expected, node)
})

test('Windows gives the same digests', { skip: without('wine') }, async () => {
  const windows = onWindows()
  assert.deepEqual(await digests([windows.node, windows.launcher], windows), expected)
})

test('Arm gives the same digests', { skip: without('arm') }, async () => {
  assert.deepEqual(await digests([...ARM.before, ARM.node, LAUNCHER]), expected)
})
