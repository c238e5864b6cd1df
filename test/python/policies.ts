/** Policies with every kind of observation, network and action, and what the TypeScript loader does with them: for the one in Python. */
import { layout } from '../../src/engines/layout/layout.ts'
import { loadPolicy } from '../../src/policy.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { NetworkGraph, ObservationStage, PolicyFacts, StoredSpaces } from '../../src/ports/policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import {
  BOX_TABLES,
  CLOCK,
  facts,
  head,
  JOBS,
  NETWORKS,
  ofRows,
  rowStages,
  SEQUENCES,
  SERVERS,
  someParts,
  spaceOfParts,
  withParts,
} from '../support/exported.ts'
import { someParameters, someValues } from '../support/networks.ts'

interface Case {
  readonly network: NetworkSpec
  readonly observe?: readonly ObservationStage[]
  readonly action: PolicyFacts['action']
  readonly observationShape?: readonly number[]
  readonly graph?: NetworkGraph
  readonly critics?: NetworkSpec
  readonly masked?: boolean
  readonly trialEpisodes?: number
  /** Set where Python gets observations of Gymnasium's spaces, with Sequences. */
  readonly spaces?: readonly StoredSpaces[]
}

const discrete = (n: number): PolicyFacts['action'] => ({ kind: 'discrete', n })
const clip = (...bounds: readonly (number | null)[]) => ({ kind: 'clip', low: bounds.map((b) => b && -b), high: bounds }) as const
const normalise = (size: number): ObservationStage => ({
  ...{ kind: 'normalise', clip: 1.5, epsilon: 1e-8 },
  mean: Array.from({ length: size }, (_, i) => i / 10),
  variance: Array.from({ length: size }, (_, i) => 0.2 + i),
})
const plain = (input: number, ...heads: NetworkSpec['heads']): NetworkSpec => ({ input: [input], torso: [], heads, vectors: [] })

/** A picture through padded, strided and pooled layers, of which none is square. */
const OWN: Case = {
  network: {
    ...{ input: [9, 7, 3], torso: [], heads: [head('q', 4)], vectors: [] },
    own: {
      ...{ id: 'my-model', digest: 'ab'.repeat(32) },
      weights: [
        { name: 'a', shape: [3, 2, 3, 5] },
        { name: 'b', shape: [2, 2, 5, 4] },
        { name: 'gain', shape: [9] },
        { name: 'c', shape: [90, 4] },
        { name: 'bias', shape: [4] },
      ],
    },
  },
  graph: {
    layers: [
      { name: 'a', inputs: [0], kind: 'conv', kernel: 'a', bias: null, activation: 'relu6', strides: [2, 1], padding: 'same' },
      { name: 'most', inputs: [1], kind: 'pool', of: 'max', size: [2, 3], strides: [1, 2], padding: 'same' },
      { name: 'b', inputs: [2], kind: 'conv', kernel: 'b', bias: 'bias', activation: 'softplus', strides: [1, 1], padding: 'valid' },
      { name: 'mean', inputs: [2], kind: 'pool', of: 'average', size: [2, 2], strides: [1, 1], padding: 'same' },
      { name: 'cut', inputs: [4], kind: 'reshape', shape: [100] },
      { name: 'some', inputs: [5], kind: 'slice', start: 7, size: 60 },
      { name: 'rows', inputs: [6], kind: 'reshape', shape: [4, 3, 5] },
      { name: 'both', inputs: [3, 7], kind: 'concatenate', axis: 2 },
      { name: 'norm', inputs: [8], kind: 'layerNorm', gain: 'gain', bias: null, epsilon: 1e-3 },
      { name: 'flat', inputs: [9], kind: 'reshape', shape: [108] },
      { name: 'elu', inputs: [10], kind: 'activation', activation: 'elu' },
      { name: 'sum', inputs: [10, 11, 10], kind: 'add' },
      { name: 'less', inputs: [12], kind: 'slice', start: 18, size: 90 },
      { name: 'q', inputs: [13], kind: 'dense', kernel: 'c', bias: 'bias', activation: 'sigmoid' },
    ],
    outputs: [{ name: 'q', value: 14 }],
  },
  action: discrete(4),
}

