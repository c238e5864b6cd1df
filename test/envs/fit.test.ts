/** The table of differences in test/vectors/fit.json, against every entry point. test/python/test_fit.py runs it in Python. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { CurriculumWatch } from '../../src/daemon/curriculum.ts'
import { EvalEnv } from '../../src/daemon/eval-env/eval-env.ts'
import { withInitialPolicy } from '../../src/daemon/initial-policy.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import type { DeclaredSpace } from '../../src/envs/contract/declared.ts'
import { drawsAtImport } from '../../src/envs/loading/import-draws.ts'
import { loadOwnModule } from '../../src/envs/loading/own-module.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { checkCompatible } from '../../src/peer/joining/compatible.ts'
import { initialiseFrom, planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { PolicyFile } from '../../src/ports/policy.ts'
import { exportPolicy } from '../../src/saved/export-policy.ts'
import { readInitialWeights } from '../../src/saved/initial-weights.ts'
import { playedHere } from '../../src/saved/played-environment.ts'
import { fromCheckpoint, loadSavedPolicy } from '../../src/saved/saved-policy.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { messageOf } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeManifest, encodeManifest, type Manifest } from '../../src/wire/manifest.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { scratchFolder } from '../support/scratch.ts'

/** A number is a Discrete, a list the shape of a Box, and an object a Dict, or with the key `*` a Sequence. */
type Sketch = number | number[] | { [key: string]: Sketch }
type Shop = { observation: Sketch; action: Sketch; most: number; masked: boolean; limit: number; pay: number }
type Row = { name: string; answer: string; says?: string; trained?: Partial<Shop>; here: Partial<Shop> }
type Environment = LearnerSettings['environment']
type Warn = (code: string, message: string) => void

const { usual, rows }: { usual: Shop; rows: Row[] } = JSON.parse(readFileSync(new URL('../vectors/fit.json', import.meta.url), 'utf8'))
const SEEN = { bid: [0.1], cost: [0.2], fee: [0.2], stock: [0, 0, 0, 1, 1, 1], jobs: [{ due: [0.3], size: [0.4], weight: [0.4] }] }
const [ID, SELF] = ['Shop-v0', examplePeerId(1)]

function spaceOf(sketch: Sketch, high = 1): DeclaredSpace {
  if (typeof sketch === 'number') return { kind: 'discrete', n: sketch }
  if (Array.isArray(sketch)) return { kind: 'box', shape: sketch, low: 0, high }
  if ('*' in sketch) return { kind: 'sequence', space: spaceOf(sketch['*']!) }
  return { kind: 'dict', spaces: Object.fromEntries(Object.entries(sketch).map(([key, part]) => [key, spaceOf(part)])) }
}

function register(id: string, { observation, action, most, masked, limit }: Shop): void {
  const seen = { observation: Array.isArray(observation) ? [0.1, 0.2] : SEEN, info: masked ? { actionMask: Array(6).fill(1) } : {} }
  const make = () => ({
    observationSpace: spaceOf(observation),
    actionSpace: spaceOf(action, most),
    reset: () => seen,
    step: (taken: unknown) => ({ ...seen, reward: Object(taken).buy ?? 0, terminated: false, truncated: false }),
  })
  registerEnv(id, { make, maxEpisodeSteps: limit })
}

function settingsOf({ observation, pay }: Shop, more: object = {}, sets: string[] = []): PeerSettings {
  const set = [`env.pay=${pay}`, 'wrappers=none', ...('jobs' in Object(observation) ? ['maxRows=2'] : []), ...sets]
  return resolveSettings({ command: 'start', addresses: [], flags: { env: ID, set, ...more }, file: null, randomSeed: 1 })
}

function manifestOf({ run }: PeerSettings): Manifest {
  assert.ok('newRun' in run)
  return decodeManifest(encodeManifest({ ...planRun(run.newRun, seededRandom(1), SELF), initialDigest: '0'.repeat(64) })) as Manifest
}

