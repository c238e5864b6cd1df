/**
 * Estimates from a learner's sizes, before anything is allocated, whether it fits into memory. The estimates are lower bounds, so a run
 * that is refused here could not run. Cases near a limit are left to the engine and the memory watchdog.
 */

import { ENGINES } from '../engines/capabilities.ts'
import { outputSize } from '../engines/layout/layers.ts'
import { layout, type NetworkLayout } from '../engines/layout/layout.ts'
import { MAX_ROWS } from '../envs/contract/options/max-rows.ts'
import type { HyperValue, LearnerSettings } from '../ports/learner-settings.ts'
import { assignedName, assignment, flag } from '../util/advice.ts'
import { byteSize } from '../util/byte-size.ts'
import { GrapevineError } from '../util/errors.ts'
import { momentsOf, resolveHyperparameters } from './hyperparameters.ts'
import { MAX_ROLLOUT_STEPS } from './limits.ts'
import { isConvolutional } from './networks/pictures.ts'
import { sequencesOf } from './networks/tables.ts'
import { replayBytes, requireReplayFits } from './replay/size.ts'

const FLOAT_BYTES = Float32Array.BYTES_PER_ELEMENT

/** The floats per rollout step besides the observation: action, reward, log-probability, value, advantage and return. */
const STEP_FLOATS = 6

/**
 * The engine keeps ROW_MATRICES activation matrices [rows, units] for each sample of a table observation (docs/networks.md), and holds
 * those of at least LEAST_ROW_SAMPLES samples at once.
 */
const ROW_MATRICES = 6
const LEAST_ROW_SAMPLES = 4

type Sized = Pick<LearnerSettings, 'network'> & {
  readonly algorithm: Pick<LearnerSettings['algorithm'], 'id' | 'hyperparameters' | 'observationBytes'>
}

/** The peer that would run the learner. */
export interface Holder extends Pick<LearnerSettings, 'engine' | 'actors'> {
  /** Null if the user gave no limit. */
  readonly memoryLimitBytes: number | null
  /** A peer that stops after a number of steps fills at most that much of a replay buffer. */
  readonly until: { readonly kind: string; readonly steps?: number; readonly total?: number }
}

/** One thing that takes memory. `smaller` names the settings that reduce its size. */
interface Use {
  readonly what: string
  readonly smaller: string
  /** Advice that replaces "lower `smaller`" in the message, if no setting reduces the size. */
  readonly advice?: string
  readonly bytes: number
}

/** The hyperparameters that are sizes; those that an algorithm lacks are absent. */
interface Sizes {
  readonly environments: number
  readonly rolloutLength: number
  readonly batchSize?: number
  readonly replayCapacity?: number
  readonly workers?: number
  readonly policyLag?: number
  readonly inlineLag?: number
}

interface Misfit extends Pick<Use, 'advice'> {
  /** Text that continues "This run", with the size and the limit. */
  readonly reason: string
  /** The settings that reduce the size. */
  readonly smaller: string
  /** Whether the exceeded limit is this peer's memory limit, which the user can raise. */
  readonly isOfPeer: boolean
}

/**
 * Checks a new run. Throws `too_much_memory` with the size, the limit and the settings to lower. Also passes on the errors of
 * `whyTooLarge`.
 */
export function requireFits(learner: Sized, holder: Holder, machineBytes?: number): void {
  refuse(whyTooLarge(learner, holder, machineBytes))
}

/** The part of `requireFits` that needs no environment, so that settings can be refused before anything starts. */
export function requireRolloutFits(algorithm: Sized['algorithm']): void {
  refuse(whyTooLong({ algorithm }))
}

function refuse(misfit: Misfit | null): void {
  if (misfit === null) return
  const { advice = `lower ${assignedName(misfit.smaller)}` } = misfit
  const instead = misfit.isOfPeer ? `, or raise ${flag('max-memory')} if the machine has more` : ''
  throw new GrapevineError('too_much_memory', 'local', `This run ${misfit.reason}; ${advice}${instead}.`)
}

