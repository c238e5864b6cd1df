/**
 * Tells a task that depends on Python's hash seed from one whose sets only order random draws. The second kind plays other episodes with
 * another hash seed, but the same observation and action still earn the same reward, so its policy works in every process.
 */
import type { Frame, Play } from './play.ts'

/** The fewest steps with an observation and action that both plays have, from which their agreement shows that the task is the same. */
const COMMON_STEPS_MIN = 8

interface Step {
  /** The observation before the step, and the action. */
  readonly cause: string
  readonly reward: string
  readonly next: string
}

/** Whether two plays of the same seeds and actions, with different hash seeds, prove that a policy for one would be wrong in the other. */
export function changesTask(usual: Play, other: Play): boolean {
  const [one, two] = [stepsOf(usual, other), stepsOf(other, usual)]
  if (contradict(one, two, 'reward')) return true
  // One step with another outcome may be a draw, so the outcomes count only where steps have shown that they have no noise.
  const causes = new Set(one.map(({ cause }) => cause))
  if (one.length - causes.size >= COMMON_STEPS_MIN && contradict(one, two, 'next')) return true
  // The same episodes in other words: the rewards vary and agree, although the policy would have seen something else.
  const isRelabelled = new Set(one.map(({ reward }) => reward)).size > 1 && one.every(({ reward }, i) => reward === two[i]!.reward)
  const common = two.filter(({ cause }, i) => cause !== one[i]!.cause && causes.has(cause)).length
  return isRelabelled && common < COMMON_STEPS_MIN && one.some(({ cause }, i) => cause !== two[i]!.cause)
}

/** Whether each cause has a single `effect` within each play, and some cause has another in the second play than in the first. */
function contradict(one: readonly Step[], two: readonly Step[], effect: 'reward' | 'next'): boolean {
  const [first, second] = [one, two].map((steps) => {
    const effects = new Map(steps.map((step) => [step.cause, step[effect]]))
    return steps.every((step) => effects.get(step.cause) === step[effect]) ? effects : null
  })
  return Boolean(first && second && [...first].some(([cause, value]) => (second.get(cause) ?? value) !== value))
}

/** The steps of `play` that `beside` has too, without the values that either lacks. */
function stepsOf(play: Play, beside: Play): Step[] {
  return play.episodes.flatMap(({ frames, actions }, episode) => {
    const theirs = beside.episodes[episode]?.frames ?? []
    const shown = (at: number, prefix: string) => valuesOf(frames[at]!, theirs[at]!, prefix)
    return actions.slice(0, Math.max(0, Math.min(frames.length, theirs.length) - 1)).map((action, step) => ({
      cause: `${shown(step, 'observation')} ${action}`,
      reward: shown(step + 1, 'reward'),
      next: shown(step + 1, 'observation'),
    }))
  })
}

/** Five digits leave out what another order of a sum changes. */
function valuesOf(frame: Frame, beside: Frame, prefix: string): string {
  const fields = Object.entries(frame).filter(([field]) => field.startsWith(prefix))
  return String(fields.map(([field, values]) => values.map((value, i) => (beside[field]?.[i] === null ? '' : value?.toPrecision(5)))))
}
