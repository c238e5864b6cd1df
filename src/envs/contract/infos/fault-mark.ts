/** The last infos by which the supervisor says that a fault has ended an episode. */
import type { EpisodeInfo } from '../../../ports/info.ts'

const FAULT_MARK = 'grapevine/fault'

/** A fault of that one instance, which its action may have caused. Training learns to avoid such actions (wrappers/fault-penalty.ts). */
export const BY_OWN_FAULT: EpisodeInfo = Object.freeze({ [FAULT_MARK]: 1 })

/** A fault that ended the episodes of several instances, and does not say which of them caused it. */
export const BY_OTHER_FAULT: EpisodeInfo = Object.freeze({})

export function hasFaultMark(info: unknown): boolean {
  return typeof info === 'object' && info !== null && FAULT_MARK in info
}
