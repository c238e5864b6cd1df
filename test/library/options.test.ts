/** The options of `train`: the same in both languages, and what a call that needs no daemon makes of them. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { decoded, encoded } from '../../src/envs/loading/attributes.ts'
import { plain } from '../../src/envs/loading/remote/plain.ts'
import { named } from '../../src/library/environments.ts'
import { progressLine } from '../../src/library/train/display.ts'
import { requestOf, type TrainOptions } from '../../src/library/train/options.ts'
import { callOf, ONLY_IN } from '../../src/session/train/request.ts'
import { summaryOfPolicy } from '../../src/session/train/summary.ts'
import { assignment, CALLER_VARIABLE, camelCase, flag, flagsText, NOT_IN_TRAIN } from '../../src/util/advice.ts'
import { Coin } from '../support/coins.ts'
import { ROOT } from '../support/tiers.ts'

const read = (path: string) => readFileSync(join(ROOT, 'src', path), 'utf8')
const between = (text: string, from: string, to: RegExp) => text.slice(text.indexOf(from)).split(to)[0]!
const membersOf = (path: string, type: string) =>
  [...between(read(path), `interface ${type}`, /^}/m).matchAll(/^ {2}(?:readonly )?(\w+)\??[:(]/gm)].map(([, name]) => name!)
const fieldsOf = (text: string) => [...text.matchAll(/^ {4}(?:def )?([a-z]\w*)[:(]/gm)].map(([, name]) => camelCase(name!))
const lacking = (names: readonly string[], others: readonly string[]) => names.filter((name) => !others.includes(name))

test("each language's train has the options of the other, or a reason why not", () => {
  const python = fieldsOf(between(read('python/grapevine/_training/train.py'), 'def train(', /^\)/m)).filter((name) => name !== 'env')
  const own = membersOf('library/train/options.ts', 'OwnOptions')
  const flags = lacking(membersOf('library/choices.ts', 'PeerFlags'), NOT_IN_TRAIN)
  assert.ok(python.length > 20 && own.length > 10)
  assert.deepEqual(lacking(python, [...own, ...flags]), Object.keys(ONLY_IN.python).map(camelCase))
  assert.deepEqual(lacking(own, python), Object.keys(ONLY_IN.typescript))
})

test('a callback gets the same statistics in both languages', () => {
  const python = fieldsOf(between(read('python/grapevine/_training/statistics.py'), 'class Statistics', /^def /m))
  assert.deepEqual(membersOf('library/train/options.ts', 'Statistics'), python)
})

test('every flag and hyperparameter of the type is accepted, and options become the flags that keywords do', () => {
  const flagsOf = (options: object) => callOf({ ...requestOf(options), env: 'CartPole-v1', set: [], dataDir: 'run' }, null).flags
  const names = [...membersOf('library/choices.ts', 'PeerFlags'), ...membersOf('library/train/hyperparameters.ts', 'Hyperparameters')]
  const all = lacking(names, [...NOT_IN_TRAIN, 'env', 'dataDir']).map((name) => [name, 1])
  assert.deepEqual(flagsOf({ steps: 1, ...Object.fromEntries(all) }).faults, [])
  const options: TrainOptions = { totalSteps: 900, nSteps: 8, policyKwargs: { netArch: [4] }, maxMemory: '1GiB', seed: undefined as never }
  assert.deepEqual(flagsOf(options).settings, {
    ...flagsOf({ totalSteps: 900 }).settings,
    'max-memory': '1GiB',
    set: ['horizonSteps=900', 'horizonCounts=total', 'n_steps=8', 'policy_kwargs={"net_arch":[4]}'],
  })
  // @ts-expect-error An unknown option is a type error too.
  const misspelt: TrainOptions = { steps: 1, learningRat: 1 }
  assert.equal(flagsOf(misspelt).faults[0]?.code, 'keyword')
})

test('a wrong value is refused before anything starts', () => {
  const wrong: readonly (readonly [unknown, RegExp])[] = [
    [100_000, /as an object, such as \{ steps: 100_000 \}/],
    [{ steps: 0.5 }, /steps must be a whole number/],
    [{ steps: '100' }, /not "100"/],
    [{ steps: 1, totalSteps: 1 }, /leave one out/],
    [{ minutes: Number.NaN }, /minutes must be/],
    [{ keep: 'first' }, /"last" or "best"/],
    [{ learningRate: () => 1 }, /give learningRate and finalLearningRate/],
    [{ signal: new AbortController() }, /controller\.signal/],
  ]
  for (const [options, message] of wrong) assert.throws(() => requestOf(options as never), { code: 'usage', message })
})

test('a class gets its options unchanged, whether or not a setting can hold them, and its version follows its code', () => {
  const given = { size: 3, city: 'Zürich', zip: '007', none: null, rows: [1], range: '1..3' }
  const { options, ...rest } = named((got: object) => got, given)
  assert.deepEqual(options, ['size=3', 'city=Zürich', 'none=null', 'range=1..3'])
  const lentOf = (environment: object) =>
    'lent' in environment ? (environment.lent as { exported: never; version: string }) : assert.fail()
  assert.deepEqual((lentOf(rest).exported as { make(options: object): object }).make({ size: 4 }), { size: 4, zip: '007', rows: [1] })
  const Limited = Object.assign(class extends Coin {}, { maxEpisodeSteps: 7 })
  assert.equal((lentOf(named(class extends Limited {})).exported as { maxEpisodeSteps: number }).maxEpisodeSteps, 7)
  const versions = [Coin, class extends Coin {}, class extends Map {}].map((env) => lentOf(named(env)).version)
  assert.equal(new Set([...versions, lentOf(named(Coin)).version]).size, 3)
})

test('advice for a caller in TypeScript can be pasted into its options', (context) => {
  context.after(() => delete process.env[CALLER_VARIABLE])
  process.env[CALLER_VARIABLE] = 'train.ts'
  assert.deepEqual(
    [flag('max-memory', '6GiB'), flag('lan', true), flag('data-dir'), assignment('environments', 1), assignment('env.fee', 0.1)],
    ['maxMemory: "6GiB"', 'lan: true', 'dataDir', 'nEnvs: 1', 'envKwargs: {"fee": 0.1}'],
  )
  assert.equal(flagsText({ hosts: ['a'], set: ['learning_rate=0.1'] }), 'hosts: ["a"], learningRate: 0.1')
})

test("a policy that is not the daemon's has the figures of its comparison", () => {
  const run = { version: 9, mean: 1, learned: false, steps: 900, reason: 'stopped', improving: null, lines: ['', 'It ended.'] } as never
  const score = { mean: 7, std: 2, count: 8, cut: 0 }
  for (const [version, host] of [[3], [9, { summary: null }]] as const) {
    const { mean, episodes, learned, randomMean, steps, lines } = summaryOfPolicy(
      { version, steps: 300 },
      { isLast: false, host, score } as never,
      run,
    )
    assert.deepEqual([mean, episodes, learned, randomMean, steps], [7, 8, null, null, 900])
    assert.match(
      String(lines),
      /^This is the policy from step 300\. With greedy actions it returns 7\.00 ± 0\.707 \(standard error\) over 8 episodes.*,It ended\.$/,
    )
  }
  assert.equal(summaryOfPolicy({ version: 9, steps: 900 }, null, run), run)
})

test('the progress line never passes its end', () => {
  const now = { seconds: 10, returnMean: 12.34, successRate: null, info: {}, peers: 0 } as never
  assert.equal(progressLine(now, 250, 1_000), ' 25% |█████               | 250 steps, return 12.3, 30.0 s left, 25/s')
  assert.equal(progressLine(now, 250, 1_000, 40), ' 25% |█     | 250 steps, return 12.3')
  assert.match(progressLine(now, 1_024, 1_000), /^100% \|█{20}\| 1,000 steps, return 12\.3, 102\/s$/)
})

test('a result for another thread keeps its data, and is cut out of larger buffers', () => {
  const memory = Float32Array.of(1, 2, 3, 4)
  const info: Record<string, unknown> = { score: 1, page: new AbortController(), log() {} }
  info.self = info
  const sent = structuredClone(plain({ observation: memory.subarray(1, 3), info })) as { observation: Float32Array; info: object }
  assert.deepEqual([[...sent.observation], sent.observation.buffer.byteLength, JSON.stringify(sent.info)], [[2, 3], 8, '{"score":1}'])
})

test("the values of setAttr are written as Python's bridge reads them", () => {
  const written = ['dict', [['list', ['rows', ['list', [1, null]]]]]]
  assert.deepEqual([encoded({ rows: [1, null] }), decoded(written)], [written, { rows: [1, null] }])
  assert.throws(() => encoded([new Map()]), { message: 'a Map' })
})
