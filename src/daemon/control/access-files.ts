/**
 * Reads the two files that control who may join: a private swarm's key, and an allow-list with one peer id per line, in which `#` starts a
 * comment. The errors `swarm_key_file` and `allow_file` name the file.
 */

import { fromString as decodeText } from 'uint8arrays/from-string'
import { readTextFile } from '../../platform/node/text-file.ts'
import type { PeerId } from '../../ports/network.ts'
import { decodeSwarmKey } from '../../store/formats/swarm-key.ts'
import { peerIdBytes } from '../../util/addresses/peer-id.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'

/** Returns the swarm key, which is given as hex or as a file. Returns null if the swarm has no key. */
export async function swarmKeyOf(given: { readonly file: string } | { readonly hex: string } | null): Promise<Uint8Array | null> {
  if (given === null) return null
  return 'file' in given ? readSwarmKey(given.file) : decodeText(given.hex, 'base16')
}

async function readSwarmKey(path: string): Promise<Uint8Array> {
  const key = decodeSwarmKey(new TextEncoder().encode(await readText(path, 'swarm_key_file', `the swarm key (${flag('swarm-key')})`)))
  if (key !== null) return key
  const message = `${path} is no swarm key: make one with grapevine keygen, or copy the file of the swarm again.`
  throw new GrapevineError('swarm_key_file', 'local', message, { path })
}

export async function readAllowList(path: string): Promise<ReadonlySet<PeerId>> {
  const text = await readText(path, 'allow_file', `the allow-list (${flag('allow')})`)
  const lines = text.split('\n').map((line) => line.replace(/#.*/, '').trim())
  const bad = lines.findIndex((line) => line !== '' && peerIdBytes(line) === null)
  if (bad >= 0) {
    const message = `Line ${bad + 1} of ${path} (${flag('allow')}) is no peer id: each line is one, such as 12D3KooW..., as grapevine status prints it.`
    throw new GrapevineError('allow_file', 'local', message, { path, line: bad + 1 })
  }
  return new Set(lines.filter((line) => line !== ''))
}

async function readText(path: string, code: string, what: string): Promise<string> {
  try {
    return await readTextFile(path, { mayBeEmpty: true })
  } catch (error) {
    const reason = messageOf(error)
    throw new GrapevineError(code, 'local', `Cannot read ${what} in ${path}: ${reason}.`, { path })
  }
}
