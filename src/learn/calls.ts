/**
 * The calls that a learner answers between two updates. They are dispatched by name, whether the learner runs in its own thread or in the
 * caller's. A new call needs only its signature in the Learner port, and one line each in `CalledByName` and `answersOf`.
 */
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import type { LearnerCalls, LearnerDescription } from '../ports/learner.ts'
import type { MomentMix, Replica, Snapshot } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import { requireLength } from '../util/shapes.ts'
import type { LearnerCore, SnapshotTarget } from './learner-core.ts'

/**
 * The part of LearnerCore that calls and the update loop use. The simulator substitutes a core that does not learn when it benchmarks
 * averaging alone, and that core leaves out the calls that concern learning.
 */
export type PacedCore = Pick<
  LearnerCore,
  | ('snapshot' | 'mix' | 'transitions' | 'adopt' | 'saveState' | 'restoreState')
  | 'description'
  | 'hasTarget'
  | 'updates'
  | 'steps'
  | 'exhausted'
  | 'solved'
  | 'version'
  | 'scheduleSteps'
  | 'update'
  | 'progress'
  | 'optimiserSteps'
  | 'normalisers'
  | 'dispose'
> &
  Partial<Pick<LearnerCore, Exclude<CallName, keyof Pacer> | 'member' | 'population' | 'rolloutFraction' | 'takeArrivalsWith'>>

export type CallName = keyof LearnerCalls
export type CallArguments<Name extends CallName> = Parameters<LearnerCalls[Name]>
export type CallAnswer<Name extends CallName> = Awaited<ReturnType<LearnerCalls[Name]>>

/**
 * The calls that deliver other peers' parameter changes and normaliser statistics. A peer that averages by gossip also answers them in the
 * middle of an iteration (`LearnerCore.takeArrivalsWith`).
 */
export const ARRIVING: readonly string[] = ['mix', 'mergeNormalisers'] satisfies CallName[]

/** A base class that routes all of a learner's calls through the one method `call`. */
export abstract class CalledByName implements LearnerCalls {
  readonly run = this.#named('run')
  readonly hold = this.#named('hold')
  readonly snapshot = this.#named('snapshot')
  readonly mix = this.#named('mix')
  readonly mergeNormalisers = this.#named('mergeNormalisers')
  readonly setRateFactor = this.#named('setRateFactor')
  readonly setOthersSteps = this.#named('setOthersSteps')
  readonly setRunTime = this.#named('setRunTime')
  readonly raiseVersion = this.#named('raiseVersion')
  readonly shortenSchedules = this.#named('shortenSchedules')
  readonly continueSchedules = this.#named('continueSchedules')
  readonly transitions = this.#named('transitions')
  readonly restartEpisodeWindow = this.#named('restartEpisodeWindow')
  readonly setShrink = this.#named('setShrink')
  readonly setDivision = this.#named('setDivision')
  readonly offerExperience = this.#named('offerExperience')
  readonly takeExperience = this.#named('takeExperience')
  readonly release = this.#named('release')
  readonly search = this.#named('search')
  readonly adopt = this.#named('adopt')
  readonly saveState = this.#named('saveState')
  readonly restoreState = this.#named('restoreState')

  protected abstract call<Name extends CallName>(name: Name, args: CallArguments<Name>): Promise<CallAnswer<Name>>

  #named<Name extends CallName>(name: Name): LearnerCalls[Name] {
    return ((...args: CallArguments<Name>) => this.call(name, args)) as LearnerCalls[Name]
  }
}

/** Controls a core's update loop. `hold` pauses the loop between two updates, and `holding` says whether it is paused. */
export interface Pacer {
  holding(): boolean
  run(): void
  hold(): void
  release(): void
}

export type Answers = { readonly [Name in CallName]: (...args: CallArguments<Name>) => CallAnswer<Name> }

/** Implements each call on `core`. `allocate` creates the snapshot arrays once; every later snapshot reuses them. */
export function answersOf(core: PacedCore, pacer: Pacer, allocate: (length: number) => Float32Array): Answers {
  const { description, hasTarget } = core
  const { parameterCount, moments: kinds } = description
  let memory: Required<SnapshotTarget> | null = null
  return {
    run: () => pacer.run(),
    hold: () => pacer.hold(),
    snapshot() {
      memory ??= {
        parameters: allocate(parameterCount),
        target: hasTarget ? allocate(parameterCount) : null,
        moments: kinds === undefined ? null : allocate(kinds.length * parameterCount),
      }
      core.snapshot(memory)
      const { parameters, target, moments: values } = memory
      const { version, scheduleSteps: steps, optimiserSteps } = core
      const { own, all } = core.normalisers()
      const replica = { parameters, target, version, steps, normalisers: all, ownNormalisers: own }
      return values === null ? replica : { ...replica, moments: { steps: optimiserSteps, values } }
    },
    mix(delta, moments) {
      requireMix(description, delta, moments)
      core.mix(delta, moments)
    },
    mergeNormalisers: (others) => core.mergeNormalisers?.(others),
    setRateFactor: (factor) => core.setRateFactor?.(factor),
    setOthersSteps: (others) => core.setOthersSteps?.(others),
    setRunTime: (ms) => core.setRunTime?.(ms),
    raiseVersion: (version) => core.raiseVersion?.(version),
    shortenSchedules: (share) => core.shortenSchedules?.(share),
    continueSchedules: (horizon) => core.continueSchedules?.(horizon),
    transitions: () => core.transitions(),
    restartEpisodeWindow: () => core.restartEpisodeWindow?.(),
    setShrink: (times) => core.setShrink?.(times),
    setDivision: (division) => core.setDivision?.(division),
    offerExperience: (most) => core.offerExperience?.(most) ?? null,
    takeExperience: (sender, experience) => core.takeExperience?.(sender, experience) ?? false,
    release: () => pacer.release(),
    search: (call) => core.search?.(call) ?? null,
    adopt(replica) {
      requireHolding(pacer)
      requireReplica(replica, parameterCount)
      core.adopt(replica)
    },
    saveState: (options) => core.saveState(options),
    restoreState(state) {
      requireHolding(pacer)
      core.restoreState(state)
    },
  }
}

export function answer<Name extends CallName>(answers: Answers, name: Name, args: CallArguments<Name>): CallAnswer<Name> {
  const does = answers[name] as (...args: CallArguments<Name>) => CallAnswer<Name>
  return does(...args)
}

/** Adds `deltas` to the parameters of `snapshot`, in place. They are the averaging steps that the learner has not applied yet. */
export function withWaiting<Copy extends Pick<Snapshot, 'parameters'>>(snapshot: Copy, deltas: readonly Float32Array[]): Copy {
  for (const delta of deltas) arrayMaths().axpy(snapshot.parameters, 1, delta)
  return snapshot
}

function requireHolding(pacer: Pacer): void {
  if (!pacer.holding())
    throw new GrapevineError('not_holding', 'local', 'A replica can only be replaced while the learner is paused; call hold() first.')
}

/** Throws the GrapevineError `shape` unless the vectors of an averaging step have the lengths in the learner's description. */
export function requireMix({ parameterCount, moments = [] }: LearnerDescription, delta: Float32Array, mixed: MomentMix | undefined): void {
  requireLength('delta', delta, parameterCount)
  if (mixed !== undefined) requireLength('delta of moments', mixed.delta, moments.length * parameterCount)
}

function requireReplica(replica: Replica, parameterCount: number): void {
  requireLength('parameters', replica.parameters, parameterCount)
  if (replica.target !== null) requireLength('target', replica.target, parameterCount)
}
