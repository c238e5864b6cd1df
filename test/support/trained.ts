/** Whole entries of a ledger, for the tests of its views. */
import type { Entry, Heartbeat, Report } from '../../src/ports/ledger.ts'

/** The entry of a peer that has trained for `seconds`. By default, it began with its run and has left. */
export function trained(
  name: string,
  steps: number,
  seconds: number,
  more: Partial<Heartbeat & Report & Pick<Entry, 'runSeconds'>> = {},
): Entry {
  const { state = 'left', stepsPerSecond = null, returnMean = 1, savedSteps = null, warnings = [], runSeconds = seconds } = more
  const sent = { incarnation: 1, clockMs: 0 }
  const unknown = { successRate: null, fastestStepsPerSecond: null, secondsLeft: null, spans: [] }
  return {
    ...{ steps, seconds, runSeconds, aloneStepsPerSecond: 0, name: { incarnation: 1, text: name } },
    heartbeat: { ...sent, state, stepsPerSecond, returnMean },
    report: { ...sent, ...unknown, isTraining: state === 'running', savedSteps, warnings },
  }
}
