/** What the sending and the receiving side of shared experience have in common. */
import type { ExperienceFormat } from '../../ports/experience.ts'
import type { CooperationContext } from '../way.ts'

export interface SharingOptions extends CooperationContext {
  readonly format: ExperienceFormat
}
