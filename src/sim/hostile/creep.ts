/**
 * An attack that pulls back towards the first weights, as hard as it can without being left out. It knows the guard's measure of drift, and
 * sends its honest change instead whenever its drift nears the limit. Its pieces always lie.
 */
import { Drift } from '../../peer/averaging/changes/guard.ts'
import { LEFT_OUT } from '../../peer/averaging/changes/limits.ts'
import type { Attack } from './attack.ts'
import { staleReplay } from './stale-replay.ts'

/** The share of the limit up to which the attacker pushes. It leaves room for that push, and for the receivers' other estimates. */
const MARGIN = 0.85

export function creep(): Attack {
  const honest = new Drift()
  const shown = new Drift()
  return {
    lie: staleReplay().lie!,
    disguise(pull, own) {
      honest.add(own)
      const hasRoom = shown.ratio < MARGIN * LEFT_OUT.driftTimes * Math.max(1, honest.ratio)
      const change = hasRoom ? own.map((value, i) => Math.abs(value) * Math.sign(pull[i]!)) : own
      shown.add(change)
      return change
    },
  }
}
