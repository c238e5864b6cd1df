/**
 * Names under which peers of this version meet. Equal majors join; a minor adds request kinds and settings that older peers answer with
 * "unknown", and never changes a layout.
 */

/** [major, minor] of the wire formats. A manifest may name a later minor: see abilities.ts. */
export const PROTOCOL_VERSION: readonly [number, number] = [1, 0]

/** The identify agent version: anything that does not begin with `grapevine/` is another network. */
export const AGENT_VERSION = `grapevine/${PROTOCOL_VERSION[0]}.${PROTOCOL_VERSION[1]}`

/** Manifest and snapshots: see state.ts. */
export const STATE_PROTOCOL = `/grapevine/state/${PROTOCOL_VERSION[0]}`

/** The request is the asker's credential, or one byte while it takes no part yet; the answer is the other's: see credential.ts. */
export const CREDENTIAL_PROTOCOL = `/grapevine/credential/${PROTOCOL_VERSION[0]}`

/** Exchanges of parameters: see exchange.ts. */
export const EXCHANGE_PROTOCOL = `/grapevine/exchange/${PROTOCOL_VERSION[0]}`

/** Experience: see experience.ts. */
export const EXPERIENCE_PROTOCOL = `/grapevine/experience/${PROTOCOL_VERSION[0]}`

/** The same with action masks, which peers of 1.0 know nothing of: they do not speak this protocol and are not taken for liars. */
export const MASKED_EXPERIENCE_PROTOCOL = `${EXPERIENCE_PROTOCOL}/masked`

/** Beacons for peers that are reached through a relay only, one a request; the beginning of the run id is enough to tell runs apart. */
export function relayedBeaconProtocol(run: string): string {
  return `/grapevine/beacon/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Gossip topic of a run's beacons; `run` is the run id in hex. */
export function beaconTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/beacon`
}

/** Gossip topic of a run's credentials; `run` is the run id in hex. */
export function credentialTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/credential`
}

/** Gossip topic of a run's parameter frames; `run` is the run id in hex. */
export function parameterTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/params`
}

/**
 * Gossip topic of a run's rounds with a common start: see rounds/contribution.ts. Only peers that are ready for one subscribe. Peers of 0.2.0 compute
 * another step, on this topic without the 2, so the two kinds only average with each other.
 */
export function roundTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/2/rounds`
}

/** Gossip topic on which a run's peers say that they can average gradients: see gradients/messages.ts. */
export function gradientTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/gradients`
}

/** The channel of their other messages. */
export function gradientProtocol(run: string): string {
  return `/grapevine/gradients/${PROTOCOL_VERSION[0]}/${run.slice(0, 16)}`
}

/** Contributions that are too large for gossip. */
export const ROUND_PROTOCOL = `/grapevine/round/${PROTOCOL_VERSION[0]}`
