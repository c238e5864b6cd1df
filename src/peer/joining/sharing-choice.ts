/**
 * `--share-experience auto`, the default of PPO on a task that nobody tuned: whether the peers of a new run collect rollouts together, decided
 * when it is founded. They do where they know each other, two would learn much sooner than one, and a line to other machines carries what they see.
 * Each peer then goes on judging it (sharing/worth.ts).
 */
import { hasMemory } from '../../learn/presets/without-preset.ts'
import { sharingFault } from '../../learn/sharing/sharing.ts'
import { forecastText, timesSooner } from '../../observe/forecast.ts'
import type { Founding } from '../../settings/founding.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { MAX_EXPERIENCE_BYTES } from '../../wire/limits.ts'
import { LEAST_TIMES_SOONER, LEAST_UNASKED_STEP_MS, MAX_SHARED_BYTES_PER_SECOND } from './limits.ts'

/** What one peer alone needs for its task here. */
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

/** Tries the task of a founding for a moment; null: it failed in that moment, which its learner will tell. */
export type TimeTask = (found: Founding, settings: PeerSettings) => Promise<TaskTimes | null>

/** The same settings where nothing is left to decide. */
export async function withSharingChosen(settings: PeerSettings, timeTask: TimeTask): Promise<PeerSettings> {
  const { run } = settings
  if (!('found' in run) || run.found.undecided === undefined) return settings
  const why = impossible(run.found, settings)
  return why === null ? withSharingBy(await timeTask(run.found, settings), settings) : decided(settings, { against: why })
}

/** By these times; null: they are not known, and each peer collects for itself. */
export function withSharingBy(times: TaskTimes | null, settings: PeerSettings): PeerSettings {
  const { run } = settings
  if (!('found' in run) || run.found.undecided === undefined) return settings
  if (times === null) return decided(settings, { against: 'how long a step takes is not known' })
  const why = against(times, run.found, settings)
  return decided(settings, why === null ? times : { against: why })
}

function decided(settings: PeerSettings, outcome: TaskTimes | { readonly against: string }): PeerSettings {
  const { undecided, unasked: _, ...found } = (settings.run as { readonly found: Founding }).found
  if ('against' in outcome)
    return { ...settings, run: { found: { ...found, sharing: `peers average, and each collects for itself: ${outcome.against}` } } }
  const sharing = `peers collect together; ${forecastText(outcome.collecting, 1)}`
  return { ...settings, run: { found: { ...found, ...undecided, experienceShare: 1, sharesWhilePaying: true, sharing } } }
}

/** What rules it out whatever the task takes; null: nothing. */
function impossible(found: Founding, { networkModule }: PeerSettings): string | null {
  if (networkModule !== null) return 'how long a model of your own takes is not known'
  if (hasMemory(found)) return 'experience of a network with a memory cannot be shared'
  return sharingFault(found.algorithm, found.hyperparameters, 1) === null ? null : `${found.algorithm} cannot do otherwise`
}

/** What speaks against collecting together; null: nothing. Trust comes last, so that it is named only where it would help. */
function against(times: TaskTimes, { unasked }: Founding, { listen, trust }: PeerSettings): string | null {
  const { stepMs, collecting, bytesPerSecond, partBytes } = times
  const step = `a step takes ${Number(stepMs.toPrecision(2))} ms`
  if (timesSooner(collecting, 1) < LEAST_TIMES_SOONER) return `${step}, and updates most of the time`
  if (unasked && stepMs < LEAST_UNASKED_STEP_MS) return `${step} only (--share-experience auto tries it all the same)`
  if (partBytes > MAX_EXPERIENCE_BYTES) return 'observations are too large to pass on'
  if (bytesPerSecond > MAX_SHARED_BYTES_PER_SECOND && !listen.every(isLoopback))
    return `what one sees takes ${Math.ceil((8 * bytesPerSecond) / 1e6)} Mbit/s to each of the others`
  return trust ? null : 'only peers that know each other share experience (--trust)'
}
