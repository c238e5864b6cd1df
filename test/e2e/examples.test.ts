/** The examples do what they say, every one. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { said } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'
import { SOURCE_NODE } from '../support/source-node.ts'

const root = join(import.meta.dirname, '../..')
const folder = scratchFolder()

/** The network of one's own has a test of its own (test/e2e/cli/own-network.test.ts). */
const RUN_ELSEWHERE: readonly string[] = ['my-model.ts']

const ran = new Set<string>()
// A test that runs tests must not pass on that it is one.
const { NODE_TEST_CONTEXT: _, ...env } = process.env
const node = (...args: readonly string[]) =>
  execFileSync(process.execPath, [...SOURCE_NODE, ...args], { cwd: root, encoding: 'utf8', timeout: 120_000, env })

function example(name: string, ...args: readonly string[]): string {
  ran.add(name)
  return node(join(root, 'scripts/examples', name), ...args)
}

test('a peer in ten lines solves CartPole, and its policy, exported, plays it', async () => {
  const data = join(folder, 'peer')
  assert.match(example('peer.ts', data), /^solved after \d+ steps$/m)
  const policy = join(folder, 'policy.safetensors')
  assert.equal((await said(['export', data, '--of', 'self', '--out', policy])).code, 0)
  const [, played] = /^return (\d+)$/m.exec(example('load-policy.ts', policy)) ?? []
  assert.ok(Number(played) > 100, `return ${played}`)
})

test('three peers in one script average', () => {
  assert.match(example('three-peers.ts', join(folder, 'swarm')), /^both joiners have averaged; 2 peers/m)
})

test('an environment of one’s own keeps the contract wherever it lies', async () => {
  ran.add('my-env.ts')
  const copy = join(folder, 'my-env.ts')
  copyFileSync(join(root, 'scripts/examples/my-env.ts'), copy)
  assert.match((await said(['envs', '--check', copy])).out, /^Corridor-v0 keeps the contract/)
})

test('a game of one’s own keeps the contract wherever it lies', async () => {
  ran.add('nim.ts')
  const copy = join(folder, 'nim.ts')
  copyFileSync(join(root, 'scripts/examples/nim.ts'), copy)
  assert.match((await said(['envs', '--check', copy])).out, /keeps the contract.*random moves by two players/s)
})

test('a strategy of one’s own brings replicas together', () => {
  const [, first, last] = /: ([\d.]+) at first, ([\d.]+) after 60 rounds/.exec(example('own-strategy.ts')) ?? []
  assert.ok(Number(last) < Number(first) / 10, `${first} and ${last}`)
})

test('a simulation with faults is a test that passes', () => {
  ran.add('faults.test.ts')
  assert.match(node('--test', '--test-reporter=tap', join(root, 'scripts/examples/faults.test.ts')), /^# pass 1$/m)
})

test('a partition on a custom environment is a test that passes', () => {
  ran.add('partition.test.ts')
  assert.match(node('--test', '--test-reporter=tap', join(root, 'scripts/examples/partition.test.ts')), /^# pass 1$/m)
})

test('no example was left out', () => {
  const files = readdirSync(join(root, 'scripts/examples')).filter((name) => name.endsWith('.ts') && !RUN_ELSEWHERE.includes(name))
  assert.deepEqual(
    files.filter((name) => !ran.has(name)),
    [],
  )
})
