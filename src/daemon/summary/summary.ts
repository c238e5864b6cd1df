/** Builds a daemon's summary of its run, from its evaluations or else from its training returns. */
import { resolveHyperparameters } from '../../learn/hyperparameters.ts'
import { Curves } from '../../observe/dashboard/history.ts'
import type { PeerStatus } from '../../observe/events.ts'
import { endOf, type ResultNotes, resultLine, type SummaryFigures, unfinishedText, withLines } from '../../observe/summary-text.ts'
import { leftOutOf, runFigures, summaryOfHosts } from '../../observe/whole-run.ts'
import { FLAT, RISING, TREND } from '../../peer/evaluating/limits.ts'
import { isImproving, type Measured, wasFlat } from '../../peer/evaluating/trend.ts'
import type { Judged } from '../../peer/evaluations.ts'
import type { Peer } from '../../peer/peer.ts'
import type { StatedEnvironment } from '../../ports/files.ts'
import { hasEnded } from '../../ports/hosts.ts'
import type { Progress } from '../../ports/learner.ts'
import type { RunDescription } from '../../ports/ledger.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { messageOf } from '../../util/errors.ts'
import { Examiner, environmentsOf } from './findings.ts'

/** The most training returns that are kept for the trend. */
const TRAINING_POINTS = 32

/**
 * While the run continues, an evaluation is reported if it was made after at least this share of the steps so far. The summary of a run
 * that has ended describes only the last policy, which is the one that the user gets.
 */
const RECENT = 0.5

/** An evaluation is also outdated once the training return has changed by this share of its size since. */
const MOVED = 0.3

/** The mean return of the last `count` training episodes, measured when `episodes` episodes had ended in total. */
interface TrainingPoint extends Measured {
  readonly episodes: number
}

export class Summariser {
  readonly examiner: Examiner
  /** Returns the names of the peers that have reported that their environments differ, and have left. */
  leftOut: () => readonly string[] = () => []
  readonly #peer: Peer
  readonly #unevaluated: string | null
  readonly #exportAdvice: string
  /**
   * The advice on how to compare a stopped run's policy with the baselines (random and constant actions). Undefined if the baselines may
   * not be played.
   */
  readonly #evaluationAdvice: string | undefined
  readonly #training = new Curves<TrainingPoint>(TRAINING_POINTS)
  /** The last step count at which the learning rate was still at least `FLAT.rate` times its initial value. */
  #highSteps = 0
  /** The steps of the newest evaluation that the summary no longer shows. */
  #outdatedSteps = -1

  /**
   * `unevaluated` says why the peer has no evaluations, and is null if it has them. `exportAdvice` tells the user how to get the best
   * policy.
   */
  constructor(
    peer: Peer,
    unevaluated: string | null,
    exportAdvice: string,
    judging?: string,
    warn?: (code: string, message: string) => void,
  ) {
    this.#evaluationAdvice = judging
    this.#peer = peer
    this.#unevaluated = unevaluated
    this.#exportAdvice = exportAdvice
    this.examiner = new Examiner(peer.run, (error) =>
      warn?.('evaluation_failed', `The test for a hidden state failed, so the summary cannot report one: ${messageOf(error)}`),
    )
    const { algorithm } = peer.run.manifest
    const firstRate = algorithm && resolveHyperparameters(algorithm.id, algorithm.hyperparameters).learningRate
    peer.run.learner.onProgress((progress) => {
      if (progress.statistics['train/learning_rate']! >= FLAT.rate * Number(firstRate)) this.#highSteps = progress.steps
      const point = trainingPoint(progress)
      if (point !== null) this.#training.add(point)
    })
  }

