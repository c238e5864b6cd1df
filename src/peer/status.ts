/**
 * Builds a peer's status report (its progress, the other peers and its counters) as one plain, cloneable value.
 *
 * A `mix` is one averaging step with another peer, and a `way` is a way of cooperating, such as gradient averaging or shared `rollouts`.
 */

import { graphNamed } from '../average/partners/graph.ts'
import { sizeOfGraph } from '../average/partners/graph-text.ts'
import { aloneForecastText, averagingText, cooperationText, forecastText, oneMoreText } from '../cooperation/texts.ts'
import { infoMetrics } from '../envs/contract/infos/metrics.ts'
import { DEFAULT_OPPONENT } from '../learn/evaluate/opponents.ts'
import type { PeerStatus } from '../observe/events.ts'
import { runFields } from '../observe/whole-run.ts'
import type { HostRow } from '../ports/hosts.ts'
import { algorithmOf, taskOf } from '../wire/manifest.ts'
import { AGENT_VERSION } from '../wire/protocol.ts'
import type { RemotePeer } from './membership/remote-peers.ts'
import { speedOf } from './membership/totals.ts'
import { trustAt } from './membership/trust.ts'
import type { Peer } from './peer.ts'
import type { PeerPorts } from './run/run.ts'

/** `launched` has what their hosts say about the peers that this one has launched. */
export function peerStatus(
  peer: Peer,
  ports: Pick<PeerPorts, 'network' | 'clock'>,
  uptimeMs: number,
  launched: readonly HostRow[] = [],
): PeerStatus {
  const { manifest, learner, id } = peer.run
  const { engine, machine } = learner.describe()
  const progress = learner.progress()
  const nowMs = ports.clock.now()
  const connected = new Map(ports.network.peers().map((other) => [other.id, other]))
  const names = peer.membership.names()
  const peerName = names.get(ports.network.id)
  const gain = peer.gain.now()
  const peers = peer.remotes.listed().map((remote) => ({
    id: remote.id,
    ...(names.has(remote.id) ? { name: names.get(remote.id)! } : {}),
    trusted: peer.trusted.has(remote.id),
    state: remote.state,
    ...(remote.joinFailure && { joinFailure: remote.joinFailure }),
    steps: remote.heartbeat && remote.steps,
    returnMean: remote.heartbeat?.returnMean ?? null,
    stepsPerSecond: speedOf(remote),
    paused: remote.heartbeat?.holding === true,
    mixedBytes: remote.mixedBytes,
    mixes: remote.mixes,
    refused: [...remote.refusals.values()].reduce((sum, count) => sum + count, 0),
    version: remote.heartbeat?.version ?? null,
    observing: remote.heartbeat?.observing === true,
    connected: connected.has(remote.id),
    relayed: connected.get(remote.id)?.relayed === true,
    heardSecondsAgo: Math.round((nowMs - remote.heardAtMs) / 1_000),
    mixedSecondsAgo: remote.lastMixMs === null ? null : Math.round((nowMs - remote.lastMixMs) / 1_000),
    ...trustOf(remote, nowMs),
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
    strategy: manifest.averaging.rule === 'changes' ? 'broadcast' : manifest.averaging.strategy,
    ...graphOf(manifest.averaging.partner),
    engine,
    ...(machine && { machine }),
    steps: progress.steps,
    updates: progress.updates,
    stepsPerSecond: peer.training.paused ? 0 : peer.stats.stepsPerSecond,
    steadyStepsPerSecond: peer.stats.steadyStepsPerSecond,
    returnMean: progress.returnMean,
    ...(progress.returnBound && { returnBound: progress.returnBound }),
    ...infoMetrics(progress),
    episodes: progress.episodes,
    ...runFields(peer.ledger.describe(launched), ports.network.id),
    ...(launched.length === 0 ? {} : { launched }),
    ...(gain && { gain }),
    ...(progress.totalSteps === undefined ? {} : { totalSteps: progress.totalSteps }),
    trusts: peer.trusted.scope,
    ...cooperationStatus(peer),
    paused: peer.training.paused,
    observing: peer.observing,
    consensusDistance: peer.consensusDistance(),
    relayedOnly: peer.membership.relayed.isAlone,
    reachable: ports.network.reachable?.() ?? null,
    peers,
    counters: peer.counters(),
    ...(peer.run.choice && { choice: peer.run.choice }),
  }
}

function cooperationStatus(peer: Peer): Partial<PeerStatus> {
  const { manifest, learner, cooperation: ofRun } = peer.run
  const { steps, collecting } = learner.progress()
  const now = peer.cooperation()
  const fields: Partial<PeerStatus> = Object.assign({}, ...peer.ways.map((way) => way.status?.()))
  const rule = peer.averaging.kind
  const cooperation = cooperationText(ofRun, { ...fields, rule, algorithm: algorithmOf(manifest), steps }, now)
  const status = {
    cooperation,
    rule,
    averaging: averagingText(ofRun, rule, manifest.averaging.strategy),
    way: now.way,
    reason: now.reason,
    ...fields,
  }
  // The `forecast` tells the user what one more peer would gain, unless the last one brought little. `collecting` is the share of time
  // spent stepping environments.
  const { times, peers = 1 } = fields.group ?? {}
  const forecast = (text: string) => (peer.trusted.alive().length === 0 || peer.gain.hasLastHelped ? { forecast: text } : {})
  if (times) return { ...status, ...forecast(oneMoreText(times.soonerWithOneMore, peers, 'exchanges would take most of what it saves')) }
  if (ofRun.way === 'rollouts' && now.way !== ofRun.way) return { ...status, forecast: aloneForecastText(now.reason) }
  return collecting === undefined
    ? status
    : { ...status, collecting, ...forecast(forecastText(collecting, 1 + peer.trusted.alive().length)) }
}

/** A peer's score, which falls with each invalid message that it sends. It is unrelated to `trusted`. */
function trustOf({ trust, refusals }: RemotePeer, nowMs: number) {
  const { score, muted } = trustAt(trust, nowMs)
  return { trust: score, muted, causes: Object.fromEntries(refusals) }
}

function graphOf(partner: string): Pick<PeerStatus, 'graph'> {
  const graph = graphNamed(partner)
  return graph === null ? {} : { graph: sizeOfGraph(graph) }
}
