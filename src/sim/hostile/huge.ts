/** An attack that sends the attacker's parameters multiplied by a million, so that one attacker dominates any plain mean. */
import type { Attack } from './attack.ts'

const FACTOR = 1e6

export function huge(): Attack {
  return { lie: (own) => own.map((value) => FACTOR * value) }
}
