/**
 * `--until success=R` is reached when the share R of the last EPISODE_WINDOW training episodes succeeded. An episode without `is_success`
 * counts as a failure here. Otherwise an environment that reports only its successes would reach every goal with its first success.
 */

import { SUCCESS } from '../../envs/contract/infos/read.ts'
import { EPISODE_WINDOW } from '../../learn/limits.ts'
import type { Progress } from '../../ports/learner.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

export interface Ends {
  /** Called when the final evaluation begins. `stop` is called after that evaluation. */
  concluding?(): void
  stop(reason: string): void
  fail(error: GrapevineError): void
  warn(code: string, message: string): void
}

type Seen = Pick<Progress, 'episodes' | 'successRate' | 'successes' | 'info'>

/** The most `info` keys that a message lists, to help a user who has named the key differently. */
const SHOWN_NAMES = 8

/**
 * The number of episodes per window that may lack `is_success` without a warning. A few are normal, because an episode that ends with a
 * failure of the environment has no such key.
 */
const MAX_QUIETLY_UNREPORTED = 5

const REMEDY = `let the last step of every episode return an info with ${SUCCESS} true or false`

/**
 * Returns a progress listener that calls `ends.stop` when the success rate is reached. It calls `ends.fail` with `no_success` if none of
 * the first EPISODE_WINDOW episodes after `start` reported `is_success`.
 */
export function successWatch(rate: number, start: Seen, ends: Ends): (progress: Seen) => void {
  let isReported = start.successes !== undefined
  let isOver = false
  const warned = new Set<string>()
  const warnOnce = (code: string, message: string) => {
    if (!warned.has(code)) ends.warn(code, message)
    warned.add(code)
  }
  return ({ episodes, successRate = 0, successes, info = {} }) => {
    isReported ||= successes !== undefined
    if (isOver || episodes === start.episodes) return
    if (!isReported) {
      const names = Object.keys(info).slice(0, SHOWN_NAMES)
      const fault = `${flag('until', `success=${rate}`)} needs ${SUCCESS} in the last info of an episode`
      const others = names.length === 0 ? '' : ` (they have ${names.join(', ')})`
      isOver = episodes - start.episodes >= EPISODE_WINDOW
      if (!isOver) warnOnce('no_success', `${fault}, and no episode has had it yet${others}; ${REMEDY}.`)
      else {
        const message = `${fault}, and none of ${EPISODE_WINDOW} episodes had it${others}; ${REMEDY}, or choose another ${flag('until')}.`
        ends.fail(new GrapevineError('no_success', 'local', message))
      }
    }
    if (successes === undefined || episodes < EPISODE_WINDOW) return
    isOver = successes.count / EPISODE_WINDOW >= rate
    if (isOver) ends.stop('success')
    else if (successRate >= rate && successes.unreported > MAX_QUIETLY_UNREPORTED) {
      const fault = `${successes.unreported} of the last ${EPISODE_WINDOW} episodes had no ${SUCCESS}`
      warnOnce('success_unreported', `${fault}: the success rate leaves them out, and ${flag('until')} counts them as failures; ${REMEDY}.`)
    }
  }
}
