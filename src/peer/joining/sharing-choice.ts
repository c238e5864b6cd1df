/**
 * `--share-experience auto`: whether the peers of a new run collect rollouts together, decided when it is founded. They do where they know each other,
 * two would learn much sooner than one, and a line to other machines carries what they see. Each peer then goes on judging it
 * (sharing/worth.ts).
 */
import { hasMemory } from '../../learn/presets/without-preset.ts'
import { sharingFault } from '../../learn/sharing/sharing.ts'
import { forecastText, timesSooner } from '../../observe/forecast.ts'
import type { Founding } from '../../settings/founding.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { isLoopback } from '../../wire/address.ts'
import { LEAST_TIMES_SOONER, MAX_SHARED_BYTES_PER_SECOND } from './limits.ts'

/** What one peer alone needs for its task here. */
export interface TaskTimes {
  /** Milliseconds of one environment step. */
  readonly stepMs: number
  /** Share of the time that goes into environments. */
  readonly collecting: number
  /** What others are sent of the steps of a second. */
  readonly bytesPerSecond: number
}

/** Tries the task of a founding for a moment. */
export type TimeTask = (found: Founding, settings: PeerSettings) => Promise<TaskTimes>

/** The same settings where nothing is left to decide. */
export async function withSharingChosen(settings: PeerSettings, timeTask: TimeTask): Promise<PeerSettings> {
  const { run, trust, listen } = settings
  if (!('found' in run) || run.found.undecided === undefined) return settings
  const { undecided, ...found } = run.found
  const alone = (why: string): PeerSettings => {
    return { ...settings, run: { found: { ...found, sharing: `peers average, and each collects for itself: ${why}` } } }
  }
  if (!trust) return alone('only peers that know each other share experience (--trust)')
  if (settings.networkModule !== null) return alone('how long a model of your own takes is not known')
  if (hasMemory(found)) return alone('experience of a network with a memory cannot be shared')
  if (sharingFault(found.algorithm, found.hyperparameters, 1) !== null) return alone(`${found.algorithm} cannot do otherwise`)
  const times = await timeTask(found, settings)
  const why = against(times, listen.every(isLoopback))
  if (why !== null) return alone(why)
  const sharing = `peers collect together; ${forecastText(times.collecting, 1)}`
  return { ...settings, run: { found: { ...found, ...undecided, experienceShare: 1, sharesWhilePaying: true, sharing } } }
}

/** What speaks against collecting together; null: nothing. */
function against({ stepMs, collecting, bytesPerSecond }: TaskTimes, isHere: boolean): string | null {
  if (timesSooner(collecting, 1) < LEAST_TIMES_SOONER)
    return `a step takes ${Number(stepMs.toPrecision(2))} ms, and updates most of the time`
  if (isHere || bytesPerSecond <= MAX_SHARED_BYTES_PER_SECOND) return null
  return `what one sees takes ${Math.ceil((8 * bytesPerSecond) / 1e6)} Mbit/s to each of the others`
}
