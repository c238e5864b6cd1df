/** A run's summary in sentences. */
import { isUnsure, type RunSummary } from '../ports/summary.ts'
import { mean, plural } from './format.ts'

export type SummaryFigures = Omit<RunSummary, 'lines'>

const ENDS: Readonly<Record<string, string>> = {
  steps: 'it reached its limit of steps',
  minutes: 'its time was up',
  plateau: 'its evaluations had stopped improving',
  solved: 'it reached the threshold',
  success: 'it reached the success rate',
  failed: 'it failed',
}

/** The `reason` of a summary, for the reason of a `stopped` event. */
export function endOf(reason: string): string {
  if (reason.startsWith('reached ')) return reason.endsWith(' minutes') ? 'minutes' : 'steps'
  return Object.hasOwn(ENDS, reason) ? reason : 'stopped'
}

/** `unevaluated` continues "It was not evaluated, because ...". `taking` says how to get the best policy. */
export function summaryLines(figures: SummaryFigures, unevaluated: string, taking: string): string[] {
  const { steps, reason, improving } = figures
  const trend = improving === null ? '' : `; the return was ${improving ? 'still' : 'no longer'} rising`
  const ending = reason && [
    `The run ended after ${plural(steps, 'step')}, because ${ENDS[reason] ?? 'it was stopped'}${trend}.`,
    `Next: ${nextStep(figures, taking)}`,
  ]
  return [resultLine(figures, unevaluated), ...(ending || [])]
}

function resultLine(figures: SummaryFigures, unevaluated: string): string {
  const { source, std, episodes, randomMean, constantMean, learned } = figures
  if (figures.mean === null) return 'No episode has ended, so the return is unknown.'
  const error = episodes > 1 && std !== null ? ` ± ${mean(std / Math.sqrt(episodes))} (standard error)` : ''
  const result = `${mean(figures.mean)}${error} over ${plural(episodes, 'episode')}`
  if (source === 'training') return `The training return is ${result}. The policy was not evaluated, because ${unevaluated}.`
  if (learned === null) return `With greedy actions the policy returns ${result}. No baseline was measured.`
  const baselines = `random actions return ${mean(randomMean)}, and the best constant action ${mean(constantMean)}`
  const unproven = leadsUnproven(figures)
    ? 'leads the baselines, but over too few episodes to be sure'
    : 'does not beat the baselines beyond noise'
  return `The policy ${learned ? 'has learned' : unproven}: it returns ${result}, ${baselines}.`
}

function leadsUnproven({ mean: own, randomMean, constantMean, episodes, learned }: SummaryFigures): boolean {
  return learned === false && isUnsure(own!, [randomMean!, constantMean!], episodes)
}

function nextStep(figures: SummaryFigures, taking: string): string {
  const { mean: known, learned, improving, reason } = figures
  if (reason === 'failed') return 'fix the cause of the error, and resume the run.'
  if (known === null) return 'train for longer, or give the episodes a time limit.'
  if (improving && reason !== 'solved' && reason !== 'success') return 'train for longer.'
  if (leadsUnproven(figures)) return 'train for longer, which also leaves time for more episodes.'
  if (learned === false) return 'check that the reward depends on the actions, and that the observation shows what the policy needs.'
  return taking
}
