/**
 * /grapevine/policy/2, by which a peer fetches a trusted peer's best policy. The policy is a checkpoint file, downloaded like a snapshot
 * (wire/state.ts): the server describes the file in an `offer`, and the client requests it `range` by `range` and then says `done`. The
 * protocol adds three one-byte request kinds that wire/state.ts does not use.
 */
import { PROTOCOL_VERSION } from '../../wire/protocol.ts'

export const POLICY_PROTOCOL = `/grapevine/policy/${PROTOCOL_VERSION[0]}`

/** Requests an offer. A requester that is not a running peer appends its credential (wire/credential.ts). */
export const BEST = 64

/** Announces that the requester is about to stop. The responder tries to fetch the requester's policy, and then replies `done`. */
export const LEAVING = 65

/**
 * Requests an offer of the peer's earlier best policy. That policy exists if the checkpoint fetched with BEST has `hasRival`, which means
 * that the two have not been compared yet.
 */
export const RIVAL = 66
