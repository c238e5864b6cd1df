/** Tells the user, once for each start, that this peer is a guest, and how it can be trusted. */
import type { Peer } from '../../peer/peer.ts'
import type { Running } from '../running.ts'

const MESSAGE =
  "This peer is a guest, because it joined without the run's secret. It shares no experience, gradients or best policy, and its steps do not count towards the run's budget. To be trusted, join again with the invite token that grapevine invite prints on the run's creator."

/** The returned function stops watching. */
export function watchGuest({ run, trusted, observing, membership }: Peer, emit: Running['emit']): () => void {
  if (!run.joined || observing || membership.hasSecret) return () => undefined
  const check = () => {
    if (!trusted.isGuestOf(run.source)) return
    release()
    emit({ event: 'note', code: 'guest', message: MESSAGE })
  }
  const release = trusted.onChange(check)
  check()
  return release
}
