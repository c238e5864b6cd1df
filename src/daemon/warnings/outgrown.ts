/**
 * Warns if a run has more peers than its averaging strategy is suited for, and says how to continue from its weights in a new run for more
 * peers.
 */

import { MOST_BROADCAST_PEERS, MOST_PEERS_WITHOUT_GROUPS } from '../../average/limits.ts'
import { HEARTBEAT_PERIOD_PER_PEER_MS, SILENT_AFTER_PERIODS } from '../../peer/membership/limits.ts'
import type { CommandSettings } from '../../settings/machines/commands.ts'
import { successorCommand } from '../../settings/machines/successor.ts'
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
    const problem = sizeProblem(manifest.averaging, peers)
    if (problem === null) return
    release()
    // A run that has grown tends to keep growing, so the advice is for twice as many peers.
    const message = `This run has ${peers} peers. ${problem} ${adviceOnLargerRun(options, 2 * peers)}`
    emit({ event: 'warning', code: 'outgrown', message })
  })
  return release
}

/** A sentence on what goes wrong with this many peers, or null if the run's averaging can handle them. */
function sizeProblem(averaging: RunManifest['averaging'], peers: number): string | null {
  const { strategy, partner: partnerRule, stretch: roundsGrowAbovePeers } = averaging
  if (strategy === 'none') return null
  const everyPeerSendsToAll = strategy === 'broadcast' && partnerRule === 'all'
  if (everyPeerSendsToAll) return peers > MOST_BROADCAST_PEERS ? broadcastProblem(peers, roundsGrowAbovePeers) : null
  // The rule `groups` notices a lost peer by itself. All other rules wait for missing heartbeats, which get rarer as the run grows.
  const reliesOnHeartbeats = partnerRule !== 'groups'
  if (!reliesOnHeartbeats || peers <= MOST_PEERS_WITHOUT_GROUPS) return null
  const seconds = Math.round((SILENT_AFTER_PERIODS * HEARTBEAT_PERIOD_PER_PEER_MS * peers) / 1_000)
  return `The run's rule for choosing partners suits at most ${MOST_PEERS_WITHOUT_GROUPS} peers: a lost peer is now noticed only after ${seconds} s.`
}

/** A run either lengthens its averaging rounds in proportion to its peers, or gives each peer ever more weights to process per round. */
function broadcastProblem(peers: number, roundsGrowAbovePeers: number | undefined): string {
  if (roundsGrowAbovePeers === undefined)
    return `With the strategy broadcast, each peer processes the weights of all others, which leaves no time to learn above ${MOST_BROADCAST_PEERS} peers.`
  const slowdown = (peers / roundsGrowAbovePeers).toFixed(1)
  return `With the strategy broadcast, averaging rounds now take ${slowdown} times as long as with ${roundsGrowAbovePeers} peers.`
}

function adviceOnLargerRun({ manifest, dataDir, settings }: SizeOptions, expectedPeers: number): string {
  // With `--cooperation gossip`, `--expect` alone would keep the strategy `broadcast`, so the advice names a strategy too.
  const needsStrategy = (settings.typed?.cooperation ?? settings.runFlags?.cooperation) === 'gossip'
  // `program` marks the run of a custom training loop, which no command line can continue.
  if (manifest.program) {
    const flags = `${flag('expect', expectedPeers)}${needsStrategy ? ` and ${flag('strategy', 'pairwise')}` : ''}`
    return `To make room for more peers, have your training loop create a new run with ${flags}.`
  }
  // The run's strategy and partner rule are what it has outgrown.
  const changed = { expect: `${expectedPeers}`, strategy: needsStrategy ? 'pairwise' : undefined, partner: undefined }
  return `To continue from these weights in a run for more peers: ${successorCommand(settings, manifest, dataDir, changed)}`
}
