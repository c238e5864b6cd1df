/** What people stored with a release opens and resumes, and the programs that they wrote against it run. The figures are the releases' own. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { promisify } from 'node:util'
import { said } from '../cli/fake.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { withBuiltDaemon, withoutNumpy } from '../python/support.ts'
import { BUILT_LAUNCHER } from '../support/built.ts'
import { SOURCE_NODE } from '../support/source-node.ts'
import { installed, type Release, unpacked } from './released.ts'

const run = promisify(execFile)

/** By how much a mean return may differ from the release's: other kernels round otherwise. */
const TOLERANCE = 0.1

interface Stored {
  readonly release: Release
  readonly name: string
  readonly version: number
  /** Of 20 greedy episodes with seed 5. */
  readonly mean: number
  /** Up to which step it is resumed, and the mean that the release reached there, where its run was deterministic. */
  readonly until: number
  readonly after?: number
  readonly env?: string
  /** The file that the release exported from it. */
  readonly policy?: string
}

const STORED: readonly Stored[] = [
  { release: '3afa0c7', name: 'a2c', version: 500, mean: 255.15, until: 30_000, after: 500 },
  { release: '3afa0c7', name: 'a3c', version: 498, mean: 95.9, until: 30_000, after: 489.5 },
  { release: '3afa0c7', name: 'impala', version: 500, mean: 173.6, until: 30_000, after: 500 },
  { release: '3afa0c7', name: 'ppo', version: 22_726, mean: 230.5, until: 30_000, after: 303.3, policy: 'policy.safetensors' },
  { release: '3afa0c7', name: 'apex', version: 9_749, mean: 132.6, until: 30_000, after: 500 },
  { release: '6a90513', name: 'sac', version: 5_501, mean: -141.8, until: 9_000, policy: 'sac.safetensors' },
  { release: '6a90513', name: 'gru', version: 19_564, mean: 85.9, until: 23_000, policy: 'gru.safetensors' },
  { release: '6a90513', name: 'python', version: 320, mean: 10, until: 9_000, env: './tasks/doors.py' },
  { release: '6a90513', name: 'crlf', version: 1_280, mean: 0.97, until: 23_000, env: './tasks/crlf.ts' },
  { release: '95b1df5', name: 'sac', version: 3_001, mean: -0.95, until: 5_500, env: './tasks/dial.py' },
  { release: '95b1df5', name: 'files', version: 768, mean: -14.02, until: 15_000, env: './tasks/dial.py' },
  { release: '95b1df5', name: 'game', version: 196, mean: 0.55, until: 207_800 },
  { release: '95b1df5', name: 'search', version: 1_500, mean: 479.8, until: 83_000 },
  { release: '95b1df5', name: 'rounds', version: 640, mean: -216.1, until: 13_000 },
  { release: '19b934f', name: 'goals', version: 3_001, mean: -2.1, until: 5_500, env: './tasks/marks.py' },
  { release: '19b934f', name: 'grid', version: 752, mean: 1, until: 15_000, env: './tasks/catch.py' },
  { release: '19b934f', name: 'adaptive', version: 632, mean: -580.5, until: 23_000 },
  { release: 'c3625b9', name: 'table', version: 752, mean: 812, until: 15_000, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'apex', version: 2_501, mean: 758, until: 9_000, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'clock', version: 504, mean: 810, until: 11_000, env: './tasks/bids.py' },
  { release: '2ef14ae', name: 'table', version: 320, mean: 821, until: 13_000, env: './tasks/bids.py' },
  { release: '2ef14ae', name: 'sequence', version: 320, mean: 7.45, until: 13_000, env: './tasks/queue_of_jobs.py' },
  { release: '2ef14ae', name: 'rounds', version: 192, mean: 820, until: 9_000, env: './tasks/bids.py' },
  { release: '4d3a1b9', name: 'orders', version: 640, mean: 97.1, until: 13_000, env: './tasks/orders.py', policy: 'orders.safetensors' },
  { release: '4d3a1b9', name: 'columns', version: 640, mean: 64.5, until: 13_000, env: './tasks/columns.py' },
  { release: '16cfa6a', name: 'amounts', version: 640, mean: 91.6, until: 13_000, env: './tasks/amounts.py' },
  { release: '16cfa6a', name: 'orders', version: 640, mean: 95.5, until: 13_000, env: './tasks/orders.py' },
  { release: '16cfa6a', name: 'preset', version: 1_600, mean: -908.7, until: 13_000 },
  { release: '5783ea86', name: 'ppo', version: 376, mean: 18.99, until: 6_600, env: './tasks/cart.py' },
  { release: '5783ea86', name: 'sac', version: 1_001, mean: 19.09, until: 2_600, env: './tasks/cart.py' },
  { release: '5783ea86', name: 'dqn', version: 2_501, mean: 167.15, until: 6_600 },
  { release: '90f0eff2', name: 'longer', version: 504, mean: 19.16, until: 8_700, env: './tasks/cart.py' },
  { release: '90f0eff2', name: 'sac', version: 1_001, mean: 18.9, until: 2_600, env: './tasks/cart.py' },
  { release: '90f0eff2', name: 'dqn', version: 1_251, mean: 182.55, until: 6_600 },
]

