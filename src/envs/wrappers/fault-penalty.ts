/**
 * Teaches a policy to avoid the faults that it causes, like illegal moves in a game, without charging it for the others. A fault truncates
 * its episode (host/supervisor.ts). Where many episodes end so, the faulty step costs as much as the largest return so far, and that cost is
 * paid back evenly over the following steps of all rows.
 *
 * Faults that strike whatever the action therefore cost each step as much as it gets back, and no policy is preferred. An action that
 * causes more faults than others costs more than it gets back.
 *
 * Reported returns contain neither the penalty nor the refund. Instead, a penalised episode is reported with the lowest return of a complete
 * one, or at most 0, so that a policy that crashes early does not seem to have low costs. That also holds in evaluations.
 */
import { hasFaultMark } from '../contract/infos/fault-mark.ts'
import { BROKEN_MEMORY_EPISODES, BROKEN_SHARE_OF_TASK } from '../contract/limits.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { type Layer, overlay, type WrapContext } from './layer.ts'

/** The time over which penalties are paid back, in lengths of the longest episode. A quicker refund would favour an episode's first steps. */
const REFUND_EPISODES = 2

/** A debt below this share of one penalty is paid at once, so that rewards become exact again after the last fault. */
const SETTLED_SHARE = 0.001

/** The places in `FaultAccount.totals`. SHARE is a moving average of the share of episodes that ended in a fault. */
const [SHARE, PENALTY, OWED, LONGEST, LOWEST, WAS_DOWN] = [0, 1, 2, 3, 4, 5]
const TOTALS = 6

/** `inner` marks an episode that a fault ended with BY_OWN_FAULT as its `finalInfo`. The mark is not passed on. */
export function penaliseFaults(inner: VectorEnvironment, _options: unknown, context: WrapContext): Layer {
  const { count, team } = inner
  const agents = team?.agents ?? 1
  const totals = new Float64Array(TOTALS)
  const episodes = new Float64Array(2 * count)
  const [returns, lengths] = [episodes.subarray(0, count), episodes.subarray(count)]
  const rawRewards = context.rawRewards ?? new Float32Array(count)
  /** [n] How far the reported return of each running episode is above the learner's, if the environment's own wrappers scale rewards. */
  const excess = new Float64Array(count)
  /** For each row whose episode has just ended, its reported return. */
  const lastReturns = new Float64Array(count)
  const isBroken = new Uint8Array(count / agents)

  /** Follows the running episodes, and flags the instances that failed. Returns the number of instances whose episode ended. */
  const follow = ({ rewards, terminated, truncated }: VectorBuffers): number => {
    let ended = 0
    for (let row = 0; row < count; row++) {
      returns[row]! += rewards[row]!
      if (inner.taskReward?.(row) !== undefined) excess[row]! += rawRewards[row]! - rewards[row]!
      totals[PENALTY] = Math.max(totals[PENALTY]!, Math.abs(returns[row]!))
      totals[LONGEST] = Math.max(totals[LONGEST]!, ++lengths[row]!)
      if ((team?.over[row] ?? terminated[row]! | truncated[row]!) === 0) continue
      const instance = Math.floor(row / agents)
      if (row % agents === 0) {
        ended++
        isBroken[instance] = Number(hasFaultMark(inner.finalInfo!(row)))
      }
      lastReturns[row] = returns[row]! + excess[row]!
      if (isBroken[instance] === 0) totals[LOWEST] = Math.min(totals[LOWEST]!, lastReturns[row]!)
      returns[row] = lengths[row] = excess[row] = 0
    }
    return ended
  }
  const charge = (rewards: Float32Array): void => {
    for (let row = 0; row < count; row++) {
      if (isBroken[Math.floor(row / agents)] === 0 || team?.absent[row] === 1) continue
      rewards[row]! -= totals[PENALTY]!
      totals[OWED]! += totals[PENALTY]!
      // A game's rewards go to alternating players, so the player who moved is reported to have lost.
      rawRewards[row] = inner.movers ? -totals[PENALTY]! : Math.min(0, totals[LOWEST]! - lastReturns[row]!)
    }
  }
  const refund = (rewards: Float32Array): void => {
    const acting = count - (team?.absent.reduce((sum, flag) => sum + flag, 0) ?? 0)
    if (acting === 0) return
    const owed = totals[OWED]!
    const paid = owed < SETTLED_SHARE * totals[PENALTY]! ? owed : owed / (REFUND_EPISODES * totals[LONGEST]!)
    totals[OWED] = owed - paid
    for (let row = 0; row < count; row++) if (team?.absent[row] !== 1) rewards[row]! += paid / acting
  }
  const environment = overlay(inner, {
    reset(seed, observations) {
      inner.reset(seed, observations)
      episodes.fill(0)
      excess.fill(0)
    },
    restarted(flags) {
      for (const [row, flag] of flags.entries()) if (flag === 1) returns[row] = lengths[row] = excess[row] = 0
    },
    step(actions, out) {
      inner.step(actions, out)
      if (!context.rawRewards) rawRewards.set(out.rewards)
      isBroken.fill(0)
      const ended = follow(out)
      const broken = ended === 0 ? 0 : isBroken.reduce((sum, flag) => sum + flag, 0)
      // While all instances keep failing, the environment is away. Only the first step of such an outage counts, which is too little.
      const isOutage = broken === isBroken.length && totals[WAS_DOWN] === 1
      totals[WAS_DOWN] = Number(broken === isBroken.length)
      if (isOutage) return
      totals[SHARE]! += (broken - ended * totals[SHARE]!) / (BROKEN_MEMORY_EPISODES * isBroken.length)
      if (totals[OWED]! > 0) refund(out.rewards)
      if (broken > 0 && totals[SHARE]! > BROKEN_SHARE_OF_TASK) charge(out.rewards)
    },
  })
  const finalInfo: VectorEnvironment['finalInfo'] = (row) => {
    const info = inner.finalInfo!(row)
    return hasFaultMark(info) ? undefined : info
  }
  return { environment: { ...environment, finalInfo }, rawRewards, faultAccount: { totals, episodes } }
}
