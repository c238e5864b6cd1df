/** What the sending and the receiving side of shared experience have in common. */
import type { ExperienceFormat } from '../../ports/experience.ts'
import { EXPERIENCE_PROTOCOL, MASKED_EXPERIENCE_PROTOCOL } from '../../wire/protocol.ts'
import type { WayContext } from '../way.ts'

export interface SharingOptions extends WayContext {
  readonly format: ExperienceFormat
}

/** Experience with action masks has a protocol of its own. */
export function protocolOf(format: ExperienceFormat): string {
  return format.masked === true ? MASKED_EXPERIENCE_PROTOCOL : EXPERIENCE_PROTOCOL
}