/**
 * Returns why the learner cannot fit, or null if it may. `machineBytes`, if known, is the peer's limit when the user gave none. Throws
 * `replay_memory` or `bad_network` for a part that exceeds its own limit.
 */
export function whyTooLarge(learner: Sized, holder: Holder, machineBytes?: number): Misfit | null {
  const tooLong = whyTooLong(learner)
  if (tooLong !== null) return tooLong
  const { inEngine, beside } = footprint(learner, holder)
  const ofEngine = over(inEngine, ENGINES[holder.engine].addressableBytes, false)
  return ofEngine ?? over([...inEngine, ...beside], holder.memoryLimitBytes ?? machineBytes ?? Number.POSITIVE_INFINITY, true)
}

function whyTooLong(learner: Pick<Sized, 'algorithm'>): Misfit | null {
  const { environments, rolloutLength } = sizesOf(learner)
  const steps = environments * rolloutLength
  if (steps <= MAX_ROLLOUT_STEPS) return null
  const size = `${environments} environments x ${rolloutLength} = ${counted(steps)} steps (at least ${byteSize(steps * (1 + STEP_FLOATS) * FLOAT_BYTES)})`
  const reason = `has rollouts of ${size}, over the limit of ${counted(MAX_ROLLOUT_STEPS)} steps`
  return { reason, smaller: 'environments or rolloutLength', isOfPeer: false }
}

/** Lists what takes memory: `inEngine` within the neural network engine, whose address space may be limited, and `beside` outside it. */
export function footprint(
  learner: Sized,
  { actors, until }: Holder,
): { readonly inEngine: readonly Use[]; readonly beside: readonly Use[] } {
  const { environments, rolloutLength, batchSize, replayCapacity, workers, inlineLag, policyLag = 0 } = sizesOf(learner)
  const network = layout(learner.network)
  const { inputSize, parameterCount } = network
  const steps = environments * rolloutLength
  const isOffPolicy = replayCapacity !== undefined
  // A3C has one rollout per worker, or per actor thread if it has threads.
  const rollouts = workers === undefined ? 1 + policyLag : actors > 0 ? actors : workers
  const minibatch = batchSize === undefined ? steps : isOffPolicy ? batchSize : Math.min(batchSize, steps)
  const rows = Math.max(minibatch, environments, network.memory === null ? 0 : rolloutLength)
  const laggingPolicies = inlineLag === undefined || actors > 0 ? 0 : inlineLag + 1
  // Parameters and gradient, the optimiser's moments, and a target network.
  const copies = 2 + momentsOf(learner.algorithm.id, learner.algorithm.hyperparameters).length + Number(isOffPolicy) + laggingPolicies
  const isWhole = learner.network.critics?.heads.some(({ layers }) => layers.some((layer) => 'batchNorm' in layer)) === true
  // A Sequence observation is stored padded to its largest number of rows, so lowering that number saves memory too.
  const orRows = (names: string) => (sequencesOf(learner.network).length > 0 ? `${MAX_ROWS}, ${names}` : names)
  const inEngine: Use[] = [
    {
      what: `${copies} copies of ${counted(parameterCount)} parameters`,
      smaller: laggingPolicies > 2 ? 'inlineLag or layers' : 'layers',
      bytes: copies * parameterCount * FLOAT_BYTES,
    },
    {
      what: `the activations of a batch of ${counted(rows)}`,
      smaller: orRows(
        `${batchSize === undefined ? 'environments, rolloutLength' : rows === minibatch ? 'batchSize' : 'environments'} or layers`,
      ),
      bytes: rows * (inputSize + activationsOf(network)) * FLOAT_BYTES,
    },
    ...rowLayers(network, Math.min(rows, LEAST_ROW_SAMPLES), false),
    ...(network.critics === null ? [] : rowLayers(network.critics, isWhole ? rows : Math.min(rows, LEAST_ROW_SAMPLES), isWhole)),
  ]
  // An on-policy algorithm with minibatches keeps a camera's frames as they came. The others give their network a whole rollout of floats.
  const keepsFrames = !isOffPolicy && batchSize !== undefined && isConvolutional(learner.network)
  const stepBytes = (keepsFrames && learner.algorithm.observationBytes) || inputSize * FLOAT_BYTES
  const rollout = {
    what: `${rollouts === 1 ? 'a rollout' : `${rollouts} rollouts`} of ${counted(steps)} steps`,
    smaller: orRows('environments or rolloutLength'),
    bytes: rollouts * (steps * stepBytes + (2 * environments * inputSize + steps * STEP_FLOATS) * FLOAT_BYTES),
  }
  if (!isOffPolicy) return { inEngine, beside: [rollout] }
  const stored = {
    capacity: replayCapacity,
    observationBytes: learner.algorithm.observationBytes ?? inputSize * FLOAT_BYTES,
    hindsight: learner.algorithm.hyperparameters.hindsight,
  }
  requireReplayFits(stored)
  const capacity = Math.min(replayCapacity, until.steps ?? until.total ?? replayCapacity)
  const replay = {
    what: `a replay buffer of ${counted(capacity)} steps`,
    smaller: sequencesOf(learner.network).length > 0 ? `${MAX_ROWS} or replayCapacity` : 'replayCapacity',
    bytes: replayBytes({ ...stored, capacity }),
  }
  return { inEngine, beside: [rollout, replay] }
}

