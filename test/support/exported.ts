/** Networks whose exports are compared with the engine that trains: through ONNX Runtime, TensorFlow.js, and Python. */

import { createEngine } from '../../src/engines/create.ts'
import type { EngineNetwork } from '../../src/engines/engine.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { withRowsOf } from '../../src/learn/networks/tables.ts'
import { preset } from '../../src/learn/presets.ts'
import { flatSizes, inOwnForms } from '../../src/policies/forms/own-policy.ts'
import type { Policy } from '../../src/policies/forms/types.ts'
import type { FlatPolicy } from '../../src/policies/trained-policy.ts'
import type { NetworkSpec, PartSpec } from '../../src/ports/model.ts'
import type { ObservationStage, PolicyFacts, SequenceFacts, StoredSpace } from '../../src/ports/policy.ts'
import { product } from '../../src/util/shapes.ts'
import { someParameters, someValues } from './networks.ts'

const dense = (units: number, activation: 'tanh' | 'relu' | 'silu' | 'linear') => ({ kind: 'dense', units, activation }) as const
export const head = (name: string, size: number, ...layers: NetworkSpec['torso'][number][]) => ({ name, layers, size, gain: 1 })

/** Every kind of network that leaves Grapevine. */
export const NETWORKS: Readonly<Record<string, NetworkSpec>> = {
  MLP: { input: [4], torso: [dense(64, 'tanh'), dense(33, 'silu')], heads: [head('logits', 2), head('value', 1)], vectors: [] },
  conv: {
    input: [10, 9, 3],
    torso: [
      { kind: 'conv', filters: 8, kernel: 3, stride: 2, activation: 'relu' },
      { kind: 'layerNorm' },
      { kind: 'conv', filters: 5, kernel: 2, stride: 1, activation: 'silu' },
      dense(32, 'relu'),
      { kind: 'layerNorm' },
    ],
    heads: [head('logits', 6), head('value', 1)],
    vectors: [],
  },
  dueling: {
    input: [6],
    torso: [dense(20, 'relu')],
    heads: [head('value', 1, dense(9, 'relu')), head('advantage', 3, dense(7, 'tanh'))],
    vectors: [],
  },
  Gaussian: {
    input: [17],
    torso: [],
    heads: [head('mean', 6, dense(63, 'tanh')), head('value', 1, dense(64, 'tanh'))],
    vectors: [{ name: 'logStd', size: 6, initial: -0.5 }],
  },
  "PPO's default": actorCriticNetwork(preset('ppo', 'Test-v0').network, boxSpace([5], -1, 1), { kind: 'discrete', n: 2 }),
  'a picture beside vectors': {
    input: [2 + 8 * 8 * 3 + 4],
    parts: [
      { name: 'speed', shape: [2], layers: [] },
      {
        ...{ name: 'robot.camera', shape: [8, 8, 3] },
        layers: [{ kind: 'conv', filters: 5, kernel: 3, stride: 2, activation: 'relu' }, dense(9, 'relu'), { kind: 'layerNorm' }],
      },
      { name: 'goal', shape: [4], layers: [dense(3, 'tanh')] },
    ],
    torso: [dense(20, 'tanh')],
    heads: [head('logits', 3), head('value', 1)],
    vectors: [],
  },
  'a picture without a dense layer, and a rest': {
    input: [8 * 8 + 1],
    parts: [
      { name: 'picture', shape: [8, 8, 1], layers: [{ kind: 'conv', filters: 3, kernel: 3, stride: 2, activation: 'silu' }] },
      { name: 'rest', shape: [1], layers: [] },
    ],
    torso: [],
    heads: [head('logits', 2, dense(6, 'tanh')), head('value', 1, dense(6, 'tanh'))],
    vectors: [],
  },
}

export const SERVERS: PartSpec = { name: 'servers', shape: [4, 3], layers: [], table: { units: 16 } }
export const JOBS: PartSpec = { name: 'jobs', shape: [5, 3], layers: [], table: { units: 8, isSequence: true } }
export const CLOCK: PartSpec = { name: 'clock', shape: [2], layers: [] }

export function withParts(parts: readonly PartSpec[], ...heads: NetworkSpec['heads']): NetworkSpec {
  const input = [parts.reduce((sum, { shape }) => sum + shape.reduce((a, b) => a * b), 0)]
  return { input, parts, torso: [dense(10, 'tanh')], heads, vectors: [] }
}

export const ofRows = (table: string, start: number, count: number, stride = 1, size = stride) => ({ table, start, count, stride, size })

export const BOX_TABLES: Readonly<Record<string, NetworkSpec>> = {
  'a choice of a row with two extra actions': withParts(
    [SERVERS],
    { ...head('logits', 6, dense(7, 'tanh')), rows: [ofRows('servers', 0, 4, 1, 3)] },
    head('value', 1),
  ),
  'dueling heads on a table beside a vector': withParts([CLOCK, SERVERS], head('value', 1), {
    ...head('advantage', 10),
    rows: [ofRows('servers', 1, 4, 2, 3)],
  }),
}

