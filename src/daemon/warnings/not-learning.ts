/**
 * Warns once that a run does no better than its baselines (random and constant actions), with the likely cause and a command to try. The
 * pure function `diagnose` makes the decision.
 */

import { resolveHyperparameters } from '../../learn/hyperparameters.ts'
import { count, mean } from '../../observe/format.ts'
import { ADVICE, earlyEndText, STAYS_ENDED } from '../../observe/next-step.ts'
import { unfinishedText } from '../../observe/summary-text.ts'
import { LEAST_JUDGED_STEPS, SURE_EPISODES } from '../../peer/evaluating/limits.ts'
import { beats } from '../../peer/evaluating/verdict.ts'
import type { Peer } from '../../peer/peer.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Progress } from '../../ports/learner.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Findings } from '../../ports/summary.ts'
import { startOverWith } from '../../settings/machines/successor.ts'
import type { Until } from '../../settings/settings.ts'
import { ENDLESS_STEPS, NOT_LEARNING } from '../limits.ts'
import type { Running } from '../running.ts'
import { episodeFindings, MOSTLY_SUCCEEDS, staysEnded } from '../summary/episode-findings.ts'
import { environmentsOf } from '../summary/findings.ts'

export interface Situation {
  readonly until: Until
  readonly elapsedMs: number
  /** The returns of the policy and of the baselines as text, if the policy does not beat the baselines. Otherwise null. */
  readonly unlearned: string | null
  /** What the policy's episodes show beside those of the baselines. */
  readonly findings?: Findings
  readonly normalisesObservations?: boolean
  /**
   * True if the run trains one policy from scratch, and not in a game. In other runs, a return that never varies may mean that the policy
   * is already good.
   */
  readonly fromScratch: boolean
  readonly hasTimeLimit: boolean
  /** The number of environments among which this peer divides its steps. */
  readonly environments?: number
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
}

interface LearningWarning {
  readonly code: 'no_episodes' | 'no_reward' | 'actions_at_bounds' | 'entropy_collapsed' | 'not_learning'
  /** The message. If `set` is present, a command that starts again with those `--set` values is appended. */
  readonly text: string
  readonly set?: Readonly<Record<string, number>>
}

/** Returns the warning that applies to the run. Returns null if the run is healthy, or if it is too early to say. */
export function diagnose(progress: Progress, situation: Situation): LearningWarning | null {
  const { steps, episodes, signs, statistics } = progress
  if (steps < LEAST_JUDGED_STEPS || progress.solved !== null) return null
  const spent = budgetSpent(progress, situation)
  if (episodes === 0) return withoutEpisodes(steps, spent, situation)
  if (signs === undefined || progress.updates === 0 || (spent < NOT_LEARNING.budgetShare && steps < NOT_LEARNING.mostSteps)) return null
  const { hyperparameters, unlearned, findings = {} } = situation
  if (situation.fromScratch && unlearned !== null && staysEnded(progress, situation.environments ?? 1))
    return { code: 'not_learning', text: `${STAYS_ENDED} ${sentenceOf(ADVICE.reset)}` }
  // `signs` covers only the episodes since the last start. In a resumed run its episode count is lower than the run's, and this check is
  // skipped.
  if (signs.onlyReturn !== null && situation.fromScratch && signs.episodes === episodes && episodes >= NOT_LEARNING.leastEpisodes) {
    const what = signs.onlyReturn === 0 ? 'No reward has been seen' : 'The reward never varies'
    const text = `${what}: all ${count(episodes)} episodes in ${count(steps)} steps had a return of ${mean(signs.onlyReturn)}, so there is nothing to learn from. Check that the reward depends on the actions. If the goal is hard to reach, reward progress towards it, or explore more`
    return { code: 'no_reward', text, set: moreExploration(hyperparameters) }
  }
  if (unlearned === null || steps < NOT_LEARNING.leastSteps) return null
  const flat = `After ${count(steps)} steps the policy is no better than random or constant actions (${unlearned})`
  if (findings.endsEarly)
    return { code: 'not_learning', text: `${flat}. ${earlyEndText(findings.endsEarly)} ${sentenceOf(ADVICE.quitting)}` }
  // The constant action may be the best policy. Certain actions, even at their bounds, are then right.
  if (findings.likeConstant || (progress.successRate ?? 0) >= MOSTLY_SUCCEEDS) return null
  const learningRate = Number(Math.min(Number(hyperparameters.learningRate) / 3, NOT_LEARNING.safeLearningRate).toPrecision(1))
  if (signs.atBounds > NOT_LEARNING.atBounds) {
    const unscaled = [signs.hasUnscaledActions && 'the action space', !situation.normalisesObservations && 'any large observations'].filter(
      Boolean,
    )
    const scaling = unscaled.length === 0 ? 'The' : `Scale ${unscaled.join(' and ')} to [-1, 1]. Otherwise the`
    const text = `${flat}, and ${Math.round(100 * signs.atBounds)}% of the actions are at their bounds. ${scaling} learning rate is probably too high`
    return { code: 'actions_at_bounds', text, set: { learningRate } }
  }
  const { 'train/std': std, 'train/entropy_loss': loss = Number.NEGATIVE_INFINITY } = statistics
  const isCertain = std === undefined ? -loss < NOT_LEARNING.entropy : std < NOT_LEARNING.std
  // Algorithms without an entropy coefficient keep their exploration at a set level, so this advice does not apply.
  if (!isCertain || !('entropyCoefficient' in hyperparameters)) {
    const text = `${flat}. ${sentenceOf(findings.actionsMatter ? ADVICE.observation : ADVICE.reward)} A hard task may just need more steps.`
    return { code: 'not_learning', text }
  }
  const text = `${flat}, and the policy's entropy is gone, so it no longer explores. The learning rate is probably too high, or the entropy bonus too low`
  return { code: 'entropy_collapsed', text, set: { learningRate, ...moreExploration(hyperparameters) } }
}

