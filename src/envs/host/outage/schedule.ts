/** Decides which failures of an environment are worth waiting out, and how long to pause before each attempt to make it again. */
import { GrapevineError } from '../../../util/errors.ts'
import { OUTAGE_MS, OUTAGE_PAUSE_MS, OUTAGE_PAUSE_SHARE } from '../../contract/limits.ts'

/** The errors with which an environment fails to step, reset, be created or be imported. */
const FAILURES = ['environment_failed', 'environment_module', 'python_package_missing']

/**
 * Whether time may mend `error`. That is not so if a new instance could not help (`isFinal`), or if the environment still steps and only
 * finishes no episode (`stillSteps`).
 */
export function mayPass(error: unknown): error is GrapevineError {
  return error instanceof GrapevineError && FAILURES.includes(error.code) && error.data.isFinal !== true && error.data.stillSteps !== true
}

/** The milliseconds to pause before the next attempt, after `waitedMs` of waiting. Null means that the environment is given up. */
export function nextPauseMs(waitedMs: number): number | null {
  if (waitedMs >= OUTAGE_MS) return null
  const { least, most } = OUTAGE_PAUSE_MS
  return Math.max(least, Math.min(most, OUTAGE_PAUSE_SHARE * waitedMs, OUTAGE_MS - waitedMs))
}