  /**
   * Builds the summary from `status`. `reason` is the reason of the `stopped` event, or null while the peer runs. Returns undefined if no
   * peer has trained.
   */
  of(status: PeerStatus, reason: string | null): RunSummary | undefined {
    const { evaluations, run } = this.#peer
    const progress = run.learner.progress()
    const { launched = [], observing, wholeRun = this.#peer.ledger.describe() } = status
    if (observing) return summaryOfHosts(launched, wholeRun, launched.every(hasEnded), this.#exportAdvice)
    if (progress.steps === 0 || run.manifest.program) return undefined
    const { history = [], latest = null, earlierBest = null } = evaluations ?? {}
    const judged = latest !== null && (reason === null ? this.#isRecent(latest, progress) : latest.steps >= progress.steps) ? latest : null
    const ofRun = {
      improving: this.#isImproving(judged, history, reason),
      findings: this.examiner.findings(judged),
      ...gameFigures(run.manifest.environment, progress),
      ...runFigures(wholeRun),
      ...leftOutOf(launched, this.leftOut()),
      ...this.#continuing(wholeRun, status.peer, reason && endOf(reason)),
      reason: reason && endOf(reason),
      ...(evaluations?.inEvalEnv && { inEvalEnv: true }),
    }
    const isStopped = ofRun.reason === 'stopped'
    const judging = isStopped && evaluations?.obstacle === null ? this.#evaluationAdvice : undefined
    const summary = (figures: SummaryFigures, notes: ResultNotes): RunSummary =>
      withLines(
        figures,
        resultLine(figures, { ...notes, judging, ignoresSeed: evaluations?.ignoresSeed }),
        this.#exportAdvice,
        this.#peer.solved.isReached,
      )
    if (judged === null) {
      const { mean = null, std = null, count: episodes = 0 } = trainingPoint(progress) ?? {}
      const why = evaluations?.obstacle ?? (isStopped ? 'the run was stopped first' : (evaluations?.delay ?? ''))
      const unknown = { randomMean: null, constantMean: null, learned: null }
      const { successRate, successes } = progress
      return summary(
        {
          source: 'training',
          mean,
          trainingMean: mean,
          std,
          episodes,
          ...(successRate !== undefined && { successRate }),
          ...unknown,
          ...ofRun,
        },
        {
          reportedSuccess: successes && episodes - successes.unreported,
          unevaluated: this.#unevaluated ?? why,
          noReturn: this.#whyNoReturn(progress),
          outdated:
            latest?.greedy.count && latest.steps >= (history.at(-1)?.steps ?? 0)
              ? { ...latest.greedy, steps: latest.steps }
              : history.at(-1),
          bound: progress.returnBound,
        },
      )
    }
    const best = earlierBest && figuresOf(earlierBest, this.#trainingMeanAt(earlierBest.steps, progress))
    const last = summary(
      { ...figuresOf(judged, this.#trainingMeanAt(judged.steps, progress)), ...ofRun },
      { ...notesOf(judged, progress.steps), bestMean: best?.mean ?? undefined },
    )
    if (best === null) return last
    const ofBest = { findings: this.examiner.findings(earlierBest), last, ...(evaluations!.hasFallen && { hasFallen: true as const }) }
    return summary({ ...best, ...ofRun, ...ofBest }, notesOf(earlierBest!, progress.steps))
  }

  /** Once the training return has taken an evaluation's place, that evaluation does not come back. */
  #isRecent({ steps }: Judged, progress: Progress): boolean {
    const [then, now] = [this.#trainingMeanAt(steps, progress), progress.returnMean]
    const hasMoved = then !== null && now !== null && Math.abs(now - then) > MOVED * Math.max(Math.abs(now), Math.abs(then))
    if (hasMoved || steps < RECENT * progress.steps) this.#outdatedSteps = Math.max(this.#outdatedSteps, steps)
    return steps > this.#outdatedSteps
  }

  #continuing({ peers }: RunDescription, self: string, end: string | null): Pick<RunSummary, 'continuingPeers'> {
    const leavesAlone = end === 'stopped' || end === 'failed' || (end !== null && !this.#peer.ledger.terms.hasRunEnded)
    const continuingPeers = leavesAlone ? peers.filter(({ id, state }) => id !== null && id !== self && state === 'running').length : 0
    return continuingPeers > 0 ? { continuingPeers } : {}
  }

  #whyNoReturn({ steps, episodes }: Progress): string {
    if (episodes > 0) return 'No episode of the present policy has ended, so its return is unknown.'
    return `No episode has ended, so the return is unknown.${unfinishedText(steps, environmentsOf(this.#peer.run))}`
  }

  /**
   * The mean training return when this peer had made `steps` steps. Null for a policy from before this peer's start, unless the peer has
   * made no step since.
   */
  #trainingMeanAt(steps: number, progress: Progress): number | null {
    return steps >= progress.steps ? progress.returnMean : (this.#peer.evaluations?.trainingMeans.get(steps) ?? null)
  }

  /**
   * Whether the return is still rising, or null if that is unclear. The trend is taken from the evaluations, or from the training returns
   * if there are too few evaluations. Testing both would give two chances of a false positive.
   */
  #isImproving(judged: Judged | null, history: readonly Measured[], reason: string | null): boolean | null {
    const { baselines } = judged ?? {}
    const floor = baselines ? Math.max(baselines.random.mean, baselines.constant.mean) : undefined
    const evaluated = judged === null || judged.needsSampling ? [] : history
    if (reason === 'plateau' && judged !== null) return this.#highSteps >= TREND.early * judged.steps ? false : null
    const isEvaluated = this.#peer.evaluations?.inEvalEnv || evaluated.length >= RISING.spans
    const curve = isEvaluated ? evaluated : withoutOverlap(this.#training.points)
    if (isImproving(curve, floor)) return true
    // Never report a flat curve for a policy that has learned nothing, because it may still begin to learn.
    return judged?.learned !== false && wasFlat(curve, this.#highSteps, floor) ? false : null
  }
}

function figuresOf(judged: Judged, trainingMean: number | null): Omit<SummaryFigures, 'improving' | 'steps' | 'reason'> {
  const { baselines, learned, needsSampling, version, againstRule, againstStart } = judged
  const { mean, std, count, cut, success } = needsSampling ? judged.sampled! : judged.greedy
  return {
    source: 'evaluation',
    trainingMean,
    mean: count === 0 ? null : mean,
    std: count === 0 ? null : std,
    episodes: count,
    ...(success && { successRate: success.rate }),
    cutEpisodes: cut,
    sampled: needsSampling,
    version,
    randomMean: baselines?.random.mean ?? null,
    constantMean: baselines?.constant.mean ?? null,
    learned,
    ...(againstRule && { baseline: againstRule }),
    ...(againstStart && { start: againstStart }),
  }
}

function gameFigures(
  { players, opponent = 'random' }: StatedEnvironment,
  { statistics }: Progress,
): Pick<RunSummary, 'opponent' | 'exploitability'> {
  if (!players) return {}
  const exploitability = statistics['game/exploitability']
  return { opponent, ...(Number.isFinite(exploitability) && { exploitability }) }
}

function notesOf({ baselines, greedy, sampled, needsSampling, steps }: Judged, presentSteps: number): ResultNotes {
  return {
    bound: (needsSampling ? sampled! : greedy).bound,
    broken: (needsSampling ? sampled! : greedy).broken,
    reportedSuccess: (needsSampling ? sampled! : greedy).success?.count,
    constants: baselines?.hasAllConstants ? undefined : baselines?.constants,
    sampling: sampled?.count ? { greedy: greedy.count <= greedy.cut ? null : greedy.mean, sampled: sampled.mean } : undefined,
    earlierSteps: steps < presentSteps ? steps : undefined,
  }
}

function trainingPoint({ steps, returnMean, signs, episodes }: Progress): TrainingPoint | null {
  return returnMean === null || signs === undefined ? null : { steps, episodes, mean: returnMean, ...signs.window }
}

/** The windows of training episodes overlap, so each point counts only the episodes that have ended since the point before it. */
function withoutOverlap(points: readonly TrainingPoint[]): Measured[] {
  const fresh = points.map((point, i) => ({ ...point, count: Math.min(point.count, point.episodes - (points[i - 1]?.episodes ?? 0)) }))
  return fresh.filter(({ count }) => count > 0)
}
