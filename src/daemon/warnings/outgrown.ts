/**
 * Warns if a run has more peers than its averaging strategy is suited for, and says how to continue from its weights in a new run for more
 * peers.
 */

import { MOST_BROADCAST_PEERS, MOST_PEERS_WITHOUT_GROUPS } from '../../average/limits.ts'
import { HEARTBEAT_PERIOD_PER_PEER_MS, SILENT_AFTER_PERIODS } from '../../peer/membership/limits.ts'
import { type CommandSettings, successorCommand } from '../../settings/machines/commands.ts'
import { flag } from '../../util/advice.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import type { Running } from '../running.ts'

export interface SizeOptions extends Pick<Running, 'dataDir' | 'on' | 'emit'> {
  readonly manifest: RunManifest
  /** The number of other live peers that train and average. */
  readonly alive: () => number
  readonly settings: CommandSettings
}

/** Warns once; the returned function ends the watch. */
export function watchSize(options: SizeOptions): () => void {
  const { manifest, alive, on, emit } = options
  const release = on(({ event }) => {
    if (event !== 'peer') return
    const peers = alive() + 1
    const cost = costOf(manifest.averaging, peers)
    if (cost === null) return
    release()
    const message = `${peers} peers take part in this run, and ${cost}. ${successor(options, 2 * peers)}`
    emit({ event: 'warning', code: 'outgrown', message })
  })
  return release
}

/** Describes the cost of having this many peers, or returns null if the run's strategy can handle them. */
function costOf({ strategy, partner, stretch }: RunManifest['averaging'], peers: number): string | null {
  if (strategy === 'broadcast' && partner === 'all') {
    if (peers <= MOST_BROADCAST_PEERS) return null
    return stretch === undefined
      ? `with broadcast each takes in the snapshots of all others, which is for ${MOST_BROADCAST_PEERS} at most`
      : `with broadcast rounds take ${(peers / stretch).toFixed(1)} times as long as with ${stretch}`
  }
  if (strategy === 'none' || partner === 'groups' || peers <= MOST_PEERS_WITHOUT_GROUPS) return null
  const seconds = Math.round((SILENT_AFTER_PERIODS * HEARTBEAT_PERIOD_PER_PEER_MS * peers) / 1_000)
  return `its partners are for ${MOST_PEERS_WITHOUT_GROUPS} at most: a peer that is gone is counted on for ${seconds} s more`
}

/**
 * Advice on creating a run for `expect` peers. The caller passes twice the current number, because a run that has grown tends to keep
 * growing.
 */
function successor({ manifest, dataDir, settings }: SizeOptions, expect: number): string {
  // With `--cooperation gossip`, `--expect` alone would keep the strategy `broadcast`, so the advice names a strategy too.
  const strategy = settings.typed?.cooperation === 'gossip' ? { strategy: 'pairwise' } : null
  if (manifest.program)
    return `A run that your training loop creates with ${flag('expect', expect)}${strategy ? ` and ${flag('strategy', 'pairwise')}` : ''} is for as many.`
  return `To continue from these weights in a run for more peers: ${successorCommand(settings, manifest, dataDir, { expect: `${expect}`, ...strategy })}`
}
