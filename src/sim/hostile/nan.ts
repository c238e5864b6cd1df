/** Sets one parameter to NaN, which is enough to corrupt a mean permanently. */
import type { Attack } from './attack.ts'

export function nan(): Attack {
  return {
    lie(own, { random }) {
      const lie = own.slice()
      lie[Math.floor(random.uniform() * lie.length)] = Number.NaN
      return lie
    },
  }
}
