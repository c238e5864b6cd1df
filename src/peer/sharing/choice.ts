/**
 * `--share-experience auto` when a run is created: its trusted peers pool their rollouts where two would learn much sooner than one,
 * and a link between machines carries the observations. Each peer then keeps checking whether that pays (worth.ts).
 */

import { sourceOf } from '../../envs/source.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { sharingFault } from '../../learn/sharing-support.ts'
import { hasMemory } from '../../learn/task-plan.ts'
import type { NewRun } from '../../settings/new-run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { MAX_EXPERIENCE_BYTES } from '../../wire/limits.ts'
import { LEAST_ROUND_WORK, LEAST_UNASKED_STEP_MS, MAX_SHARED_BYTES_PER_SECOND, ROUNDS_TIMES_SOONER } from './limits.ts'
import type { RunReason, SharingMode } from './mode.ts'
import { couldPay, timesSooner } from './worth.ts'

/** What one peer alone needs for its environment on this machine. */
export interface TaskTimes {
  /** Milliseconds of one environment step. */
  readonly stepMs: number
  /** Share of the time that goes into environments. */
  readonly collecting: number
  /** What others are sent of the steps of a second. */
  readonly bytesPerSecond: number
  /** Of one part of a rollout, at most; 0 where transitions are passed on. */
  readonly partBytes: number
}

/** Times the environment and the updates of a new run for a moment; null: the environment failed, which its learner will report. */
export type TimeTask = (newRun: NewRun, settings: PeerSettings) => Promise<TaskTimes | null>

/** The same settings where nothing is left to decide. */
export async function withSharingChosen(settings: PeerSettings, timeTask: TimeTask): Promise<PeerSettings> {
  const { run } = settings
  if (!('newRun' in run) || run.newRun.undecided === undefined) return settings
  const reason = ruledOut(run.newRun, settings)
  if (reason !== null) return decided(settings, run.newRun, { kind: 'none', reason })
  // Agents step when their program likes, which only the run itself shows.
  if (sourceOf(run.newRun.environment).kind === 'program')
    return decided(settings, run.newRun, { kind: 'pooled', when: 'auto', reason: { code: 'driven' } })
  return withSharingBy(await timeTask(run.newRun, settings), settings)
}

/** By these times; null: they are not known, and rollouts are not shared. */
export function withSharingBy(times: TaskTimes | null, settings: PeerSettings): PeerSettings {
  const { run } = settings
  if (!('newRun' in run) || run.newRun.undecided === undefined) return settings
  if (times === null) return decided(settings, run.newRun, { kind: 'none', reason: { code: 'not_timed' } })
  const reason = against(times, run.newRun, settings)
  if (reason !== null) return decided(settings, run.newRun, { kind: 'none', reason })
  return decided(settings, run.newRun, { kind: 'pooled', when: 'auto', reason: { code: 'slow_steps', collecting: times.collecting } })
}

/**
 * Whether a new run has rounds with a common start: by default where it shares no experience and a round outlasts a message. With one update a
 * rollout, a longer step does what a higher learning rate does, so such a run has them only where its learning rate does not rise with the peers.
 */
export function takesRounds(newRun: NewRun, hyperparameters: NewRun['hyperparameters'], parameterCount: number): boolean {
  const { rounds, sharing, algorithm, period, rate } = newRun
  if (rounds !== 'default' || sharing.kind !== 'none') return rounds === 'asked'
  const { environments, rolloutLength, epochs } = hyperparameters
  const passes = algorithmNamed(algorithm).shrinks ? Number(epochs) : rate === null ? period : 0
  return Number(environments) * Number(rolloutLength) * passes * parameterCount >= LEAST_ROUND_WORK
}

function decided(settings: PeerSettings, { undecided, ...newRun }: NewRun, sharing: SharingMode): PeerSettings {
  return { ...settings, run: { newRun: { ...newRun, ...(sharing.kind === 'pooled' ? undecided?.ifPooled : {}), sharing } } }
}

/** What rules pooling out without timing anything; null: nothing. */
function ruledOut(newRun: NewRun, { networkModule }: PeerSettings): RunReason | null {
  if (networkModule !== null) return { code: 'custom_model' }
  if (hasMemory(newRun)) return { code: 'recurrent' }
  return sharingFault(newRun.algorithm, newRun.hyperparameters, 1) === null ? null : { code: 'algorithm', algorithm: newRun.algorithm }
}

/** What speaks against pooling; null: nothing. */
function against(times: TaskTimes, { undecided, rounds }: NewRun, { listen, mdns, hosts, rendezvous }: PeerSettings): RunReason | null {
  const { stepMs, collecting, bytesPerSecond, partBytes } = times
  const roundsGainMore = rounds !== undefined && undecided?.asked !== true && timesSooner(collecting, 1) < ROUNDS_TIMES_SOONER
  if (!couldPay(collecting) || roundsGainMore) return { code: 'slow_updates', stepMs }
  if (undecided?.asked !== true && stepMs < LEAST_UNASKED_STEP_MS) return { code: 'fast_steps', stepMs }
  if (partBytes > MAX_EXPERIENCE_BYTES) return { code: 'large_observations' }
  const isNear = mdns || hosts !== undefined || rendezvous !== undefined
  const fits = listen.every(isLoopback) || bytesPerSecond <= MAX_SHARED_BYTES_PER_SECOND[isNear ? 'lan' : 'internet']
  return fits ? null : { code: 'bandwidth', bytesPerSecond }
}
