/**
 * Finds where a simulation did not go as requested: steps of its scenario that did not happen, and environments or learners that failed.
 * Each finding is a warning, or with `strict` an error.
 */
import { GrapevineError, messageOf } from '../util/errors.ts'
import type { MissedFault } from './faults.ts'
import type { SimulatedNode } from './node.ts'
import type { ScenarioStep } from './scenario.ts'
import type { Span } from './units.ts'

export interface SimulationWarning {
  readonly code: 'fault_missed' | 'actor_restarted' | 'learner_failed'
  readonly message: string
}

/** The code of the GrapevineError that each warning becomes in a strict simulation. */
const ERRORS = { fault_missed: 'scenario', actor_restarted: 'environment_failed', learner_failed: 'learner_failed' } as const

/** The most scenario steps that a warning names. The simulation's result lists them all. */
const MOST_NAMED = 5

export function errorOf({ code, message }: SimulationWarning, missedFaults: readonly MissedFault[] = []): GrapevineError {
  return new GrapevineError(ERRORS[code], 'local', `${message} That is an error, because the simulation is strict.`, { missedFaults })
}

/** One warning for each kind of failure that an honest peer has had. Attackers are ignored, as an attack may ruin their own replicas. */
export function failuresOf(nodes: readonly SimulatedNode[]): SimulationWarning[] {
  const honest = nodes.filter((node) => node.honest)
  const thrown = honest.map((node) => node.environmentFault).find(Boolean)
  const failed = honest.find(({ failure }) => failure !== undefined)
  return [
    ...(thrown ? [{ code: 'actor_restarted', message: thrown } as const] : []),
    ...(failed
      ? [{ code: 'learner_failed', message: `Peer ${failed.index} stopped learning: ${messageOf(failed.failure)}` } as const]
      : []),
  ]
}

/** How a run ended. `outage` is set if it ended because no peer could make another step. */
export interface End {
  readonly seconds: number
  readonly outage: 'down' | 'down or paused' | null
}

export function missedWarning(missed: readonly MissedFault[], scenario: readonly ScenarioStep[], end: End): SimulationWarning {
  const named = missed.slice(0, MOST_NAMED).map((fault) => `step ${fault.step} (${stepText(scenario[fault.step - 1]!)}) ${missText(fault)}`)
  const more = missed.length > MOST_NAMED ? `; and likewise ${missed.length - MOST_NAMED} more` : ''
  const late = missed.filter(({ werePeersDown }) => !werePeersDown)
  const hasTimes = late.some(({ step, never }) => never === 'began' && typeof scenario[step - 1]!.at === 'number')
  const advice = late.length === 0 ? 'Move such a step before the crash, or after its end.' : endText(end, hasTimes)
  return { code: 'fault_missed', message: `The scenario did not happen in full: ${named.join('; ')}${more}. ${advice}` }
}

/** Says why the run ended, and what to change. `hasTimes` is true if a step that never began has a fixed time instead of a percentage. */
function endText({ seconds, outage }: End, hasTimes: boolean): string {
  const ended = `The run ended after ${spanText(1_000 * seconds)} of virtual time`
  if (outage !== null) {
    const instead =
      outage === 'down' ? 'or checkpoint the peers and resume them at a time in seconds' : 'or give the pause a time in seconds'
    return `${ended}, when every peer was ${outage}. Leave one peer running, ${instead}.`
  }
  const sooner = hasTimes ? 'Give times as shares of the run, such as 25%' : 'Let the faults end sooner'
  return `${ended}. ${sooner}, or make the run longer with more steps, more rounds or a longer update time.`
}

function stepText(step: ScenarioStep): string {
  return `${step.do} at ${spanText(step.at)}${'for' in step && step.for !== undefined ? ` for ${spanText(step.for)}` : ''}`
}

function missText({ do: kind, never, werePeersDown }: MissedFault): string {
  if (werePeersDown) return 'never began, as its peers were down'
  return never === 'ended' && ['crash', 'restart', 'resume'].includes(kind) ? 'never ended, as a peer did not come back' : `never ${never}`
}

function spanText(span: Span): string {
  return typeof span === 'number' ? `${Number((span / 1_000).toPrecision(4))} s` : `${span.percent}%`
}