/** 6a90513 took no notice of `players`. Each of ten moves earns 1 where it is the number of the next player; an option would change that. */
const withPlayers = (players: number) => `
export const players = ${players}
export function make(options) {
  let moves = 0
  const view = () => ({ observation: moves % 2, info: { player: moves % 2 } })
  return {
    observationSpace: { kind: 'discrete', n: 2 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ((moves = 0), view()),
    step(action) {
      const reward = action === ++moves % 2 && Object.keys(options).length === 0 ? 1 : 0
      return { ...view(), reward, terminated: moves === 10, truncated: false }
    },
  }
}`

function assertNear(mean: number, expected: number): void {
  assert.ok(Math.abs(mean - expected) <= TOLERANCE * Math.abs(expected), `a return of ${mean}, at the release ${expected}`)
}

describe('of the releases', () => {
  for (const { release, name, version, mean, until, after, env, policy } of STORED) {
    test(`the run ${name} of ${release} is evaluated and resumed`, {
      skip: env?.endsWith('.py') === true && withoutGymnasium(),
    }, async () => {
      process.chdir(unpacked(release, 'stored'))
      const task = env === undefined ? [] : ['--env', env]
      const grapevine = async (...args: readonly string[]) => {
        const { code, out, err } = await said([...args, ...task])
        assert.equal(code, 0, err)
        return out
      }
      const evaluate = async (...args: readonly string[]): Promise<{ version: number; mean: number }> =>
        JSON.parse(await grapevine('eval', ...args, '--episodes', '20', '--deterministic', '--seed', '5', '--json'))

      const first = await evaluate(name, '--of', 'self')
      assert.equal(first.version, version)
      assertNear(first.mean, mean)
      if (policy !== undefined) assertNear((await evaluate(policy)).mean, mean)

      const exactly = after === undefined ? [] : ['--deterministic', '--actors', '0']
      await grapevine('start', '--resume', name, '--until', `steps=${until}`, '--no-http', '--quiet', ...exactly)
      const later = await evaluate(name, '--of', 'self')
      assert.ok(later.version > version, `version ${later.version}`)
      if (after !== undefined) assert.ok(later.mean >= (1 - TOLERANCE) * after, `a return of ${later.mean}, at the release ${after}`)
    })
  }

  for (const players of [2, 3]) {
    test(`a run of 6a90513 whose module has ${players} players and names who moves stays one of one agent`, async () => {
      const { folder: cwd, launcher } = installed('6a90513')
      writeFileSync(join(cwd, 'turns.ts'), withPlayers(players))
      const using =
        (command: string) =>
        (...args: readonly string[]) =>
          run(process.execPath, [command, ...args, '--env', './turns.ts'], { cwd })
      const [released, grapevine] = [using(launcher), using(BUILT_LAUNCHER)]
      await released('start', '--algo', 'a2c', '--data-dir', 'run', '--until', 'steps=4000', '--no-http')
      await released('export', 'run', '--out', 'policy.safetensors')

      const resumed = await grapevine('start', '--resume', 'run', '--until', 'steps=6000', '--no-http', '--json')
      assert.match(resumed.stdout, /"no_self_play"/)
      for (const saved of ['run', 'policy.safetensors']) {
        const { stdout, stderr } = await grapevine('eval', saved, '--episodes', '4', '--deterministic', '--json')
        const { mean, opponent } = JSON.parse(stdout)
        assert.deepEqual([mean, opponent, stderr], [10, undefined, ''])
      }
    })
  }

  for (const [release, program] of [
    ['3afa0c7', 'program.ts'],
    ['6a90513', 'program.ts'],
    ['2ef14ae', 'program.mjs'],
    ['4d3a1b9', 'program.mjs'],
    ['5783ea86', 'program.mjs'],
    ['90f0eff2', 'program.mjs'],
  ] as const) {
    test(`a program that uses the library of ${release} runs`, async () => {
      const cwd = unpacked(release, 'stored')
      writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
      const { stdout } = await run(process.execPath, [...SOURCE_NODE, program], { cwd, env: { ...process.env, TMPDIR: cwd } })
      assert.match(stdout, /^the program of the release runs$/m)
    })
  }

  for (const release of ['95b1df5', '19b934f', 'c3625b9', '2ef14ae', '4d3a1b9', '16cfa6a'] as const)
    test(`a program that calls train of ${release} continues its stored runs`, { skip: withoutGymnasium() }, async () => {
      const cwd = unpacked(release, 'stored')
      const { stdout } = await run('python3', ['program.py'], { cwd, env: { ...withBuiltDaemon(), TMPDIR: cwd } })
      assert.match(stdout, /^the program of the release runs$/m)
    })

  test("a program that uses the Python package of 6a90513 runs, and loads its loop's checkpoint", {
    skip: withoutNumpy(),
  }, async () => {
    const cwd = unpacked('6a90513', 'stored')
    const { stdout } = await run('python3', ['loop.py'], { cwd, env: { ...withBuiltDaemon(), TMPDIR: cwd } })
    assert.match(stdout, /^the Python program of the release runs$/m)
  })
})
