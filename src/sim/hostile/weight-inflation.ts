/**
 * An attack that sends the negated honest mean, and inflates the counts in its parameter messages (frames). It claims more updates and
 * rounds than any other peer, and normalisers with an impossible sample count and a huge mean.
 */

import type { Normaliser } from '../../ports/replica.ts'
import { encodeChange } from '../../wire/change.ts'
import { decodeFrame, encodeFrame } from '../../wire/frame.ts'
import type { Attack } from './attack.ts'
import { signFlip } from './sign-flip.ts'

export function weightInflation(): Attack {
  return {
    ...signFlip(),
    forge: (bytes) => [encodeFrame({ ...inflated(decodeFrame(bytes)), epoch: Number.MAX_SAFE_INTEGER })],
    forgeChange: (change) => [encodeChange(inflated(change))],
  }
}

function inflated<Message extends { readonly normalisers: readonly Normaliser[] }>(message: Message): Message {
  const count = Number.MAX_SAFE_INTEGER
  const normalisers = message.normalisers.map(({ mean, m2 }) => ({ count, mean: mean.map(() => 1e6), m2: m2.map(() => 1e9) }))
  return { ...message, version: count, normalisers }
}
