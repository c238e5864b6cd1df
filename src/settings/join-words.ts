/**
 * Parses the arguments of `join`: addresses and invite tokens, which must all be for one run. Each problem is returned as its own fault.
 */
import { toString as encodeText } from 'uint8arrays/to-string'
import { multiaddrOf, readAddress } from '../util/addresses/address.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeInvitation, type Invitation, looksLikeInvitation, withoutTokens } from '../wire/invitation.ts'
import { MAX_ADDRESSES_GIVEN } from './limits.ts'

export interface JoinTarget {
  /** The multiaddrs to dial, without duplicates. */
  readonly addresses: readonly string[]
  /** The run id in hex, or null unless an invite token named it. */
  readonly runId: string | null
  /** The swarm key from an invite token. */
  readonly swarmKey: { readonly hex: string } | null
  /** The run's secret from an invite token, in hex. */
  readonly secret: string | null
  readonly faults: readonly { readonly code: string; readonly message: string }[]
}

export function readJoinWords(words: readonly string[]): JoinTarget {
  const addresses: string[] = []
  const invitations: Invitation[] = []
  const faults: { code: string; message: string }[] = []
  if (words.length > MAX_ADDRESSES_GIVEN) {
    const message = `At most ${MAX_ADDRESSES_GIVEN} addresses are tried, not ${words.length}; one peer that answers is enough`
    faults.push({ code: 'usage', message })
  }
  for (const word of words) {
    try {
      if (looksLikeInvitation(word)) {
        const invitation = decodeInvitation(word)
        invitations.push(invitation)
        addresses.push(...invitation.addresses)
      } else addresses.push(readOne(word))
    } catch (error) {
      if (!(error instanceof GrapevineError)) throw error
      faults.push({ code: error.code, message: error.message })
    }
  }
  const runs = new Set(invitations.map(({ run }) => run))
  if (runs.size > 1) faults.push({ code: 'usage', message: 'The invitations are for different runs; give one of them.' })
  const key = invitations.find(({ swarmKey }) => swarmKey !== null)?.swarmKey ?? null
  const secret = invitations.find((invitation) => invitation.secret !== undefined)?.secret
  return {
    addresses: [...new Set(addresses)],
    runId: invitations[0]?.run ?? null,
    swarmKey: key === null ? null : { hex: encodeText(key, 'base16') },
    secret: secret === undefined ? null : encodeText(secret, 'base16'),
    faults,
  }
}

function readOne(text: string): string {
  const read = readAddress(text.trim(), 'dial')
  if ('fault' in read) throw new GrapevineError('malformed', 'local', `"${withoutTokens(text)}" is no address to join: ${read.fault}`)
  return multiaddrOf(read)
}