/** Trains nothing: it saves a run in `trained`, and returns each way to bring it together with `here`, with the answers that it refuses. */
async function entryPoints(trained: Shop, here: Shop): Promise<[string, string[], (warn: Warn) => Environment | Promise<Environment>][]> {
  register(ID, trained)
  const [manifest, folder] = [manifestOf(settingsOf(trained)), scratchFolder()]
  const state = { parameters: new Float32Array(layout(manifest.network).parameterCount) }
  const checkpoint = { facts: { run: '', version: 0, steps: 0, returnMean: null }, manifestBytes: encodeManifest(manifest), state } as never
  const path = join(folder, 'policy.safetensors')
  await exportPolicy(fromCheckpoint(checkpoint, '', {}), 'safetensors', path, { engine: null, played: null })
  const choice = { options: { pay: here.pay } }
  const takingPart = (stored: boolean, run?: PeerSettings['run']) => () => {
    const settings = { ...settingsOf(here, { continue: true }), ...(run && { run }) }
    checkCompatible(manifest, settings, stored)
    return learnerSettings(manifest, settings, SELF, !stored).environment
  }
  const evaluating = (policy: PolicyFile, warn: Warn) => {
    const { played, differences } = playedHere(policy, choice, true)
    warn('', differences.join())
    return played.facts.environment
  }
  const beginning = async (warn: Warn) => {
    const settings = await withInitialPolicy(settingsOf(here, { 'init-from': path }))
    const next = manifestOf(settings)
    const { slices, parameterCount } = layout(next.network)
    const learner = { describe: () => ({ slices }), adopt() {} }
    const run = { manifest: next, learner, initial: new Float32Array(parameterCount), normaliserSizes: [] }
    await initialiseFrom(run as never, await readInitialWeights(path), path, warn)
    return learnerSettings(next, settings, SELF, false).environment
  }
  const beside = (warn: Warn) => {
    register(ID, trained)
    register('Other-v0', here)
    return evalEnvOf(settingsOf(trained, { 'eval-env': 'Other-v0' }), warn)
  }
  const all = ['misfit', 'form', 'differs', 'argument']
  return [
    ['continue', all, takingPart(true)],
    ['resume', all, takingPart(true, { resume: true })],
    ['join', all, takingPart(false, { join: [] })],
    ['export', ['misfit'], async (warn) => evaluating(await loadSavedPolicy(path), warn)],
    ['checkpoint', ['misfit'], (warn) => evaluating(fromCheckpoint(checkpoint, '', choice), warn)],
    ['init_from', [], beginning],
    ['eval_env', ['misfit', 'form'], beside],
  ]
}

async function evalEnvOf(settings: PeerSettings, warn: Warn): Promise<Environment> {
  const [manifest, evalEnv] = [manifestOf(settings), await EvalEnv.load(settings)]
  await evalEnv.checking({ learner() {} } as never).learner(learnerSettings(manifest, settings, SELF, false))
  const ports = { storage: folderStorage(scratchFolder()), network: { id: SELF } }
  return (await evalEnv.of({ id: 'a', manifest } as never, settings, ports as never, warn))!
}

function assertInOrder({ id, options }: Environment, entry: string): void {
  const env = makeEnv(id, options)
  assert.deepEqual(env.reset().observation, Float32Array.of(0.1, 0.2, 0, 0, 0, 1, 1, 1, 0.3, 0.4, 1, 0, 0, 0), entry)
  assert.equal(env.step(Float32Array.of(2, 0)).reward, 2, entry)
}

for (const { name, answer, says = '', ...row } of rows)
  test(`${name}: ${answer}`, async () => {
    const [trained, here] = [
      { ...usual, ...row.trained },
      { ...usual, ...row.trained, ...row.here },
    ]
    for (const [entry, refuses, ask] of await entryPoints(trained, here)) {
      register(ID, here)
      let said = ''
      const warn: Warn = (_, message) => {
        said += message
      }
      const asking = async () => ask(warn)
      const environment = await asking().catch((error) => warn('', messageOf(error)))
      assert.equal(environment === undefined, refuses.includes(answer), `${entry}: ${said}`)
      // Other arguments are the purpose of an evaluation environment.
      const isSilent = answer === 'same' || (entry === 'eval_env' && answer === 'argument')
      assert.ok(isSilent ? said === '' : said.includes(says), `${entry}: ${said}`)
      if (answer === 'same') assertInOrder(environment!, entry)
    }
  })

test("an evaluation environment that inherits training's time limit is warned of", async () => {
  register(ID, usual)
  const said: string[] = []
  for (const own of ['evalEnv.pay=2', 'evalEnv.maxEpisodeSteps=300'])
    await evalEnvOf(settingsOf(usual, {}, ['env.maxEpisodeSteps=50', own]), (_, message) => said.push(message))
  assert.equal(said.length, 1)
  assert.match(said[0]!, /time limit of training, 50 steps.*evalEnv\.maxEpisodeSteps=N/)
})

test('a continued curriculum names the method whose earlier calls are lost', async () => {
  const path = join(scratchFolder(), 'attributes.json')
  writeFileSync(path, JSON.stringify({ level: [4, 2], 'once()': [1, null], 'next_level()': [3, null] }))
  const { promise, resolve } = Promise.withResolvers<string>()
  const watch = new CurriculumWatch(
    path,
    async () => {},
    (_, message) => resolve(message),
  )
  const said = await promise
  watch.close()
  assert.match(said, /next_level\(\) 3 times with env_method/)
})

test('a module that draws its task at import is noticed', async () => {
  for (const [cost, draws] of [
    ['Math.random()', true],
    ['() => Math.random()', false],
  ] as const) {
    const file = join(scratchFolder(), 'task.mjs')
    writeFileSync(file, `const cost = ${cost}\nexport default () => ({ cost })`)
    await loadOwnModule(file)
    assert.equal(drawsAtImport(file), draws)
  }
})
