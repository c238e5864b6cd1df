/**
 * An attack that pulls the swarm back towards the initial weights, as hard as one of the guard's limits allows. Receivers
 * exclude a peer whose deltas keep pointing in one direction (its "drift"). The attacker tracks that measure itself, and sends its honest
 * delta whenever it nears the limit. The slices of parameters in its messages are always false.
 */
import { Drift } from '../../peer/gossip/changes/guard.ts'
import { LEFT_OUT } from '../../peer/gossip/changes/limits.ts'
import type { Attack } from './attack.ts'
import { staleReplay } from './stale-replay.ts'

/**
 * The fraction of the drift limit up to which the attacker pushes. The rest allows for the next push, and for receivers' estimates that
 * differ from the attacker's.
 */
const MARGIN = 0.85

/** With `period`, the attacker instead pushes in one of every `period` messages, whatever its drift. */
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
