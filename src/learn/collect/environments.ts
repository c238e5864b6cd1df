/** Creates the wrapped environments that a learner's settings name. */

import { hasTrials } from '../../envs/contract/options/trials.ts'
import type { FaultTeller, VectorEnvironment } from '../../envs/contract/types.ts'
import { created } from '../../envs/host/fault-texts.ts'
import { Outage, type Waiting } from '../../envs/host/outage/outage.ts'
import type { Supervision } from '../../envs/host/supervisor.ts'
import { ATTRIBUTES_FILE, takesAttributes } from '../../envs/identity/attributes.ts'
import { usedFor } from '../../envs/identity/role.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { makeInstances } from '../../envs/placement.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { wrapFor } from '../../envs/wrappers/upgrade-images.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { ActorLife } from './actors.ts'
import { splitOf, type TrainingVector } from './lanes.ts'
import type { Tempo } from './tempo.ts'

/** The `Outage` for a thread's training environments. Undefined if they are not waited for, or are built in and so depend on nothing. */
export function outageOf({ environment: { id }, waitsOutOutages }: LearnerSettings, waiting: Waiting | undefined): Outage | undefined {
  const { kind } = sourceOf(id)
  return waitsOutOutages && waiting && kind !== 'builtin' && kind !== 'program' ? new Outage(id, waiting) : undefined
}

/**
 * Creates `count` environments as one vector. With `faults`, instances that throw are recreated, and with its `outage` they are waited for
 * if that does not help. If several workers step the vector, it is split into lanes (sets of rows that step at their own pace), unless the
 * run is deterministic or the environments save their state. If `running` is given, that existing vector is wrapped and no environment is
 * created. Throws the errors of the registry and the wrappers, and `network_mismatch`.
 */
export function makeEnvironments(
  settings: LearnerSettings,
  count: number,
  faults?: Supervision,
  moments?: WrappedVector['moments'],
  running?: VectorEnvironment,
): TrainingVector {
  const { environment, network, wrappers, deterministic } = settings
  const { id } = environment
  const { input } = network
  const options = usedFor(id, trainingOptions(settings), { ...settings.files, role: settings.observes ? 'check' : 'train' })
  const inner = running ?? created(id, () => makeInstances(environment, count, options, faults, workersEach(settings)))
  const training = { warn: faults?.warn ?? ((): void => undefined) }
  const made = {
    ...wrapFor(input, inner, wrappers, moments, training),
    resized: hasTrials(options) ? undefined : inner.resized,
    ...(inner.hasAnswer && { hasAnswer: inner.hasAnswer.bind(inner) }),
  }
  const { shape } = made.observationSpace
  if (shape.length === input.length && shape.every((size, i) => size === input[i])) {
    // Hindsight replay reads each step's infos from the whole vector, which is therefore not split into lanes.
    if (settings.algorithm.hyperparameters.hindsight === true)
      return { ...made, goalInfo: (row) => inner.goalInfo?.(row), keepsTerminal: true }
    // A lane cannot reset single rows, which the wrapper timeLimit needs, and lanes have no common step at which their state could be
    // saved.
    const inLockStep =
      deterministic || made.begin === undefined || made.saveState !== undefined || wrappers.some((use) => use.id === 'timeLimit')
    if (inner.lanes === undefined || inLockStep) return made
    return { ...made, split: splitOf(inner, inner.lanes, made, (lane) => wrapFor(input, lane, wrappers, made.moments, training)) }
  }
  made.close()
  throw new GrapevineError(
    'network_mismatch',
    'local',
    `The network takes observations of shape [${input}], but ${findEnvironment(id).id} gives [${shape}].`,
    { input, shape },
  )
}

/**
 * Gives the environments of a new size what the screen and the penalty for faults have learned in the `earlier` ones. A new screen would
 * miss an episode that runs away in its first steps.
 */
export function inheritMemory(made: TrainingVector, earlier: TrainingVector): void {
  const steppedOf = (vector: TrainingVector): readonly WrappedVector[] => vector.split?.vectors ?? [vector]
  const sources = steppedOf(earlier)
  for (const [lane, { screen, faultAccount }] of steppedOf(made).entries()) {
    const source = sources[lane] ?? sources[0]!
    screen?.restoreRanges(source.screen!.saveRanges())
    faultAccount?.totals.set(source.faultAccount!.totals)
  }
}

/** The number of worker threads or processes that step the environments of one shard. */
export function workersEach({ machine }: LearnerSettings): number {
  const { workers = 1, shards = 1 } = machine ?? {}
  return workers / shards
}

/** The environment's options, plus the file through which training instances receive `set_attr`. */
export function trainingOptions({ environment, attributesFile, modules }: LearnerSettings): Readonly<Record<string, unknown>> {
  return attributesFile && takesAttributes(environment.id, modules.length > 0)
    ? { ...environment.options, [ATTRIBUTES_FILE]: attributesFile }
    : environment.options
}

/** `makeEnvironments` for an actor thread: each step sends a heartbeat, and faults are reported through `life`. */
export function livingEnvironments(settings: LearnerSettings, count: number, life: ActorLife, warn?: FaultTeller['warn']): TrainingVector {
  const tell = (message: string) => life.tell(message)
  const environment = makeEnvironments(settings, count, { first: 0, tell, outage: life.outage, ...(warn && { warn }) })
  return watchedEnvironments(environment, { begin: () => undefined, end: () => life.beat() })
}

/** Callbacks around each environment step, so that another thread can follow the progress and detect a hang. */
export interface StepWatch {
  /** Slows a rollout down, or ends it early. Absent if neither can happen. */
  readonly tempo?: Tempo | undefined
  /** Absent if this thread must not block while its environment is away. */
  readonly waiting?: Waiting | undefined
  /** All environments begin a step or a reset. */
  begin(): void
  /** One environment has finished its step. Not called if all environments step as one vector. */
  stepped(): void
  /** All environments have finished a step, or a reset (`steps` is then 0). */
  end(steps: number): void
}

export function watchedEnvironments(environment: TrainingVector, watch: Omit<StepWatch, 'stepped'>): TrainingVector {
  const { count, split } = environment
  const watched = (call: () => void, steps: number): void => {
    watch.begin()
    try {
      call()
    } finally {
      watch.end(steps)
    }
  }
  if (split === undefined) {
    return {
      ...environment,
      reset: (seed, observations) => watched(() => environment.reset(seed, observations), 0),
      step: (actions, out) => watched(() => environment.step(actions, out), count),
    }
  }
  // As in the collector, a step counts once all lanes have made it.
  const made = split.vectors.map(() => 0)
  let all = 0
  const next = (): number => {
    const before = all
    watch.begin()
    try {
      const lane = split.next()
      if (made[lane]!++ === all && !made.includes(all)) all++
      return lane
    } finally {
      watch.end((all - before) * count)
    }
  }
  // `next` may return a late lane that has not finished its step. The lane's `step` then waits for the result, so that wait is watched too.
  const vectors = split.vectors.map(
    (lane): WrappedVector => ({ ...lane, step: (actions, out) => watched(() => lane.step(actions, out), 0) }),
  )
  return { ...environment, split: { vectors, next, reset: (seed) => watched(() => split.reset(seed), 0) } }
}
