/** Finds the summary of a run's chosen policy, which need not be the policy that the daemon's summary describes. */
import type { Chosen } from '../../daemon/results/run-policy.ts'
import { figureText } from '../../observe/figure.ts'
import { count, percent } from '../../observe/format.ts'
import { spoiledAdvice, startText } from '../../observe/start-text.ts'
import type { RunSummary } from '../../ports/summary.ts'
import type { CheckpointFacts } from '../../store/checkpoint-file.ts'

type Choice = Pick<Chosen, 'isLast' | 'host' | 'score' | 'searchCandidate' | 'start'>

/** The summary of the policy with these `facts`. `run` is the daemon's summary. `chosen` is null for the daemon's own last policy. */
export function summaryOfPolicy(
  facts: Pick<CheckpointFacts, 'version' | 'steps' | 'needsSampling'>,
  chosen: Choice | null,
  run: RunSummary,
): RunSummary {
  const { isLast = true, host, score, searchCandidate } = chosen ?? {}
  const peer = searchCandidate ? null : host ? host.summary : run
  const known = peer ? [peer, peer.last ?? peer] : []
  const found = known.findLast(({ version }) => version === facts.version) ?? (isLast && !score ? known.at(-1) : undefined)
  if (found === undefined) return summaryOfScore(facts, chosen ?? {}, run)
  return host ? { ...found, ...ofRun(run), lines: [found.lines[0]!, ...run.lines.slice(1)] } : found
}

function ofRun({ steps, peerSteps, seconds, aloneStepsPerSecond, reason, improving }: RunSummary) {
  return { steps, peerSteps, reason, improving, ...(seconds && { seconds }), ...(aloneStepsPerSecond && { aloneStepsPerSecond }) }
}

/**
 * The summary of a policy from its score in a comparison. The baselines (random and constant actions) did not play in that comparison, so
 * their returns are unknown.
 */
export function summaryOfScore(
  facts: Pick<CheckpointFacts, 'steps' | 'needsSampling'>,
  { score, searchCandidate, start }: Partial<Choice>,
  run: RunSummary,
): RunSummary {
  const { count: episodes = 0, cut: cutEpisodes = 0 } = score ?? {}
  const [mean, std] = episodes > 0 ? [score!.mean, score!.std] : [null, null]
  const success = score?.success && { successRate: score.success.rate }
  const rate = success ? `its success rate is ${percent(success.successRate)}, and ` : ''
  const actions = facts.needsSampling ? 'With sampled actions' : searchCandidate ? 'On fresh episodes' : 'With greedy actions'
  const result = mean === null ? 'Its return is not known' : `${actions} ${rate}it returns ${figureText({ mean, std, episodes })}`
  const line = `This is the policy from step ${count(facts.steps)}. ${result}, and it was not compared with the baselines.`
  const unknown = { randomMean: null, constantMean: null, learned: null }
  return {
    source: 'evaluation',
    mean,
    std,
    episodes,
    cutEpisodes,
    ...(facts.needsSampling && { sampled: true }),
    ...success,
    ...ofRun(run),
    ...unknown,
    ...(start && { start }),
    lines: [start ? `${line} ${startText(start)}` : line, ...run.lines.slice(1, 2), ...(start?.isKept ? [`Next: ${spoiledAdvice()}`] : [])],
  }
}
