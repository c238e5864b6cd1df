/** `--until`: the goals and limits that end a run. */
import { MAX_UNTIL_MINUTES } from './limits.ts'
import { asNumber, type Read, separatorFault, shown, wholeNumber } from './values.ts'

/** With `solved` or `success`, a limit on steps or minutes ends a run that has not reached its goal. */
export type UntilGiven = Goal & { readonly plateau?: true }

type Goal =
  | { readonly kind: 'plateau'; readonly minutes?: never }
  | { readonly kind: 'solved'; readonly steps?: number; readonly total?: number; readonly minutes?: number }
  | { readonly kind: 'success'; readonly rate: number; readonly steps?: number; readonly total?: number; readonly minutes?: number }
  | { readonly kind: 'steps'; readonly steps: number; readonly minutes?: number }
  /** A limit on the steps of all trusted peers together. */
  | { readonly kind: 'total'; readonly total: number; readonly minutes?: number }
  | { readonly kind: 'minutes'; readonly minutes: number }

/**
 * Reads one condition, or several of which the first to be met ends the run, as in solved,steps=1M or steps=1M,minutes=30. If the flag is
 * repeated, the last limit wins.
 */
export function readUntil(value: unknown): Read<UntilGiven> {
  const parts = [value].flat().map((one): unknown[] => (typeof one === 'string' ? conditionsIn(one) : [one]))
  if (!parts.flat().includes('plateau')) return readGoals(parts)
  const others = parts.map((list) => list.filter((part) => part !== 'plateau')).filter((list) => list.join() !== '')
  const read = others.length === 0 ? { value: { kind: 'plateau' } as const } : readGoals(others)
  return 'fault' in read ? read : { value: { ...read.value, plateau: true } }
}

/** Splits one `--until` at its commas. A comma between digits belongs to a number. */
export function conditionsIn(text: string): string[] {
  return text.split(/(?<!\d),|,(?!\d)/).map((part) => part.trim())
}

function readGoals(lists: readonly (readonly unknown[])[]): Read<UntilGiven> {
  const given = lists.flat()
  const goals: UntilGiven[] = []
  for (const each of given) {
    const read = readGoal(each)
    if ('fault' in read) return read
    goals.push(read.value)
  }
  const [kind, other] = new Set(goals.map((goal) => goal.kind).filter((each) => each === 'solved' || each === 'success'))
  if (other !== undefined) return { fault: 'takes either solved or success=R, not both' }
  if (kind !== undefined) return { value: Object.assign({}, ...goals, { kind }) }
  const together = goals.slice(-(lists.at(-1)?.length ?? 0))
  const [timed, counted] = [together.filter((goal) => goal.kind === 'minutes'), together.filter((goal) => goal.kind !== 'minutes')]
  if (together.length === 0 || timed.length > 1 || counted.length > 1)
    return { fault: `takes one limit of steps and one of minutes at most, as in steps=1M,minutes=30, not ${shown(given.join(','))}` }
  return { value: Object.assign({}, ...timed, ...counted) }
}

function readGoal(value: unknown): Read<UntilGiven> {
  if (value === 'solved') return { value: { kind: 'solved' } }
  const [, kind, amount] = typeof value === 'string' ? (/^(success|steps|total|minutes)=(.+)$/.exec(value) ?? []) : []
  if (kind === undefined) return { fault: `must be solved, plateau, success=R, steps=N, total=N or minutes=M, not ${shown(value)}` }
  const number = asNumber(amount)
  if (kind === 'success') {
    if (number > 0 && number <= 1) return { value: { kind, rate: number } }
    return { fault: `success must be a share of episodes above 0 and at most 1, such as 0.9, not ${shown(amount)}` }
  }
  if (kind === 'steps' || kind === 'total') {
    const steps = wholeNumber(amount, 1, Number.MAX_SAFE_INTEGER)
    if ('fault' in steps) return { fault: `${kind} ${steps.fault}` }
    return { value: kind === 'steps' ? { kind, steps: steps.value } : { kind, total: steps.value } }
  }
  // In minutes, a dot is a decimal point. Only a comma or the ending `.000` could be a thousands separator, and is refused as ambiguous.
  const ambiguity = /,|\.000$/.test(amount!) ? separatorFault(amount) : null
  if (ambiguity !== null) return { fault: `minutes ${ambiguity}` }
  if (number > 0 && number <= MAX_UNTIL_MINUTES) return { value: { kind: 'minutes', minutes: number } }
  return { fault: `minutes must be a number above 0 and at most ${MAX_UNTIL_MINUTES}, not ${shown(amount)}` }
}

/**
 * Whether the run ends at a plateau or a goal. A limit on its steps or minutes is then only a safety net, and not a budget that the
 * schedules should fill.
 */
export function hasGoal(until?: { readonly kind: string; readonly plateau?: true }): boolean {
  return until?.plateau === true || until?.kind === 'solved' || until?.kind === 'success'
}
