/**
 * Chooses how this peer shares experience with other peers: a sample of it (sampled.ts), or all transitions (pooled.ts). Training never
 * waits for shared experience.
 */
import { aloneWarning } from '../../cooperation/texts.ts'
import type { CooperationContext, CooperationMode } from '../way.ts'
import { PooledSharing } from './pooled.ts'
import { SampledSharing } from './sampled.ts'

export function sharingOf(context: CooperationContext): CooperationMode | null {
  const { run, learner, trusted, observing, emit } = context
  // The way `rollouts` means that peers share all their transitions.
  const isPooled = run.cooperation.way === 'rollouts'
  // A peer that can never trust another neither serves nor requests transitions.
  if (isPooled && trusted.scope === 'none')
    return { facts: () => ({ trustedPeers: 0 }), start: () => (observing ? undefined : emit(aloneWarning('untrusted'))) }
  // The learner describes no format if the run shares no experience.
  const format = learner.describe().experience
  if (format === undefined || observing) return null
  return isPooled ? new PooledSharing({ ...context, format }) : new SampledSharing({ ...context, format })
}
