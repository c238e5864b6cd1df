/**
 * Agents that work shifts: agent i plays the steps from `spans[i][0]` to before `spans[i][1]`, sees [1 + i, step], and gets 1 for each step.
 * test/envs/bridge/shifts.py is the same in PettingZoo. With `masked` only choice 3 is allowed, and any other throws.
 */
import type { DeclaredSpace, OwnEnvironment } from '../../src/envs/contract/declared.ts'

interface ShiftOptions {
  readonly spans?: readonly (readonly [first: number, end: number])[]
  /** Shifts end truncated instead of terminated. */
  readonly cut?: boolean
  readonly masked?: boolean
  readonly actionSpace?: DeclaredSpace
}

export function shifts({
  spans = [],
  cut = false,
  masked = false,
  actionSpace = { kind: 'discrete', n: 4 },
}: ShiftOptions): OwnEnvironment {
  let t = 0
  const last = Math.max(...spans.map(([, end]) => end))
  const works = (step: number) => spans.map(([first, end]) => first <= step && step < end)
  const shown = (to: readonly boolean[]) => ({
    observation: to.map((sees, i) => (sees ? [1 + i, t] : null)),
    info: masked ? { actionMask: to.map((sees) => (sees ? [0, 0, 0, 1] : null)) } : {},
  })
  return {
    agents: spans.length,
    observationSpace: { kind: 'box', shape: [2], low: [1, 0], high: 99 },
    actionSpace,
    reset() {
      t = 0
      return shown(works(0))
    },
    step(actions: readonly unknown[]) {
      const acted = works(t++)
      if (masked && acted.some((flag, i) => flag && actions[i] !== 3)) throw new Error('a forbidden choice')
      const ended = spans.map(([, end]) => t === end || t === last)
      return {
        ...shown(works(t).map((flag, i) => flag || acted[i]!)),
        reward: 1,
        terminated: cut ? false : ended,
        truncated: cut ? ended : false,
      }
    },
    saveState: () => Uint8Array.of(t),
    restoreState(bytes) {
      t = bytes[0]!
    },
  }
}
