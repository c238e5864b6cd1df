/** Estimates when a queue of jobs ends. Jobs of one `kind` take about equally long. All times are in seconds. */

export interface Work {
  readonly finished: readonly { readonly kind: string; readonly seconds: number }[]
  /** `share` is the part of its work that a job has done in `seconds`, or 0 if that is unknown. */
  readonly running: readonly { readonly kind: string; readonly seconds: number; readonly share: number }[]
  /** The kinds of the waiting jobs, in their order. */
  readonly waiting: readonly string[]
  readonly slots: number
}

/** The time until the last job ends if each takes the next free slot. Null if there is no slot, or nothing is known about any duration. */
export function timeLeft({ finished, running, waiting, slots }: Work): number | null {
  const projected = running.filter(({ share }) => share > 0).map(({ kind, seconds, share }) => ({ kind, seconds: seconds / share }))
  if (slots === 0 || finished.length + projected.length === 0) return null
  const usual = meanOf(finished.length > 0 ? finished : projected)
  const byKind = (timed: Work['finished']) => [...Map.groupBy(timed, ({ kind }) => kind)].map(([kind, all]) => [kind, meanOf(all)] as const)
  // A finished job's duration replaces a projected one of its kind.
  const durations = new Map([...byKind(projected), ...byKind(finished)])
  const freeIn = running.map(({ kind, seconds, share }) =>
    Math.max((durations.get(kind) ?? usual) - seconds, share > 0 ? seconds / share - seconds : 0),
  )
  while (freeIn.length < slots) freeIn.push(0)
  for (const kind of waiting) freeIn[freeIn.indexOf(Math.min(...freeIn))]! += durations.get(kind) ?? usual
  return Math.max(...freeIn)
}

function meanOf(timed: Work['finished']): number {
  return timed.reduce((sum, { seconds }) => sum + seconds, 0) / timed.length
}
