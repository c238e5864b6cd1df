/** Saved policies with tables: their statistics, SAC's critics, and what bad rows and bad files get. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { MAX_ROWS_OPTION } from '../../src/envs/contract/options/max-rows.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Explainer } from '../../src/policies/explain.ts'
import { stagesOf } from '../../src/policies/observing.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { criticsOf } from '../../src/policies/saved-critics.ts'
import { statisticsIn } from '../../src/policies/saved-statistics.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import { loadPolicy } from '../../src/policy.ts'
import type { PolicyFacts } from '../../src/ports/policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import {
  CLOCK,
  facts,
  head,
  JOBS,
  ofRows,
  paddedTo,
  ROW_COUNTS,
  rowStages,
  SEQUENCES,
  SERVERS,
  someParts,
  takingParts,
  withParts,
} from '../support/exported.ts'
import { someParameters, someValues } from '../support/networks.ts'
import { assertClose } from './helpers.ts'

const engine = createWasmEngine({ deterministic: true })

const bytesOf = (told: PolicyFacts, spec = told.network) =>
  sealTensors(policyTensors({ facts: told, parameters: someParameters(spec, 3) }, layout(spec).slices))

const SHOP = withParts([CLOCK, JOBS, SERVERS], { ...head('logits', 5), rows: [ofRows('jobs', 0, 5)] })
const STEPS = 60
const shown = (step: number) => someParts(SHOP, step % 6, step)
const environment = { id: 'Toy/Shop', options: { [MAX_ROWS_OPTION]: 5 } }
const table = { id: 'table', options: { part: 2 } }

/** Choosing the job whose first column is largest pays 1. */
registerEnv(environment.id, () => {
  let step = 0
  const box = (...shape: number[]) => ({ kind: 'box', shape, low: -2, high: 2 })
  return {
    observationSpace: { kind: 'tuple', spaces: [box(2), { kind: 'sequence', space: box(2) }, box(4, 3)] },
    actionSpace: { kind: 'discrete', n: 5 },
    reset() {
      step = 0
      return { observation: shown(step) }
    },
    step(action: number) {
      const sizes = (shown(step++)[1] as number[][]).map(([size]) => size!)
      return {
        observation: shown(step),
        reward: Number(sizes[action] === Math.max(...sizes)),
        terminated: step === STEPS,
        truncated: false,
      }
    },
  } as unknown as Environment
})

test('a saved policy normalises as the wrapper did, and gives its statistics back', () => {
  const copies = [1, 0].map((flat) => ({ id: 'copyPart', options: { part: 2, flat } }))
  const wrappers = [table, ...copies, { id: 'table', options: { part: 4, turned: 1 } }, { id: 'normaliseObservations', options: {} }]
  const vector = wrapVector(makeVectorEnv(environment.id, 1, environment.options), wrappers)
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  for (let step = 0; step < 9; step++) vector.step(Int32Array.of(0), out)
  const trained = { environment, wrappers, algorithm: 'ppo', network: SHOP, run: '', version: 1, steps: 1, returnMean: null }
  const saved = policyFacts({ ...trained, normalisers: vector.moments.map((each) => each.own()) })
  const stages = stagesOf(saved.observe, SHOP.input[0]!)
  const seen = stages.reduce<Float32Array>((x, stage) => stage.apply(x), paddedTo(SHOP, shown(9), 5).flat)
  assertClose(seen, out.observations, 1e-6, 1e-6)
  const normalisers = statisticsIn(saved.observe).map(({ mean, variance }) => ({
    count: 1,
    mean: Float64Array.from(mean),
    m2: Float64Array.from(variance),
  }))
  const numbers = ({ observe }: PolicyFacts) => observe.flatMap((stage) => ('mean' in stage ? [...stage.mean, ...stage.variance] : []))
  assertClose(numbers(policyFacts({ ...trained, normalisers })), numbers(saved), 1e-12, 1e-12)
})

