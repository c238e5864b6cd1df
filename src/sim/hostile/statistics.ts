/** An attack whose parameters and deltas are honest, but whose normaliser statistics have a huge count, mean and variance. */

import type { Normaliser } from '../../ports/replica.ts'
import { encodeChange } from '../../wire/change.ts'
import { decodeFrame, encodeFrame } from '../../wire/frame.ts'
import type { Attack } from './attack.ts'

export function statistics(): Attack {
  return {
    forge: (bytes) => [encodeFrame(spoiled(decodeFrame(bytes)))],
    forgeChange: (change) => [encodeChange(spoiled(change))],
  }
}

function spoiled<Message extends { readonly normalisers: readonly Normaliser[] }>(message: Message): Message {
  return {
    ...message,
    normalisers: message.normalisers.map(({ mean, m2 }) => ({ count: 1e12, mean: mean.map(() => 1e6), m2: m2.map(() => 1e26) })),
  }
}
