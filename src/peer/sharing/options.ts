/** What the sending and the receiving side of shared experience have in common. */
import type { ExperienceFormat } from '../../ports/experience.ts'
import { EXPERIENCE_PROTOCOL, MASKED_EXPERIENCE_PROTOCOL } from '../../wire/protocol.ts'
import type { CooperationContext } from '../way.ts'

export interface SharingOptions extends CooperationContext {
  readonly format: ExperienceFormat
}

/** Experience with action masks has a protocol of its own. */
export function protocolOf(format: ExperienceFormat): string {
  return format.masked === true ? MASKED_EXPERIENCE_PROTOCOL : EXPERIENCE_PROTOCOL
}
