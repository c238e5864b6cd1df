/**
 * Finds what went otherwise than a simulation was asked to: steps of its scenario that did not happen, and environments or learners that
 * failed. Each is a warning, or with `strict` an error.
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

/** The most steps that a warning names. The result lists them all. */
const MOST_NAMED = 5

export function errorOf({ code, message }: SimulationWarning, missedFaults: readonly MissedFault[] = []): GrapevineError {
  return new GrapevineError(ERRORS[code], 'local', message, { missedFaults })
}

/** One warning for each kind of failure that an honest peer has had. An attack may ruin the attacker's own replica. */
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

/** The run ended after `seconds`. If it `isStuck`, it ended because no peer could make another step. */
export function missedWarning(
  missed: readonly MissedFault[],
  scenario: readonly ScenarioStep[],
  { seconds, isStuck }: { readonly seconds: number; readonly isStuck: boolean },
): SimulationWarning {
  const named = missed.slice(0, MOST_NAMED).map((fault) => `step ${fault.step} (${stepText(scenario[fault.step - 1]!)}) ${missText(fault)}`)
  const more = missed.length > MOST_NAMED ? `; and likewise ${missed.length - MOST_NAMED} more` : ''
  const hasTimes = missed.some(({ step, never }) => never === 'began' && typeof scenario[step - 1]!.at === 'number')
  const [cause, advice] = isStuck
    ? ['every peer was down or paused', 'Leave one peer running, or give the step that ends the outage a time in seconds']
    : [
        'the run ended',
        `${hasTimes ? 'Give times as shares of the run, such as 25%' : 'Let the faults end sooner'}, or make the run longer with more steps, more rounds or a longer update time`,
      ]
  const message = `The scenario did not happen in full, because ${cause} after ${spanText(1_000 * seconds)} of virtual time: ${named.join('; ')}${more}. ${advice}.`
  return { code: 'fault_missed', message }
}

function stepText(step: ScenarioStep): string {
  return `${step.do} at ${spanText(step.at)}${'for' in step && step.for !== undefined ? ` for ${spanText(step.for)}` : ''}`
}

function missText({ do: kind, never }: MissedFault): string {
  return never === 'ended' && ['crash', 'restart', 'resume'].includes(kind) ? 'never ended, as a peer did not come back' : `never ${never}`
}

function spanText(span: Span): string {
  return typeof span === 'number' ? `${Number((span / 1_000).toPrecision(4))} s` : `${span.percent}%`
}