/** A piece of advice as a sentence. Only the summary says "Next:", so that a run has one such line. */
function sentenceOf(advice: string): string {
  return `${advice[0]!.toUpperCase()}${advice.slice(1)}.`
}

function withoutEpisodes(steps: number, spent: number, { hasTimeLimit, environments = 1 }: Situation): LearningWarning | null {
  if (spent < 1 && (hasTimeLimit || steps < ENDLESS_STEPS)) return null
  const restarts = spent < 1 ? '' : ' Continuing a run restarts the episodes of an environment that cannot save its state.'
  const what = `No episode has ended in ${count(steps)} steps over all environments, so no return is known yet.${unfinishedText(steps, environments)}${restarts}`
  if (hasTimeLimit) return { code: 'no_episodes', text: `${what} The run is too short to reach their time limit: train for longer.` }
  const text = `${what} If episodes are long, ${spent < 1 ? 'make sure that the budget reaches their end' : 'train for longer at a time'}; if they never end, give them a time limit`
  return { code: 'no_episodes', text, set: { 'env.maxEpisodeSteps': NOT_LEARNING.timeLimit } }
}

/** The share of the budget that is spent, for the limit that is closest to being reached. It is 0 if there is no limit. */
function budgetSpent({ steps, totalSteps = steps }: Progress, { until, elapsedMs }: Situation): number {
  const limits = { steps: Infinity, total: Infinity, minutes: Infinity, ...until }
  return Math.max(steps / limits.steps, totalSteps / limits.total, elapsedMs / 60_000 / limits.minutes)
}

function moreExploration({ entropyCoefficient, epsilonExponent, targetEntropy }: Situation['hyperparameters']): Record<string, number> {
  if (typeof entropyCoefficient === 'number') return { entropyCoefficient: Math.min(10, Math.max(0.02, 2 * entropyCoefficient)) }
  if (typeof epsilonExponent === 'number') return { epsilonBase: 0.9, epsilonExponent: epsilonExponent / 2 }
  return targetEntropy === undefined ? {} : { targetEntropy: 0 }
}

/** Passes each progress report to `diagnose`, until that gives a warning. The returned function stops the watch. */
export function watchLearning(
  { run, evaluations }: Peer,
  { settings, dataDir, warn, on, clock }: Pick<Running, 'settings' | 'dataDir' | 'warn' | 'on'> & { readonly clock: Pick<Clock, 'now'> },
): () => void {
  const { learner, manifest, environment, joined } = run
  if (environment === null || manifest.program) return () => undefined
  const { maxEpisodeSteps = environment.maxEpisodeSteps } = manifest.environment.options
  const startMs = clock.now()
  const situation = {
    until: settings.until,
    fromScratch:
      !joined &&
      !(settings.initFrom ?? settings.demonstrations) &&
      manifest.search === undefined &&
      manifest.environment.players === undefined,
    hasTimeLimit: maxEpisodeSteps !== null,
    normalisesObservations: manifest.wrappers.some(({ id }) => id === 'normaliseObservations'),
    environments: environmentsOf(run),
    hyperparameters: resolveHyperparameters(manifest.algorithm.id, manifest.algorithm.hyperparameters),
  }
  const unlearned = (findings: Findings) => {
    // Self-play does not aim to exploit the fixed opponent against which a game's returns are measured.
    if (manifest.environment.players || !(evaluations?.latest?.learned === false || (findings.narrowWin && findings.endsEarly))) return null
    // A poor return in a separate evaluation environment is no sign that training has failed.
    if (!evaluations?.latest || evaluations.inEvalEnv || evaluations.earlierBest?.learned) return null
    const { greedy, baselines } = evaluations.latest
    // Over a few noisy episodes, a good policy often scores below a baseline by chance, so wait for clearer evidence.
    const isBeaten = beats(baselines!.random, greedy) || beats(baselines!.constant, greedy)
    if (greedy.count < SURE_EPISODES && greedy.std > 0 && !isBeaten && greedy.mean !== baselines!.constant.mean) return null
    const own = greedy.count <= greedy.cut ? 'its episodes do not end' : `it returns ${mean(greedy.mean)}`
    return `${own}, and they return ${mean(baselines!.random.mean)} and ${mean(baselines!.constant.mean)}`
  }
  const look = (progress: Progress) => {
    const findings = evaluations?.latest ? episodeFindings(evaluations.latest) : {}
    const found = diagnose(progress, { ...situation, findings, unlearned: unlearned(findings), elapsedMs: clock.now() - startMs })
    if (found === null) return
    stop()
    const { code, text, set } = found
    warn(code, set === undefined ? text : `${text}: ${startOverWith(settings, manifest, dataDir, set)}`)
  }
  // The final comparison with the baselines comes after the learner's last progress report. So check at each `stats` event too, because the
  // last such event follows that comparison.
  const releases = [learner.onProgress(look), on(({ event }) => event === 'stats' && look(learner.progress()))]
  const stop = () => {
    for (const release of releases) release()
  }
  return stop
}
