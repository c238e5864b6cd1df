/**
 * /grapevine/policy/1: how a peer gets the best policy of a trusted one. The policy is a sealed checkpoint, and travels as a snapshot does
 * (wire/state.ts): an `offer`, then `range` and `done`. Two requests of one byte are added, whose kinds wire/state.ts does not use.
 */
import { PROTOCOL_VERSION } from '../../wire/protocol.ts'

export const POLICY_PROTOCOL = `/grapevine/policy/${PROTOCOL_VERSION[0]}`

/** Asks for an offer. A credential (wire/credential.ts) may follow, from an asker whose peer is not running. */
export const BEST = 64

/** The asker is about to stop; `done` says that its policy has been fetched. */
export const LEAVING = 65
