/**
 * Self-centred clipping limits how far an untrusted peer can move this peer's parameters. Each difference (theirs - mine) is scaled so that
 * its norm is at most a radius. The radius is derived from how far this peer's own updates move it between averaging steps (mixes), never
 * from what other peers claim. So one sender can move this peer by at most its weight times the radius per round, whatever it sends. If the
 * swarm is honest but far away, as after a network partition, every difference is clipped. The radius then doubles repeatedly until this
 * peer can catch up. [Clipped gossip, arXiv 2202.01545]
 *
 * With several senders, a difference that is several times larger than their median is scaled down further (`crowdFactor`). That protects
 * the first rounds, in which updates are largest and the radius is widest. This comparison can only shorten a difference.
 *
 * `ClipState` is immutable: each function returns the next state.
 */
import {
  CLIP_FACTOR,
  CLIP_MEMORY,
  CLIP_PATIENCE_MIXES,
  CLIP_PATIENCE_SENDERS,
  CROWD_FACTOR,
  CROWD_LEAST,
  FAR_FACTOR,
  MAX_CLIP_BOOST,
} from './limits.ts'
import { median } from './sketch.ts'

export interface ClipState {
  /** How far this peer's own updates moved it between averaging steps: the last CLIP_MEMORY norms, oldest first. */
  readonly moves: readonly number[]
  /** The power of two by which the radius has been widened because all differences kept being clipped. */
  readonly boost: number
  /** The number of consecutive averaging steps in which every difference was clipped. `senders` sent those differences. */
  readonly clippedMixes: number
  readonly senders: readonly string[]
}

export const NEW_CLIP_STATE: ClipState = { moves: [], boost: 1, clippedMixes: 0, senders: [] }

/** The factor in [0, 1] that scales a difference of this norm to at most `radius`. It is 0 if the norm is not finite. */
export function clipFactor(norm: number, radius: number): number {
  if (!Number.isFinite(norm)) return 0
  return norm <= radius ? 1 : radius / norm
}

/** The current clip radius. It is infinite until this peer has made an update, because there is no distance to derive it from. */
export function clipRadius(state: ClipState): number {
  const latest = state.moves.at(-1)
  return latest === undefined ? Number.POSITIVE_INFINITY : CLIP_FACTOR * state.boost * Math.max(latest, median(state.moves))
}

/**
 * The factor in [0, 1] that scales down a difference which is an outlier among the norms `others`. It is 1 if there are fewer than
 * CROWD_LEAST others. `moved` is how far this peer's own updates moved it in the last round. Beyond both CROWD_FACTOR times the median and
 * `moved`, a larger difference has less effect, so a forged snapshot achieves most when it is close to the honest ones. When two halves of
 * a partitioned swarm meet again, the distant half can set the median, and is then not treated as an outlier.
 */
export function crowdFactor(norm: number, others: readonly number[], moved: number): number {
  // Most differences are within the limit, which a count shows without sorting.
  let majority = 0
  for (const other of others) if (Number.isFinite(other)) majority += norm <= CROWD_FACTOR * other ? 1 : -1
  if (majority > 0) return 1
  const limit = crowdLimit(others, moved)
  return norm <= limit ? 1 : (limit * limit) / (norm * norm)
}

/**
 * The norm beyond which a difference is scaled by FAR_FACTOR or less, either by the clip radius or as an outlier among the norms `others`.
 */
export function farReach(radius: number, others: readonly number[], moved: number): number {
  return Math.min(radius / FAR_FACTOR, crowdLimit(others, moved) / Math.sqrt(FAR_FACTOR))
}

/** The norm beyond which a difference is an outlier among `others`. It is infinite if there are too few others. */
function crowdLimit(others: readonly number[], moved: number): number {
  const finite = others.filter(Number.isFinite)
  return finite.length < CROWD_LEAST ? Number.POSITIVE_INFINITY : Math.max(moved, CROWD_FACTOR * median(finite))
}

/**
 * Records how far this peer's own updates moved it since the last averaging step. A distance of 0, as when training is paused, is ignored.
 */
export function afterUpdates(state: ClipState, norm: number): ClipState {
  if (!Number.isFinite(norm) || norm <= 0) return state
  return { ...state, moves: [...state.moves, norm].slice(-CLIP_MEMORY) }
}

/** Records the senders and the clip factors of one averaging step, and widens or narrows the radius if needed. */
export function afterMix(state: ClipState, senders: readonly string[], factors: readonly number[]): ClipState {
  // At least one peer is within the radius again, so the radius can shrink back.
  if (factors.some((factor) => factor === 1)) return { ...state, boost: Math.max(1, state.boost / 2), clippedMixes: 0, senders: [] }
  const next = { ...state, clippedMixes: state.clippedMixes + 1, senders: distinct([...state.senders, ...senders]) }
  if (next.clippedMixes < CLIP_PATIENCE_MIXES || next.senders.length < CLIP_PATIENCE_SENDERS) return next
  return { ...state, boost: Math.min(MAX_CLIP_BOOST, 2 * state.boost), clippedMixes: 0, senders: [] }
}

/** The first CLIP_PATIENCE_SENDERS distinct senders. */
function distinct(senders: readonly string[]): readonly string[] {
  return [...new Set(senders)].slice(0, CLIP_PATIENCE_SENDERS)
}
