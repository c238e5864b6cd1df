/** The policy that training began with is a candidate for the best. Here the sign of the reward is wrong in the second training. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, test } from 'node:test'
import { train } from '../../src/index.ts'
import { said } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'

const root = scratchFolder()
const signs = join(root, 'signs.mjs')

/** An action earns 1 if it has the sign that is shown, and otherwise costs 1. A `pays` of -1 reverses that. */
const SIGNS = `export default function make({ pays = 1, isContinuous = false, length = 5 } = {}) {
  let [state, steps, sign] = [1, 0, 1]
  const line = { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) }
  const look = () => ((state = (Math.imul(state, 1664525) + 1013904223) >>> 0), (sign = (state >>> 20) & 1 ? 1 : -1), Float32Array.of(sign))
  return {
    observationSpace: line,
    actionSpace: isContinuous ? line : { kind: 'discrete', n: 2 },
    reset: ({ seed } = {}) => ((state = seed ?? state), (steps = 0), { observation: look(), info: {} }),
    step(action) {
      const reward = pays * sign * ((isContinuous ? action[0] : action - 0.5) > 0 ? 1 : -1)
      return { observation: look(), reward, terminated: false, truncated: ++steps === length, info: {} }
    },
  }
}`

const folder = (): string => join(mkdtempSync(join(root, 'run-')), 'run')
const quiet = { seed: 1, verbose: false, noHttp: true, cores: 1 }
let first: string

before(async () => {
  writeFileSync(signs, SIGNS)
  first = folder()
  const { summary } = await train(signs, { ...quiet, dataDir: first, steps: 3_000 })
  assert.deepEqual([summary.mean, summary.start], [5, undefined])
})

/** Trains on the reversed reward, and evaluates on the right one. */
const reversed = (envKwargs = {}) => ({ envKwargs: { ...envKwargs, pays: -1 }, evalEnvKwargs: { pays: 1 } })

/** An evaluation may come before the harm, and its policy then takes the place of the starting one, which is just as good. */
function assertKept({ summary }: Awaited<ReturnType<typeof train>>): void {
  assert.deepEqual([summary.mean, summary.start?.mean, summary.start?.gain], [5, 5, 0], summary.text)
  assert.match(summary.text, /raining made the policy worse.*Next: .*lower learning rate/s)
  assert.doesNotMatch(summary.text, /train for longer|more steps/)
}

for (const [algo, isContinuous] of [
  ['sac', true],
  ['apex', false],
] as const)
  test(`${algo} hands back the policy of initFrom if training has made it worse`, async () => {
    const [dataDir, small] = [folder(), { netArch: [16, 16], batchSize: 32 }]
    await train(signs, {
      ...quiet,
      algo,
      dataDir,
      steps: 800,
      learningStarts: 200,
      learningRate: 0.01,
      ...small,
      envKwargs: { isContinuous },
    })
    const more = { initFrom: dataDir, dataDir: folder(), steps: 1_000, learningStarts: 200, learningRate: 0.01, batchSize: 32 }
    assertKept(await train(signs, { ...quiet, ...more, ...reversed({ isContinuous }) }))
  })

test('a short run keeps its starting policy, and the summary of the last policy says that it is worse', async () => {
  const options = { ...quiet, initFrom: first, steps: 1_900, learningRate: 0.03, entCoef: 0.3, ...reversed() }
  const kept = await train(signs, { ...options, dataDir: folder() })
  assertKept(kept)
  assert.ok(!readdirSync(join(kept.dataDir, 'checkpoints')).some((name) => name.startsWith('start-')))
  const { summary } = await train(signs, { ...options, dataDir: folder(), keep: 'last' })
  assert.deepEqual([summary.start?.verdict, summary.start?.isKept, summary.start?.mean], ['worse', false, 5])
  assert.match(summary.text, /Training made the policy worse than the starting policy.*Next: .*lower learning rate/s)
})

test('a policy that training improves, or leaves as good as it was, is not replaced', async () => {
  const better = await train(signs, {
    ...quiet,
    initFrom: first,
    dataDir: folder(),
    steps: 4_000,
    learningRate: 0.03,
    entCoef: 0.3,
    envKwargs: { pays: -1 },
  })
  assert.deepEqual([better.summary.start?.verdict, better.summary.start?.mean, better.summary.start?.gain], ['better', -5, 10])
  assert.match(better.summary.text, /Training improved on the starting policy: .* returns -5\.00, and this one 10\.0 /)
  // No episode of this training ends.
  const same = await train(signs, { ...quiet, initFrom: first, dataDir: folder(), steps: 500, envKwargs: { length: 800 } })
  assert.deepEqual([same.summary.start?.verdict, same.summary.start?.mean, same.facts.steps >= 500], ['unclear', 800, true])
})

test('a resumed run compares with the policy that it resumed, even if it has no best checkpoint', async () => {
  const dataDir = folder()
  const local = ['--env', signs, '--data-dir', dataDir, '--listen', '127.0.0.1:0', '--no-http', '--cores', '1', '--json']
  const summaryOf = async (...flags: readonly string[]) => {
    const { code, out, err } = await said(['start', ...local, ...flags])
    assert.equal(code, 0, err)
    const events = out.trim().split('\n')
    return events.map((line) => JSON.parse(line)).findLast(({ event }) => event === 'summary')
  }
  const sets = ['learningRate=0.03', 'horizonSteps=100000', 'entropyCoefficient=0.3'].flatMap((one) => ['--set', one])
  const { steps } = await summaryOf(
    '--seed',
    '1',
    '--set',
    'env.pays=-1',
    ...sets,
    '--eval-every',
    '0',
    '--until',
    'steps=1',
    '--init-from',
    first,
  )
  for (const name of readdirSync(join(dataDir, 'checkpoints'))) if (!/^\d/.test(name)) rmSync(join(dataDir, 'checkpoints', name))
  const { start, last } = await summaryOf('--resume', '--set', 'evalEnv.pays=1', '--until', 'steps=4000')
  assert.deepEqual([start.steps, start.mean, start.gain, last.start.gain], [steps, 5, 0, -10])
})
