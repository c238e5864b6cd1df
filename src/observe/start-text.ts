/** What a summary says and advises about the policy that training began with. */

import type { RunSummary, StartComparison } from '../ports/summary.ts'
import { assignment, flag } from '../util/advice.ts'
import { count, mean, plural } from './format.ts'

/** `last` is the comparison of the run's final policy, if the summary describes an earlier one. */
export function startText(start: StartComparison, last?: StartComparison): string {
  const name = `the starting policy${start.steps > 0 ? ` (from step ${count(start.steps)})` : ''}`
  if (start.isKept) {
    const loss = last ? `: on the same ${plural(last.episodes, 'episode')} the last one returns ${gainText(last)}` : ''
    return `Training made the policy worse, so this is ${name}${loss}.`
  }
  const opening = {
    better: `Training improved on ${name}`,
    worse: `Training made the policy worse than ${name}`,
    unclear: `Training did not clearly improve on ${name}`,
  }[start.verdict]
  const returns = `on the same ${plural(start.episodes, 'episode')} that policy returns ${mean(start.mean)}, and this one ${gainText(start)}`
  const later = start.verdict === 'better' && start.gain <= 0 ? ', but it leaves states that earn more after the time limit' : ''
  const fell = last?.verdict === 'worse' ? ' Later training made the policy worse than it was at the start.' : ''
  return `${opening}: ${returns}${later}.${fell}`
}

function gainText({ gain, error, episodes }: StartComparison): string {
  return `${mean(Math.abs(gain))}${episodes > 1 ? ` ± ${mean(error)}` : ''} ${gain < 0 ? 'less' : 'more'}`
}

/** Whether the run's last policy is worse than the one that training began with. */
export function isSpoiled({ start, last }: Pick<RunSummary, 'start' | 'last'>): boolean {
  return start?.verdict === 'worse' || last?.start?.verdict === 'worse'
}

/** The advice for a run that `isSpoiled`, as a clause that can follow "Next: ". */
export function spoiledAdvice(): string {
  const how = `begin a new run from the best policy (${flag('init-from')}) with a lower learning rate (${assignment('learningRate')})`
  return `${how}, and check that the reward pays for what the starting policy does well.`
}
