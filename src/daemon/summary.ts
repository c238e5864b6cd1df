/** Builds a daemon's summary of its run, from its evaluations or else from its training returns. */
import { Curves } from '../observe/dashboard/history.ts'
import type { PeerStatus } from '../observe/events.ts'
import { endOf, type SummaryFigures, summaryLines } from '../observe/summary-text.ts'
import { summaryOfHosts } from '../observe/whole-run.ts'
import { isImproving, type Measured } from '../peer/evaluating/verdict.ts'
import type { Peer } from '../peer/peer.ts'
import { hasEnded } from '../ports/hosts.ts'
import type { Progress } from '../ports/learner.ts'
import type { RunSummary } from '../ports/summary.ts'

/** The most training returns that are kept for the trend. More would overlap, since each is a mean over 100 episodes. */
const TRAINING_POINTS = 32

/**
 * An evaluation is reported as the result only if it was made after at least this share of the steps trained so far. An older one says
 * little about the present policy.
 */
const RECENT = 0.5

export class Summariser {
  readonly #peer: Peer
  readonly #unevaluated: string | null
  readonly #taking: string
  readonly #training = new Curves<Measured>(TRAINING_POINTS)

  /** `unevaluated` says why the peer has no evaluations, and is null if it has them. `taking` tells the user how to get the best policy. */
  constructor(peer: Peer, unevaluated: string | null, taking: string) {
    this.#peer = peer
    this.#unevaluated = unevaluated
    this.#taking = taking
    peer.run.learner.onProgress((progress) => {
      const point = trainingPoint(progress)
      if (point !== null) this.#training.add(point)
    })
  }

  /** `reason` is that of the `stopped` event, or null while the peer runs. Undefined if nobody has trained. */
  of({ swarm, launched = [], observing }: PeerStatus, reason: string | null): RunSummary | undefined {
    const { evaluations, run } = this.#peer
    const progress = run.learner.progress()
    const steps = swarm?.steps ?? progress.steps
    if (observing) return summaryOfHosts(launched, steps, launched.every(hasEnded), this.#taking)
    if (progress.steps === 0 || run.manifest.program) return undefined
    const { history = [], comparison = null, learned = null } = evaluations ?? {}
    const evaluated = history.findLast((point) => point.steps >= RECENT * progress.steps)
    const result = evaluated ?? trainingPoint(progress)
    const floor = comparison ? Math.max(comparison.random.mean, comparison.constant.mean) : undefined
    const figures: SummaryFigures = {
      source: evaluated ? 'evaluation' : 'training',
      ...{ mean: result?.mean ?? null, std: result?.std ?? null, episodes: result?.count ?? 0 },
      ...{ randomMean: comparison?.random.mean ?? null, constantMean: comparison?.constant.mean ?? null },
      learned: evaluated ? learned : null,
      improving: (evaluated ? isImproving(history, floor) : null) ?? isImproving(this.#training.points),
      ...{ steps, reason: reason && endOf(reason) },
    }
    const why =
      history.length > 0
        ? 'evaluations get only a small share of the time, and the last was of a much earlier policy'
        : 'the run has been too short for that, or its evaluations failed'
    return { ...figures, lines: summaryLines(figures, this.#unevaluated ?? why, this.#taking) }
  }
}

function trainingPoint({ steps, returnMean, signs }: Progress): Measured | null {
  return returnMean === null || signs === undefined ? null : { steps, mean: returnMean, ...signs.window }
}
