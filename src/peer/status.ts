/** What a peer says of itself when asked: one plain, cloneable value. */

import { graphNamed } from '../average/partners/graph.ts'
import { sizeOfGraph } from '../average/partners/graph-text.ts'
import { infoMetrics } from '../envs/infos/metrics.ts'
import { findAlgorithm } from '../learn/algorithms/registry.ts'
import { DEFAULT_OPPONENT } from '../learn/evaluate/opponents.ts'
import type { PeerStatus } from '../observe/events.ts'
import type { Progress } from '../ports/learner.ts'
import { algorithmOf, taskOf } from '../wire/manifest.ts'
import { AGENT_VERSION } from '../wire/protocol.ts'
import type { Author } from './membership/authors.ts'
import { trustAt } from './membership/trust.ts'
import type { Peer } from './peer.ts'
import type { PeerPorts } from './run/run.ts'
import { hasRounds, type PeerReason, type SharingMode, sharingOf } from './sharing/mode.ts'
import { agreeingText, aloneForecastText, cooperationText, forecastText, OUTSIDE_ROUNDS_TEXT, roundsText } from './sharing/texts.ts'

const WAYS = { none: 'averaging', sampled: 'samples', pooled: 'rollouts' } as const

/** `chosen`: the run's mode with its reason, where this peer has just created it. */
export function peerStatus(peer: Peer, ports: Pick<PeerPorts, 'network' | 'clock'>, uptimeMs: number, chosen?: SharingMode): PeerStatus {
  const { manifest, learner, id } = peer.run
  const { engine, machine } = learner.describe()
  const progress = learner.progress()
  const nowMs = ports.clock.now()
  const connected = new Map(ports.network.peers().map((other) => [other.id, other]))
  const names = peer.names()
  const peerName = names.get(ports.network.id)
  const peers = peer.authors.values().map((author) => ({
    id: author.id,
    ...(names.has(author.id) ? { name: names.get(author.id)! } : {}),
    trusted: peer.trusted.has(author.id),
    state: author.state,
    steps: author.beacon?.steps ?? null,
    returnMean: author.beacon?.returnMean ?? null,
    mixes: author.mixes,
    refused: [...author.refusals.values()].reduce((sum, count) => sum + count, 0),
    version: author.beacon?.version ?? null,
    observing: author.beacon?.observing === true,
    connected: connected.has(author.id),
    relayed: connected.get(author.id)?.relayed === true,
    heardSecondsAgo: Math.round((nowMs - author.heardAtMs) / 1_000),
    mixedSecondsAgo: author.lastMixMs === null ? null : Math.round((nowMs - author.lastMixMs) / 1_000),
    ...trustOf(author, nowMs),
  }))
  return {
    peer: ports.network.id,
    ...(peerName === undefined ? {} : { peerName }),
    run: id,
    name: manifest.name,
    version: AGENT_VERSION,
    uptimeSeconds: Math.round(uptimeMs / 1_000),
    addresses: ports.network.addresses(),
    environment: taskOf(manifest),
    ...(manifest.environment?.players && { opponent: manifest.environment.opponent ?? DEFAULT_OPPONENT }),
    algorithm: algorithmOf(manifest),
    strategy: manifest.averaging.strategy,
    ...graphOf(manifest.averaging.partner),
    engine,
    ...(machine && { machine }),
    steps: progress.steps,
    updates: progress.updates,
    stepsPerSecond: peer.stepsPerSecond,
    returnMean: progress.returnMean,
    ...infoMetrics(progress),
    episodes: progress.episodes,
    swarm: peer.swarm(),
    ...(progress.totalSteps === undefined ? {} : { totalSteps: progress.totalSteps }),
    trusts: peer.trusted.scope,
    ...(peer.search === null
      ? {
          ...cooperationOf(peer, chosen ?? sharingOf(manifest)),
          ...forecastOf(progress, 1 + peer.trusted.alive().length, peer.collectsAlone),
        }
      : { search: peer.search.status() }),
    paused: peer.paused,
    observing: peer.observing,
    consensusDistance: peer.consensusDistance(),
    relayedOnly: peer.relayedOnly,
    reachable: ports.network.reachable?.() ?? null,
    peers,
    counters: peer.counters(),
  }
}

function cooperationOf({ commonRounds, collectsAlone, run }: Peer, mode: SharingMode): Pick<PeerStatus, 'cooperation' | 'way' | 'rounds'> {
  if (commonRounds === null && hasRounds(run.manifest)) return { cooperation: OUTSIDE_ROUNDS_TEXT, way: 'averaging', rounds: null }
  const algorithm = findAlgorithm(algorithmOf(run.manifest))
  const canSearch = algorithm?.search !== undefined
  if (commonRounds === null) {
    const agree = mode.kind === 'none' && algorithm?.changes === 'agree'
    const way = collectsAlone === null ? WAYS[mode.kind] : 'averaging'
    return { cooperation: agree ? agreeingText(algorithm.id, canSearch) : cooperationText(mode, collectsAlone), way }
  }
  const standing = commonRounds.standing()
  if (standing.kind !== 'rounds') return { cooperation: roundsText(standing, canSearch), way: 'averaging', rounds: null }
  // r is a mean over past rounds, which may have had more peers.
  const shown = { ...standing, r: Math.min(standing.r, standing.peers) }
  const { kind: _, ...rounds } = shown
  return { cooperation: roundsText(shown, canSearch), way: 'rounds', rounds }
}

function forecastOf({ collecting }: Progress, pooling: number, against: PeerReason | null): Pick<PeerStatus, 'collecting' | 'forecast'> {
  if (against !== null) return { forecast: aloneForecastText(against) }
  return collecting === undefined ? {} : { collecting, forecast: forecastText(collecting, pooling) }
}

function trustOf({ trust, refusals }: Author, nowMs: number) {
  const { score, muted } = trustAt(trust, nowMs)
  return { trust: score, muted, causes: Object.fromEntries(refusals) }
}

function graphOf(partner: string): Pick<PeerStatus, 'graph'> {
  const graph = graphNamed(partner)
  return graph === null ? {} : { graph: sizeOfGraph(graph) }
}
