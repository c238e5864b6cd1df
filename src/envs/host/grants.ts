/**
 * Decides whether an environment may have an instance that does not train, for which purpose, and when. Everything that would create or
 * step one asks here. The user's wish always wins. Without it:
 *
 * - one instance (`n_envs=1`) may be a real system, such as a robot, and gets no action that training did not choose;
 * - instances with `{index}`, which often selects a device, are probed before training, and get nothing beside or after it;
 * - if a new instance empties a file of training, none is created once training has its own;
 * - a few instances, as licences or memory may demand, are not added to while training runs.
 */

import { hasIndex } from '../contract/options/indexed.ts'
import type { Options } from '../contract/options/options.ts'
import { declaredSingle } from './life/single.ts'

/** `playing` shows the policy, and `baselines` are random and constant actions. `seeding` restarts an evaluation's instances. */
export type Purpose = 'sample' | 'evaluation' | 'baselines' | 'seeding' | 'comparing' | 'playing'

export interface Limits {
  /** The number of training's instances, unless Grapevine may choose it. */
  readonly instances?: number | undefined
  readonly options: Options
  /** Whether the user has asked for fewer instances than usual. */
  readonly isScarce?: boolean
  /** A file of training that a new instance would empty, or in Python also add to. */
  readonly sharedFile?: string | null
}

/** `why` completes a sentence after "because". */
export type Grant = { readonly when: 'any time' | 'at the end' } | { readonly when: 'never'; readonly why: string }

const REAL_SYSTEM = 'an environment with a single instance or with {index} may be a real system'
const SHARED_FILE = 'a further instance would write to a file that training writes'

/** `isAsked`: the user has asked for instances with this purpose. */
export function grant(purpose: Purpose, { instances, options, isScarce, sharedFile }: Limits, isAsked = false): Grant {
  if (isAsked) return { when: 'any time' }
  if (instances === 1 || hasIndex(options)) return { when: 'never', why: REAL_SYSTEM }
  if (sharedFile) return { when: 'never', why: SHARED_FILE }
  return { when: isScarce && (purpose === 'sample' || purpose === 'evaluation') ? 'at the end' : 'any time' }
}

/** Why there may be no instance for `purpose` once training has begun, or null if there may be one. */
export function refusal(purpose: Purpose, limits: Limits, isAsked = false): string | null {
  const granted = grant(purpose, limits, isAsked)
  return 'why' in granted ? granted.why : null
}

/** Whether an instance may be stepped before training, to time it or to find its traits and faults. */
export function mayProbe(): boolean {
  return declaredSingle() === null
}
