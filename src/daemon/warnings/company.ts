/** Warns when a peer that should have partners is training alone. A run that never had other peers gets no warning. */

import type { Clock } from '../../ports/clock.ts'
import { commandLine } from '../../util/shell/command.ts'
import { ALONE_MS } from '../limits.ts'
import type { Running } from '../running.ts'

interface CompanyOptions extends Pick<Running, 'dataDir' | 'on' | 'emit'> {
  /** The number of other live peers that train and average. */
  readonly alive: () => number
  /** The number of other peers' addresses that were known when this peer started. */
  readonly known: number
  readonly clock: Pick<Clock, 'after'>
}

const RECONNECT_ADVICE =
  'It keeps trying to reach them. Are they running, and connected to the network? If their addresses have changed, give it one that grapevine status shows there'

/** Warns once whenever this peer has had no other peer for ALONE_MS. The returned function stops watching. */
export function watchCompany({ alive, known, dataDir, clock, on, emit }: CompanyOptions): () => void {
  const meet = commandLine(['meet', 'ADDRESS'], { 'data-dir': dataDir })
  let cancel: (() => void) | null = null
  const warnIfStillAlone = (what: string) => {
    cancel = clock.after(ALONE_MS, () =>
      emit({ event: 'warning', code: 'alone', message: `${what}, so this one learns alone. ${RECONNECT_ADVICE}: ${meet}` }),
    )
  }
  if (known > 0 && alive() === 0) warnIfStillAlone('None of the peers that were in this run before answers')
  let hadCompany = alive() > 0
  const release = on(({ event }) => {
    if (event !== 'peer') return
    const hasCompany = alive() > 0
    if (hasCompany) cancel?.()
    else if (hadCompany) warnIfStillAlone('All other peers of this run have left or are out of reach')
    hadCompany = hasCompany
  })
  return () => {
    release()
    cancel?.()
  }
}
