/** A run's summary in sentences. */

import type { Bound } from '../ports/info.ts'
import type { RuleComparison, RunSummary } from '../ports/summary.ts'
import { assignment, byCaller } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { ruleVerdict } from './figure.ts'
import { bounded, count, duration, mean, percent, plural, terminalSafe } from './format.ts'
import { findingsText, nextStep } from './next-step.ts'
import { isSpoiled, startText } from './start-text.ts'

export type SummaryFigures = Omit<RunSummary, 'lines'>

/** What the first line of a summary says beyond the figures. */
export interface ResultNotes {
  /** Continues "The policy was not evaluated, because ...". */
  readonly unevaluated?: string
  /** The text that is shown instead of the return if no episode counts towards the return. */
  readonly noReturn?: string
  /** The last evaluation, if it measured an earlier policy than the current one. */
  readonly outdated?: { readonly steps: number; readonly mean: number } | undefined
  /** The sentence that says how to find out whether the policy has learned, for when that is unknown. */
  readonly judging?: string | undefined
  /** True if the evaluation's episodes were not drawn from its seeds. */
  readonly ignoresSeed?: boolean | undefined
  /** The number of episodes in the return that a fault of the environment ended. */
  readonly broken?: number | undefined
  /** The number of episodes that reported `is_success`. */
  readonly reportedSuccess?: number | undefined
  /** Set if the mean is a bound, because episodes were cut short. */
  readonly bound?: Bound | undefined
  /** The number of constant actions that were tried as a baseline. Absent if every possible constant action was tried. */
  readonly constants?: number | undefined
  /** The mean returns with greedy and with sampled actions, if sampled actions are better. `greedy` is null if no greedy episode ended. */
  readonly sampling?: { readonly greedy: number | null; readonly sampled: number } | undefined
  /** The peer's step count when the policy was saved. Absent for the final policy. */
  readonly earlierSteps?: number | undefined
  /** In the summary of the final policy: the mean return of an earlier policy that was better. */
  readonly bestMean?: number | undefined
}

/** The most peers whose steps are listed one by one, which fills a line. */
const LISTED_PEERS = 8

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

/** How a peer has ended, for the reason of its `stopped` event. */
export function endText(reason: string): string {
  return `This peer has finished, because ${ENDS[endOf(reason)] ?? `it was ${reason === 'interrupted' || reason === 'asked to stop' ? reason : 'stopped'}`}.`
}

/** Adds the sentences for the user to a summary's figures. `result` is the first line. `taking` says how to get the best policy. */
export function withLines(figures: SummaryFigures, result: string, taking: string, wasSolved = false): RunSummary {
  const { steps, reason, improving, continuingPeers } = figures
  const peerSteps = figures.peerSteps?.filter((made) => made > 0).sort((a, b) => b - a) ?? []
  const unknown = reason === 'steps' || reason === 'minutes' ? '; whether more steps would help is not known' : ''
  const rising = improving === null ? unknown : `; the return was ${improving ? 'still' : 'no longer'} rising`
  const trend = improving === null && isSpoiled(figures) ? '' : rising
  const why = ENDS[reason ?? ''] ?? 'it was stopped'
  const end = continuingPeers
    ? `This peer has left, because ${why}. The run continues on ${plural(continuingPeers, 'other peer')}, and has ${plural(steps, 'step')} so far`
    : `The run ended after ${plural(steps, 'step')}, because ${why}`
  const ending = reason && [
    `${end}${trend}.${sharesText(peerSteps, ENDS[reason] === undefined)}${timeText(figures, peerSteps.length)}${leftOutText(figures)}${findingsText(figures)}`,
    `Next: ${nextStep(figures, taking, wasSolved)}`,
  ]
  return { ...figures, peerSteps, lines: [result, ...(ending || [])] }
}

/** A sentence on how many steps each peer made. A peer that `wasStopped` knows the others' steps only from their last heartbeats. */
function sharesText(peerSteps: readonly number[], wasStopped: boolean): string {
  const shares = peerSteps.map((made) => count(made))
  const made = shares.length > LISTED_PEERS ? `${shares.at(-1)} to ${shares[0]} steps each` : `${listed(shares)} steps`
  return shares.length < 2
    ? ''
    : ` Its ${plural(shares.length, 'peer')} made ${made}${wasStopped ? ', as far as this peer has heard' : ''}.`
}

