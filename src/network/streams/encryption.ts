/**
 * A version of libp2p's Noise that creates less garbage. The original copies each message into one buffer before decrypting it, which our
 * cipher implementation does not need, and throws an exception whenever it runs out of input. The remaining garbage, ciphertext and
 * plaintext, is collected early (util/garbage.ts).
 */
import type { MessageStream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { Garbage } from '../../util/garbage.ts'
import { type Bytes, cipherOf } from '../libp2p-internals.ts'
import { ENCRYPTION_GARBAGE_BYTES } from '../limits.ts'

const garbage = new Garbage(ENCRYPTION_GARBAGE_BYTES)

const TAG_BYTES = 16

type Create = ReturnType<typeof noise>

export function leanNoise(): Create {
  const create = noise()
  return (components) => {
    const inner = create(components)
    const outer: typeof inner = Object.create(inner)
    outer.secureInbound = async (...args) => lean(await inner.secureInbound(...args))
    outer.secureOutbound = async (...args) => lean(await inner.secureOutbound(...args))
    return outer
  }
}

function lean<T extends { readonly connection: MessageStream }>(secured: T): T {
  const connection = cipherOf(secured.connection)
  const encrypt = connection.encrypt.bind(connection)
  connection.encrypt = (bytes) => {
    garbage.add(bytes.byteLength)
    return encrypt(bytes)
  }
  connection.decoder.lengthDecoder = messageLength
  connection.decrypt = (message) => {
    if (message.byteLength < TAG_BYTES) throw new Error('shorter than its tag')
    garbage.add(2 * message.byteLength)
    return connection.handshake.decrypt(message)
  }
  return secured
}

/**
 * The length of the Noise message at the start of `bytes`. If the length prefix is incomplete, this returns 0, which yields no message and
 * avoids a slow exception.
 */
function messageLength(bytes: Bytes): number {
  if (bytes.byteLength < 2) return 0
  return bytes instanceof Uint8Array ? (bytes[0]! << 8) | bytes[1]! : bytes.getUint16(0)
}