const CASES: Readonly<Record<string, Case>> = {
  'a choice': { network: NETWORKS.MLP!, observe: [normalise(4)], action: discrete(2) },
  'the default network': { network: NETWORKS["PPO's default"]!, action: discrete(2) },
  'the best of three': { network: NETWORKS.dueling!, action: discrete(3) },
  'a picture': { network: NETWORKS.conv!, action: discrete(6) },
  'a picture beside vectors': {
    network: NETWORKS['a picture beside vectors']!,
    observe: [
      { kind: 'scale', pictures: [{ from: 2, size: 192, low: -2, high: 2 }] },
      {
        ...normalise(6),
        runs: [
          { from: 0, size: 2 },
          { from: 194, size: 4 },
        ],
      } as ObservationStage,
    ],
    action: discrete(3),
  },
  'numbers in their bounds': {
    network: NETWORKS.Gaussian!,
    action: {
      ...{ kind: 'box', size: 6 },
      stages: [clip(0.5, 1, 1, 1, null, 1), { kind: 'rescale', from: [-1, 1], low: [0, 1, 2, 3, 4, 5], high: [2, 2, 3, 4, 5, 9] }],
    },
  },
  'numbers that tanh squashes': {
    network: plain(5, head('mean', 2), head('logStd', 2)),
    critics: plain(7, head('q1', 1), head('q2', 1)),
    observe: [normalise(5)],
    action: {
      ...{ kind: 'box', size: 2 },
      stages: [
        { kind: 'squash', logStd: [-20, 2] },
        { kind: 'rescale', from: [-1, 1], low: [0, -3], high: [2, 3] },
      ],
    },
  },
  'two choices and a number': {
    network: { ...plain(5, head('logits', 5), head('mean', 1)), vectors: [{ name: 'logStd', size: 1, initial: 0 }] },
    action: { kind: 'composite', choices: [2, 3], size: 1, stages: [clip(0.7)] },
    masked: true,
  },
  'choices alone': { network: plain(5, head('logits', 7)), action: { kind: 'composite', choices: [4, 3], size: 0, stages: [] } },
  'three frames': {
    network: plain(12, head('logits', 4)),
    observe: [normalise(4), { kind: 'stack', frames: 3, depth: 4 }],
    ...{ observationShape: [4], action: discrete(4) },
  },
  'frames of two parts': {
    network: plain(14, head('logits', 4)),
    observe: [
      {
        kind: 'stack',
        runs: [
          { cells: 2, depth: 1, frames: 4 },
          { cells: 1, depth: 3, frames: 2 },
        ],
      },
    ],
    ...{ observationShape: [5], action: discrete(4) },
  },
  'a memory': {
    network: { ...plain(4, head('mean', 3)), torso: NETWORKS.MLP!.torso, memory: 7, vectors: [{ name: 'logStd', size: 3, initial: 0 }] },
    action: { kind: 'box', size: 3, stages: [clip(null, null, null)] },
  },
  'three frames and a memory': {
    network: { ...plain(12, head('logits', 4)), memory: 5 },
    observe: [{ kind: 'stack', frames: 3, depth: 4 }],
    ...{ observationShape: [4], action: discrete(4) },
  },
  'a memory over trials of a choice': {
    network: { ...plain(8, head('logits', 3)), memory: 5 },
    observe: [normalise(8)],
    ...{ observationShape: [3], action: discrete(3), trialEpisodes: 3 },
  },
  'a memory over trials of two choices and a number': {
    network: { ...plain(11, head('logits', 5), head('mean', 1)), memory: 5, vectors: [{ name: 'logStd', size: 1, initial: 0 }] },
    action: { kind: 'composite', choices: [2, 3], size: 1, stages: [clip(0.7)] },
    ...{ observationShape: [3], trialEpisodes: 3 },
  },
  'a model of somebody': OWN,
  'a choice of a row': { network: BOX_TABLES['a choice of a row with two extra actions']!, action: discrete(6) },
  'a turned copy of a table': {
    network: plain(14, head('logits', 3)),
    observe: [{ kind: 'append', from: 2, size: 6 }, { kind: 'transpose', from: 8, size: 6, channels: 2 }, normalise(14)],
    ...{ observationShape: [8], action: discrete(3) },
  },
  'the best row': { network: BOX_TABLES['dueling heads on a table beside a vector']!, observe: [normalise(14)], action: discrete(10) },
}

/** The observation is a Tuple of the network's parts, or its only part. */
function ofSequences(network: NetworkSpec, action: PolicyFacts['action'], more: Partial<Case> = {}): Case {
  const own =
    action.kind === 'discrete'
      ? ({ kind: 'Discrete', n: action.n, start: 0, dtype: 'int64' } as const)
      : ({
          kind: 'Box',
          shape: [action.size],
          dtype: 'float32',
          low: Array(action.size).fill('-1'),
          high: Array(action.size).fill('1'),
        } as const)
  return {
    network,
    action,
    observe: rowStages(network),
    spaces: [{ observation: spaceOfParts(network), action: own, masked: false }],
    ...more,
  }
}

