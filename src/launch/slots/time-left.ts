/** Estimates when a queue of jobs ends. Jobs of one `kind` take about equally long. All times are in seconds. */

export interface Work {
  readonly finished: readonly { readonly kind: string; readonly seconds: number }[]
  /** A job has run for `seconds`. `projected` is its whole duration at its recent pace, if that pace is known. */
  readonly running: readonly { readonly kind: string; readonly seconds: number; readonly projected?: number | undefined }[]
  /** The kinds of the waiting jobs, in their order. */
  readonly waiting: readonly string[]
  readonly slots: number
}

/** The time until the last job ends if each takes the next free slot. Null if there is no slot, or nothing is known about any duration. */
export function timeLeft({ finished, running, waiting, slots }: Work): number | null {
  const projected = running.flatMap(({ kind, projected: seconds }) => (seconds === undefined ? [] : { kind, seconds }))
  if (slots === 0 || finished.length + projected.length === 0) return null
  const usual = meanOf(finished.length > 0 ? finished : projected)
  const byKind = (timed: Work['finished']) => [...Map.groupBy(timed, ({ kind }) => kind)].map(([kind, all]) => [kind, meanOf(all)] as const)
  // A finished job's duration replaces a projected one of its kind.
  const durations = new Map([...byKind(projected), ...byKind(finished)])
  const freeIn = running.map(({ kind, seconds, projected: own = 0 }) => Math.max(0, Math.max(durations.get(kind) ?? usual, own) - seconds))
  while (freeIn.length < slots) freeIn.push(0)
  for (const kind of waiting) freeIn[freeIn.indexOf(Math.min(...freeIn))]! += durations.get(kind) ?? usual
  return Math.max(...freeIn)
}

function meanOf(timed: Work['finished']): number {
  return timed.reduce((sum, { seconds }) => sum + seconds, 0) / timed.length
}