test('shuffling finds the one column of a Sequence that a policy reads', () => {
  const { slices, parameterCount } = layout(SHOP)
  const parameters = new Float32Array(parameterCount)
  // The logit of a job is its first column plus 2.
  const weights = { 'part/jobs/dense1/kernel': 1, 'part/jobs/dense1/bias': 2, 'part/jobs/dense2/kernel': 1, 'logits/rows1/kernel': 1 }
  for (const [name, value] of Object.entries(weights)) parameters[slices.find((slice) => slice.name === name)!.offset] = value
  const explainer = new Explainer({ environment, wrappers: [table], network: SHOP }, engine, 1)
  const explaining = explainer.explain({ parameters, normalisers: [] }, { episodes: 1, deterministic: true, seed: 1 })
  let found = explaining.next()
  while (found.done !== true) found = explaining.next()
  explainer.dispose()
  const [first, ...others] = found.value
  assert.equal(first?.part, '1: column 0')
  // Of the 50 steps with a job, a random choice wins 23 on average, with a standard deviation of 3.
  assert.ok(Math.abs(first.mean - 23) < 9, `${first.mean}`)
  assert.deepEqual(
    others.map(({ mean }) => mean),
    [50, 50, 50, 50, 50],
  )
})

test("SAC's saved critics read the actions of their rows as in training", () => {
  const action = { name: 'action', shape: [8], layers: [] }
  const parts = [
    { ...JOBS, table: { ...JOBS.table!, actions: ofRows('', 1, 7) } },
    { ...SERVERS, table: { ...SERVERS.table!, actions: ofRows('', 0, 4, 2) } },
    action,
  ]
  const critics = { ...withParts(parts, head('q1', 1), head('q2', 1)), parts }
  const actor = withParts([JOBS, SERVERS], head('mean', 8), head('logStd', 8))
  const spec = { ...actor, critics }
  const parameters = someValues(layout(spec).parameterCount, -0.5, 0.5, 1)
  const squashed = { kind: 'box', size: 8, stages: [{ kind: 'squash', logStd: [-20, 2] }] } as const
  const flatPolicy = policyOf({
    ...{ facts: { ...facts(actor), action: squashed }, parameters: parameters.slice(0, layout(actor).parameterCount) },
    ...criticsOf(spec, parameters, null),
  })
  const policy = takingParts(flatPolicy, actor)
  for (const count of ROW_COUNTS) {
    const given = someParts(actor, count, count)
    const { roomy, flat } = paddedTo(spec, given, 12)
    const network = engine.build(roomy, 1)
    const arena = network.allocate()
    network.write(arena, parameters)
    network.critics!.actions.set(policy.act(given, { deterministic: true }) as Float32Array)
    network.critics!.forward(arena, flat, 1)
    assertClose(policy.value([given]), [Math.min(...['q1', 'q2'].map((name) => network.critics!.output(name)[0]!))], 1e-5, 1e-5)
    network.dispose()
  }
})

test('rows that do not fit are named', async () => {
  const spec = withParts([CLOCK, JOBS], head('logits', 2))
  const policy = takingParts(await loadPolicy(bytesOf(facts(spec))), spec)
  const refuses = (text: string, code: string, message: RegExp) => assert.throws(() => policy.act(JSON.parse(text)), { code, message })
  refuses('[[0, 0], [[1, 2], [3]]]', 'observation', /^In row 1 of "1", the policy got a row of 1 numbers, but its space has 2; give/)
  refuses('[[0, 0], [[1, null]]]', 'observation', /a row that is not made of numbers/)
  refuses('[[0, 0]]', 'shape', /^The policy got "1" that is no array of rows/)
  refuses('[1, 2]', 'shape', /"0" of 1 numbers, .* or flattened to 17 numbers\.$/)
})

test('a file whose tables do not fit together is refused', async () => {
  const spec = SEQUENCES['a Sequence']!
  const good = facts(spec, rowStages(spec))
  const [[stage], [sequence], [logits, value]] = [good.observe, good.sequences!, spec.heads]
  const refuses = (change: object, code: string) => assert.rejects(loadPolicy(bytesOf({ ...good, ...change }, spec)), { code })
  await loadPolicy(bytesOf(good))
  for (const wrong of [{ columns: 1 }, { from: 1 }, { rows: 4 }, { name: 1 }])
    await refuses({ sequences: [{ ...sequence, ...wrong }] }, 'bad_policy')
  for (const sequences of [undefined, [], [null]]) await refuses({ sequences }, 'bad_policy')
  for (const wrong of [{ sequence: 1 }, { from: -1 }, { rows: 1e6 }, { mean: [] }])
    await refuses({ observe: [{ ...stage, ...wrong }] }, 'bad_policy')
  for (const rows of [ofRows('jobs', 1, 7), ofRows('jobs', -1, 7), ofRows('cars', 0, 7)])
    await refuses({ network: { ...spec, heads: [{ ...logits, rows: [rows] }, value] } }, 'bad_network')
  await refuses({ network: { ...spec, parts: [{ ...JOBS, table: { units: 8, isSequence: 2 } }] } }, 'bad_policy')
})
