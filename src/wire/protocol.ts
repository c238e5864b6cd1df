/**
 * The protocol names and gossip topics of this version. Peers with the same major version can train together. A minor version may add
 * settings and request kinds, but never changes a message layout. A peer answers a kind of request that it does not know with
 * `unknown_request`.
 */

/** [major, minor] of the wire formats and of the manifest. */
export const PROTOCOL_VERSION: readonly [number, number] = [2, 1]

/**
 * The agent version for libp2p's identify protocol. A peer whose agent version does not begin with `grapevine/` belongs to another network.
 */
export const AGENT_VERSION = `grapevine/${PROTOCOL_VERSION[0]}.${PROTOCOL_VERSION[1]}`

/** Downloads a run's shared settings (its manifest) and a peer's model: see state.ts. */
export const STATE_PROTOCOL = `/grapevine/state/${PROTOCOL_VERSION[0]}`

/**
 * Swaps credentials, which prove that a peer has the run's secret. The request is the requester's credential, or one byte if it has not
 * joined the run yet. The response is the responder's credential (credential.ts).
 */
export const CREDENTIAL_PROTOCOL = `/grapevine/credential/${PROTOCOL_VERSION[0]}`

/** Tells a peer why this one could not join: see join-report.ts. The name has no run id, because the joiner may have expected another run. */
export const JOIN_REPORT_PROTOCOL = `/grapevine/join-report/${PROTOCOL_VERSION[0]}`

/**
 * Asks how long a run has been training, which a peer must know if the schedules end after a set time. The request is one byte, which is
 * ignored. The response is the milliseconds in 8 bytes, little-endian.
 */
export function runTimeProtocol(run: string): string {
  return `/grapevine/time/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/**
 * With `--until plateau`, tells a peer that the returns have stopped rising. The request is the milliseconds until the run ends, in 8
 * bytes, little-endian. The response is empty.
 */
export function plateauProtocol(run: string): string {
  return `/grapevine/plateau/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** The gossip topic on which a peer publishes its own entry of the run's ledger: see peer/ledger/exchange.ts. */
export function ledgerTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/ledger`
}

/** Swaps two neighbours' own entries, and brings the responder's whole ledger if it differs from the requester's. */
export function ledgerProtocol(run: string): string {
  return `/grapevine/ledger/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Tells a trusted neighbour the value in which this peer differs from the run's sample: see daemon/sample/reports.ts. */
export function sampleReportProtocol(run: string): string {
  return `/grapevine/sample-report/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Asks a peer for the run's sample of its environment's behaviour: see daemon/sample/exchange.ts. */
export function sampleProtocol(run: string): string {
  return `/grapevine/sample/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** The request for the accepted edit of a run's environment (edit.ts). */
export function editProtocol(run: string): string {
  return `/grapevine/edit/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Gossip topic of what peers found when they played the run's sample: see sample-report.ts. */
export function sampleTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/sample`
}

/** Asks a neighbour to forward the parameter changes of certain peers: see forwarding.ts. */
export function forwardingProtocol(run: string): string {
  return `/grapevine/forwarding/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Averages parameters between two peers: see exchange.ts. */
export const EXCHANGE_PROTOCOL = `/grapevine/exchange/${PROTOCOL_VERSION[0]}`

/** Shares transitions or rollouts: see experience.ts. */
export const EXPERIENCE_PROTOCOL = `/grapevine/experience/${PROTOCOL_VERSION[0]}`

/**
 * Carries heartbeats, one per request, to peers that can be reached only through a relay. A prefix of the run id is enough to tell runs
 * apart.
 */
export function relayedHeartbeatProtocol(run: string): string {
  return `/grapevine/beacon/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Gossip topic of a run's heartbeats. `run` is the run id in hex. */
export function heartbeatTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/beacon`
}

/** Gossip topic of a run's credentials; `run` is the run id in hex. */
export function credentialTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/credential`
}

/** Gossip topic of the returns or successes of a run's training episodes: see peer/membership/solved.ts. */
export function returnsTopic(run: string, score: 'returns' | 'successes' = 'returns'): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/${score}`
}

/** Gossip topic of a run's parameter frames; `run` is the run id in hex. */
export function parameterTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/params`
}

/** Gossip topic of a run's quantised parameter changes: see change.ts. */
export function changeTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/changes`
}

/** Gossip topic on which a run's peers announce that they can be in a group: see group/messages.ts. */
export function groupTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/gradients`
}

/** The protocol for all messages of a group that are not gossiped. */
export function groupProtocol(run: string): string {
  return `/grapevine/gradients/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}