/** A sentence that names the peers whose environments differ. It begins with a space, or is empty. */
function leftOutText({ leftOut = [] }: SummaryFigures): string {
  if (leftOut.length === 0) return ''
  const more = leftOut.length > LISTED_PEERS ? [`${leftOut.length - LISTED_PEERS} more`] : []
  const [peers, were, differ] =
    leftOut.length === 1 ? ['Peer', 'was', 'its environment differs'] : ['Peers', 'were', 'their environments differ']
  return ` ${peers} ${listed([...leftOut.slice(0, LISTED_PEERS), ...more])} ${were} left out, because ${differ} from the run's.`
}

/** A sentence on how long the run took on several `peers`, compared with the fastest peer alone. It begins with a space, or is empty. */
function timeText({ steps, seconds, aloneStepsPerSecond, continuingPeers }: SummaryFigures, peers: number): string {
  if (peers < 2 || !seconds) return ''
  const took = ` It ${continuingPeers ? 'has taken' : 'took'} ${duration(seconds)} on ${plural(peers, 'peer')}`
  if (!aloneStepsPerSecond) return `${took}.`
  const alone = steps / aloneStepsPerSecond
  return `${took}; the fastest alone would have needed about ${duration(alone)} for these steps, or ${(alone / seconds).toFixed(1)} times as long.`
}

export function resultLine(figures: SummaryFigures, notes: ResultNotes): string {
  const { cutEpisodes = 0, episodes, last, start } = figures
  const { sampling, earlierSteps, bestMean, outdated } = notes
  const beaten = last === undefined ? '' : `, which has beaten the last one${last.mean === null ? '' : ` (${mean(last.mean)})`}`
  const counted = episodes === 0 ? '' : ', and counted their returns so far'
  const keeping = byCaller({ shell: '--of best', python: 'keep="best"', typescript: 'keep: "best"' })
  const sentences = [
    figures.baseline && ruleText(figures.baseline, figures.randomMean),
    verdictText(figures, notes),
    figures.exploitability !== undefined && `Its exploitability is ${mean(figures.exploitability)}, where 0 is an equilibrium.`,
    figures.inEvalEnv && figures.source === 'evaluation' && evalEnvText(figures),
    cutEpisodes > 0 && `The evaluation cut ${cutEpisodes} of ${plural(episodes || cutEpisodes, 'episode')} short${counted}.`,
    notes.broken && `The environment failed in ${notes.broken} of these episodes, which count as no better than the worst one seen.`,
    sampling !== undefined && samplingText(sampling, figures.sampled),
    earlierSteps !== undefined && !start?.isKept && `This is the policy from step ${earlierSteps.toLocaleString('en-US')}${beaten}.`,
    start && startText(start, last?.start),
    outdated && `The policy from step ${count(outdated.steps)} returned ${mean(outdated.mean)} with greedy actions.`,
    bestMean !== undefined && `An earlier policy returns ${mean(bestMean)}; ${keeping} gives that one.`,
    notes.ignoresSeed && 'The environment ignores its seed, so these episodes may not be typical.',
    figures.learned === null && notes.judging,
  ]
  return sentences.filter(Boolean).join(' ')
}

function ruleText(rule: RuleComparison, randomMean: number | null): string {
  const { name, mean: ofRule, difference, error, episodes } = rule
  const opening = { better: 'beats', worse: 'is worse than', unclear: 'does not clearly beat', level: 'is level with' }[
    ruleVerdict(rule, randomMean)
  ]
  const by = `${mean(Math.abs(difference))}${episodes > 1 ? ` ± ${mean(error)}` : ''} ${difference < 0 ? 'less' : 'more'}`
  return `The policy ${opening} the rule ${terminalSafe(name)}: on the same ${plural(episodes, 'episode')} the rule returns ${mean(ofRule)}, and the policy ${by}.`
}

