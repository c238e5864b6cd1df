/** Counts the faults in one lane, and decides when creating an instance again no longer helps. */
import { BROKEN_EPISODES_MAX, ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../contract/limits.ts'
import type { Fault, Rows } from './protocol.ts'

/** The faults of one instance, or of the whole lane, since its last complete episode or ENVIRONMENT_RECOVERED_STEPS good steps. */
interface Streak {
  readonly times: number
  /** How many of those faults came after the last good step. */
  readonly barren: number
  readonly atStep: number
}

export interface GivenUp {
  readonly times: number
  /** True if the environment still steps, and only finishes no episode. Waiting would not mend that. */
  readonly stillSteps: boolean
}

/** Whether a fault costs the episodes of all rows in its lane. */
export function isOfLane({ of }: Fault): boolean {
  return of === 'vector' || of === 'worker'
}

export class Patience {
  steps = 0
  /** By an instance's first row, or by what has failed for the whole lane. */
  readonly #streaks = new Map<number | Fault['of'], Streak>()

  /** Records a step, before its `faults` are counted. */
  stepped({ terminated, truncated, team }: Rows, faults: readonly Fault[]): void {
    this.steps++
    if (this.#streaks.size === 0 || faults.some(isOfLane)) return
    for (let row = 0; row < terminated.length; row++) {
      const hasEnded = (team?.over[row] ?? terminated[row]! | truncated[row]!) !== 0
      if (!hasEnded || faults.some((fault) => fault.row === row && fault.call === 'step')) continue
      for (const key of [row, 'vector', 'worker'] as const) this.#streaks.delete(key)
    }
  }

  /** Counts a fault. Returns null unless that was one too many. */
  failed(fault: Fault): GivenUp | null {
    const key = isOfLane(fault) ? fault.of : fault.row
    const before = this.#streaks.get(key) ?? { times: 0, barren: 0, atStep: 0 }
    const goodSteps = this.steps - before.atStep - Number(fault.call === 'step')
    const times = goodSteps >= ENVIRONMENT_RECOVERED_STEPS ? 1 : before.times + 1
    const barren = goodSteps > 0 ? 1 : before.barren + 1
    this.#streaks.set(key, { times, barren, atStep: this.steps })
    // Illegal moves may break most episodes. They do not end a worker, whose start also takes far longer.
    if (fault.of === 'worker') return times > ENVIRONMENT_FAULTS_MAX ? { times, stillSteps: goodSteps > 0 } : null
    const stillSteps = barren <= ENVIRONMENT_FAULTS_MAX
    return stillSteps && times <= BROKEN_EPISODES_MAX ? null : { times, stillSteps }
  }
}