const reading = (part: typeof JOBS, ...range: [number, number, number?]) => ({
  ...part,
  table: { ...part.table!, actions: ofRows('', ...range) },
})

/** They need Gymnasium. */
export const WITH_SEQUENCES: Readonly<Record<string, Case>> = {
  'a Sequence': ofSequences(SEQUENCES['a Sequence']!, discrete(7)),
  'a Sequence with a mask': ofSequences(withParts([JOBS], { ...head('logits', 5), rows: [ofRows('jobs', 0, 5)] }), discrete(5), {
    masked: true,
  }),
  'a Sequence and a memory': ofSequences(SEQUENCES['a Sequence and a memory']!, discrete(7)),
  'critics whose rows read their actions': ofSequences(
    withParts([JOBS, CLOCK, { ...JOBS, name: 'cars' }, SERVERS], { ...head('mean', 8), rows: [ofRows('cars', 0, 8)] }, head('logStd', 8)),
    { kind: 'box', size: 8, stages: [{ kind: 'squash', logStd: [-20, 2] }] },
    {
      critics: withParts(
        [reading(JOBS, 1, 7), CLOCK, { ...JOBS, name: 'cars' }, reading(SERVERS, 0, 4, 2), { name: 'action', shape: [8], layers: [] }],
        head('q1', 1),
        head('q2', 1),
      ),
    },
  ),
}

/** Steps of each of two episodes, or trials. */
const STEPS = 12

/** For each case its file, and two episodes with what was seen, allowed and done. */
export async function recorded(all = CASES) {
  const cases = []
  const valueOffset = { mean: 3, centre: 0.1, gamma: 0.9, length: 10, clock: { index: 0, start: -1, tick: 0.5 } }
  for (const [name, { network, observe = [], masked, critics, ...rest }] of Object.entries(all)) {
    const policy = { facts: { ...facts(network, observe), ...rest, rewardScale: 2, valueOffset }, parameters: someParameters(network, 3) }
    const ofSac = critics && { critics: { network: critics, slices: layout(critics).slices, parameters: someParameters(critics, 4) } }
    const bytes = sealTensors(policyTensors({ ...policy, ...ofSac }, layout(network).slices))
    const loaded = await loadPolicy(bytes)
    const width = policy.facts.observationShape.reduce((a, b) => a * b, 1)
    const episodes = [1, 2].map((seed) => {
      loaded.reset()
      return Array.from({ length: STEPS }, (_, step) => {
        // A Sequence has from no rows to more than twice as many as in training.
        const parts = rest.spaces && someParts(network, (seed * step) % STEPS, 100 * seed + step)
        const observation = parts === undefined ? [...someValues(width, -2, 2, 100 * seed + step)] : parts.length > 1 ? parts : parts[0]!
        // Another choice is forbidden at each step.
        const mask = masked ? [step % 2, 1, step % 3, (step + 1) % 3, 1].map((flag) => Number(flag > 0)) : undefined
        const trial =
          rest.trialEpisodes === undefined ? {} : { episodeStart: step % (STEPS / rest.trialEpisodes) === 0, reward: seed - (step % 3) }
        const options = { actionMask: mask, ...trial }
        const [batch, ofBatch] = [[observation], { ...options, actionMask: [mask] }]
        const probabilities = rest.action.kind === 'box' ? undefined : [...loaded.probabilities(batch, ofBatch)[0]!]
        const has = (...names: string[]) => network.heads.some((one) => names.includes(one.name))
        const value = has('value', 'q') || critics ? loaded.value(batch, ofBatch)[0] : undefined
        const qValues = has('advantage', 'q') ? [...loaded.qValues(batch, ofBatch)[0]!] : undefined
        const gaussian = has('mean') ? loaded.meanAndStd(batch, ofBatch)[0] : undefined
        const action = loaded.act(observation, { deterministic: true, ...options })
        return {
          observation,
          mask,
          ...trial,
          probabilities,
          value,
          q_values: qValues,
          mean_and_std: gaussian && [[...gaussian.mean], [...gaussian.std]],
          action: typeof action === 'number' ? action : [...action],
        }
      })
    })
    cases.push({ name, bytes, episodes })
  }
  return cases
}