/**
 * The memory of the layers that the rows of each table observation share. `isWhole` is true with batch normalisation, which needs all
 * `samples` of a batch at once.
 */
function rowLayers({ parts }: Pick<NetworkLayout, 'parts'>, samples: number, isWhole: boolean): Use[] {
  return parts.flatMap(({ table }) => {
    if (table === null) return []
    const smaller = [...(table.isSequence ? [MAX_ROWS] : []), ...(isWhole ? ['batchSize'] : [])].join(' or ')
    return {
      what: `the layers of a table of ${counted(table.rows)} rows`,
      smaller: smaller || 'the rows of the observation',
      ...(smaller === '' && {
        advice: `give the observation fewer rows, or read it with dense layers (${assignment('observationLayout', 'flat')})`,
      }),
      bytes: samples * table.rows * ROW_MATRICES * table.units * FLOAT_BYTES,
    }
  })
}

function sizesOf({ algorithm: { id, hyperparameters } }: Pick<Sized, 'algorithm'>): Sizes & Readonly<Record<string, HyperValue>> {
  return resolveHyperparameters(id, hyperparameters)
}

/** The number of floats in all layers' activations for one observation. */
export function activationsOf({ parts, torso, heads, critics }: NetworkLayout): number {
  const layers = [...parts, { layers: torso }, ...heads].flatMap((chain) => chain.layers)
  return layers.reduce((sum, layer) => sum + outputSize(layer), critics === null ? 0 : activationsOf(critics))
}

function over(uses: readonly Use[], limit: number, isOfPeer: boolean): Misfit | null {
  const bytes = uses.reduce((sum, use) => sum + use.bytes, 0)
  if (bytes <= limit) return null
  const largest = uses.reduce((most, use) => (use.bytes > most.bytes ? use : most))
  const size = `${byteSize(bytes)} of memory (${byteSize(largest.bytes)} for ${largest.what})`
  const whose = isOfPeer ? 'for this peer' : 'that the engine wasm can address'
  return {
    reason: `needs at least ${size}, over the limit of ${byteSize(limit)} ${whose}`,
    smaller: largest.smaller,
    ...(largest.advice && { advice: largest.advice }),
    isOfPeer,
  }
}

function counted(count: number): string {
  return count.toLocaleString('en-US')
}
