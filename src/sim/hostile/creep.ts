/** Attacks that pull the swarm back towards the initial weights, and try to stay unnoticed. */
import { clamped, rootMeanSquare, tensorOf } from '../../average/changes.ts'
import { isOfValueHead } from '../../envs/wrappers/values/units.ts'
import { Drift } from '../../peer/gossip/changes/guard.ts'
import { LEFT_OUT } from '../../peer/gossip/changes/limits.ts'
import { type Attack, honestMoments } from './attack.ts'
import { staleReplay } from './stale-replay.ts'

/**
 * The fraction of the drift limit up to which the attacker pushes. The rest allows for the next push, and for receivers' estimates that
 * differ from the attacker's.
 */
const MARGIN = 0.85

/** How far the slices of `creepInPieces` lie from the honest mean, in standard deviations of the honest replicas over all parameters. */
const DEVIATIONS = 2

/**
 * Receivers exclude a peer whose deltas keep pointing in one direction (its "drift"). The attacker tracks that measure itself, and sends
 * its honest delta whenever it nears the limit. With `period`, the attacker instead pushes in one of every `period` messages, whatever its
 * drift. The slices of parameters in its messages are always false.
 */
export function creep(period?: number): Attack {
  let messages = 0
  const honest = new Drift()
  const shown = new Drift()
  return {
    lie: staleReplay().lie!,
    disguise(pull, own) {
      honest.add(own)
      const hasRoom = period ? ++messages % period === 0 : shown.ratio < MARGIN * LEFT_OUT.driftTimes * Math.max(1, honest.ratio)
      const change = hasRoom ? own.map((value, i) => Math.abs(value) * Math.sign(pull[i]!)) : own
      shown.add(change)
      return change
    },
  }
}

/** Pushes in every message, but only on the policy. The critic's part of each delta is honest, and usually far larger. */
export function creepOnPolicy(): Attack {
  const initial = staleReplay().lie!
  return {
    lie(own, knowledge) {
      const shown = initial(own, knowledge)
      for (const tensor of knowledge.blocks().tensors.filter(isOfValueHead)) tensorOf(shown, tensor).set(tensorOf(own, tensor))
      return shown
    },
    disguise: (pull, own) => own.map((value, i) => (pull[i] === 0 ? value : Math.abs(value) * Math.sign(pull[i]!))),
  }
}

/** Sends honest deltas. Only its slices of parameters pull, and they lie about as near to the honest replicas as those to each other. */
export function creepInPieces(): Attack {
  const initial = staleReplay().lie!
  return {
    lie(own, knowledge) {
      const { mean, deviation } = honestMoments(knowledge)
      const most = DEVIATIONS * rootMeanSquare(deviation)
      return initial(own, knowledge).map((value, i) => mean[i]! + clamped(value - mean[i]!, most))
    },
    disguise: (_pull, own) => own,
  }
}