function verdictText(figures: SummaryFigures, notes: ResultNotes): string {
  const { source, std, episodes, randomMean, constantMean, sampled } = figures
  const { unevaluated, constants, ignoresSeed, noReturn, bound } = notes
  if (figures.mean === null && randomMean === null) return noReturn ?? 'No episode has ended, so the return is unknown.'
  const error = episodes > 1 && std !== null && !ignoresSeed ? ` ± ${mean(std / Math.sqrt(episodes))} (standard error)` : ''
  const result = `${bounded(figures.mean, bound)}${error} over ${plural(episodes, 'episode')}`
  const rate = successText(figures, notes)
  if (source === 'training') {
    const opening = rate ? `The success rate in training is ${rate}, and the return` : 'The training return'
    return `${opening} is ${result}. The policy was not evaluated, because ${unevaluated}.`
  }
  if (randomMean === null)
    return `With greedy actions the policy ${rate && `has a success rate of ${rate}, and `}returns ${result}. No baseline was measured.`
  const returns = figures.mean === null ? 'its return is not known' : `it returns ${result}`
  const own = `${sampled && figures.mean !== null ? 'with sampled actions ' : ''}${rate && `its success rate is ${rate}, `}${returns}`
  const constant = constants === undefined ? 'the best constant action' : `the best of ${plural(constants, 'constant action')}`
  return `${headline(figures)}: ${own}, random actions return ${mean(randomMean)}, and ${constant} ${mean(constantMean)}.`
}

/** The success rate, or the empty string if the environment reports none. */
function successText({ successRate, episodes }: SummaryFigures, { reportedSuccess = episodes }: ResultNotes): string {
  if (successRate === undefined) return ''
  return `${percent(successRate)}${reportedSuccess < episodes ? ` (of the ${plural(reportedSuccess, 'episode')} with is_success)` : ''}`
}

function headline({ learned, successRate, opponent, reason, findings }: SummaryFigures): string {
  if (successRate === 0) return 'The policy never succeeds'
  if (opponent !== undefined && !learned) return `The policy has played against the opponent "${opponent}"`
  if (learned === null) return 'Too few episodes have ended to know whether the policy has learned'
  if (findings?.narrowWin) return 'The policy beats the baselines by too little to matter'
  // A run that has reached the user's own success rate succeeds often enough.
  if (findings?.rarelySucceeds && reason !== 'success') return 'The policy earns more than the baselines, but rarely succeeds'
  if (learned && findings?.randomSuccessRate !== undefined) return 'The policy earns more than the baselines, but succeeds less often'
  return learned ? 'The policy has learned' : 'The policy does not beat the baselines beyond noise'
}

/**
 * A sentence on how many steps each of several `environments` has made, for when none has finished an episode. It begins with a space, or
 * is empty.
 */
export function unfinishedText(steps: number, environments: number): string {
  if (environments <= 1) return ''
  const each = `Each of the ${environments} environments has made about ${plural(Math.round(steps / environments), 'step')}`
  return ` ${each}, and the policy has seen nothing that comes later; with ${assignment('n_envs', 1)}, all steps go to one episode.`
}

function evalEnvText({ mean: evaluated, trainingMean = null }: SummaryFigures): string {
  if (trainingMean === null) return 'That is in the evaluation environment.'
  if (evaluated === null) return `That is in the evaluation environment; in training the return is ${mean(trainingMean)}.`
  return `The return is ${mean(evaluated)} in the evaluation environment, and ${mean(trainingMean)} in training.`
}

function samplingText({ greedy, sampled }: NonNullable<ResultNotes['sampling']>, isStored = false): string {
  const how = byCaller({ shell: 'without --deterministic', python: 'with deterministic=False', typescript: 'with deterministic: false' })
  const ofGreedy = greedy === null ? 'do not end their episodes' : `only ${mean(greedy)}`
  return `Sampled actions return ${mean(sampled)} and greedy ones ${ofGreedy}, so ${isStored ? 'the policy samples unless you ask for deterministic actions' : `run the policy ${how}`}.`
}