/** Their actions line up with 7 rows of `jobs`, which has room for 5. */
export const SEQUENCES: Readonly<Record<string, NetworkSpec>> = {
  'a Sequence': withParts([JOBS], { ...head('logits', 7, dense(7, 'tanh')), rows: [ofRows('jobs', 0, 7)] }, head('value', 1)),
  'two Sequences, a Box and a vector, with an action for each row': withParts(
    [JOBS, CLOCK, { ...JOBS, name: 'cars', shape: [5, 2] }, SERVERS],
    { ...head('logits', 15), rows: [ofRows('jobs', 0, 7), ofRows('servers', 7, 4, 2)] },
    { ...head('mean', 9, dense(5, 'relu')), rows: [ofRows('cars', 0, 3, 3)] },
    head('value', 1),
  ),
  'a Sequence and a memory': {
    ...withParts([CLOCK, JOBS], { ...head('logits', 7, dense(4, 'tanh')), rows: [ofRows('jobs', 0, 7)] }, head('value', 1)),
    memory: 6,
  },
}

/** From no rows to more than SEQUENCES have room or actions for. */
export const ROW_COUNTS = [0, 1, 5, 6, 12]

function sequencesIn(network: NetworkSpec): { sequences?: SequenceFacts[] } {
  const sequences = layout(network).parts.flatMap(({ name, offset, table }) =>
    table?.isSequence ? { name, from: offset, rows: table.rows, columns: table.columns } : [],
  )
  return sequences.length === 0 ? {} : { sequences }
}

/** A stage for each Sequence of `network`. */
export function rowStages(network: NetworkSpec): ObservationStage[] {
  return (sequencesIn(network).sequences ?? []).map(({ from, rows, columns }, sequence) => ({
    ...{ kind: 'normaliseRows', sequence, from, rows, clip: 1.5, epsilon: 0 },
    ...{ mean: [0.5, -1].slice(0, columns), variance: [4, 0.25].slice(0, columns) },
  }))
}

/** The space of `someParts`, or of its only entry. */
export function spaceOfParts({ parts }: NetworkSpec): StoredSpace {
  const box = (shape: readonly number[]) => ({ kind: 'Box', shape, dtype: 'float32', image: false }) as const
  const each = parts!.map(({ shape, table }) =>
    table?.isSequence ? ({ kind: 'Sequence', stack: false, parts: [box([shape[1]! - 1])] } as const) : box([product(shape)]),
  )
  return each.length === 1 ? each[0]! : { kind: 'Tuple', parts: each }
}

/** `policy` for observations in the space `spaceOfParts(network)`. */
export function takingParts(policy: FlatPolicy, network: NetworkSpec): Policy<unknown, unknown> {
  return inOwnForms(policy, { observation: spaceOfParts(network), action: null }, flatSizes(policy.facts))
}

/** One entry for each part. Each Sequence is `count` rows, less its index among them. */
export function someParts({ parts }: NetworkSpec, count: number, seed: number): (number[] | number[][])[] {
  let left = count
  return parts!.map(({ shape: [rows = 0, width = 1], table }, i) =>
    table?.isSequence
      ? Array.from({ length: Math.max(0, left--) }, (_, row) => [...someValues(width - 1, -2, 2, 1_000 * seed + 50 * i + row)])
      : [...someValues(rows * width, -2, 2, 1_000 * seed + 50 * i)],
  )
}

/** `network` with room for `rows` rows in each Sequence, and the observation `given` padded to them. */
export function paddedTo(network: NetworkSpec, given: ReturnType<typeof someParts>, rows: number) {
  const roomy = withRowsOf(network, Array(sequencesIn(network).sequences!.length).fill(rows))
  const flat = roomy.parts!.flatMap(({ shape, table }, i) => {
    if (!table?.isSequence) return given[i] as number[]
    const own = given[i] as number[][]
    return Array.from({ length: rows }, (_, row) => (row < own.length ? [...own[row]!, 1] : Array<number>(shape[1]!).fill(0))).flat()
  })
  return { roomy, flat: Float32Array.from(flat) }
}

export function facts(network: NetworkSpec, observe: readonly ObservationStage[] = []): PolicyFacts {
  return {
    environment: { id: 'Test-v0', version: '1', options: {} },
    wrappers: [],
    algorithm: 'a2c',
    network,
    observationShape: network.input,
    ...(network.parts && sequencesIn(network)),
    observe,
    action: { kind: 'discrete', n: 2 },
    run: '',
    version: 1,
    steps: 1,
    returnMean: null,
  }
}

/** Observations of a reference. */
export const BATCH = 3

/** Outputs of the engine for a batch of observations. */
export async function reference(spec: NetworkSpec) {
  const engine = await createEngine('wasm', { deterministic: true })
  const network: EngineNetwork = engine.build(spec, BATCH)
  const parameters = someParameters(spec, 3)
  const observations = someValues(BATCH * spec.input.reduce((a, b) => a * b, 1), -2, 2, 4)
  const arena = network.allocate()
  network.write(arena, parameters)
  network.forward(arena, observations, BATCH)
  const outputs = Object.fromEntries(network.outputs.map(({ name }) => [name, network.output(name).slice()]))
  network.dispose()
  return { parameters, observations, outputs }
}
