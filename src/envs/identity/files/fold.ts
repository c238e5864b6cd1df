/**
 * Shortens the list of an environment's files to fit a run's manifest (the settings that all its peers share), while still covering every
 * file: an entry such as `maps/*` has one digest over all its files.
 */
import type { ListedFiles } from '../../../ports/files.ts'
import { sha256Hex } from '../../../util/sha256.ts'
import { DIGEST_DIGITS, LIST_BYTES_MAX, NAME_CHARACTERS_MAX } from './limits.ts'

type Digests = ListedFiles['digests']

/** The most bytes that CBOR, the manifest's encoding, adds to the name and digest of an entry. */
const ENTRY_BYTES = 5

/**
 * Returns the list sorted by name, with folders collapsed until it fits. Deep folders are collapsed before shallow ones, and data files
 * before the source code listed in `sources`. The file `named`, which the user gave to `--env`, always keeps its own entry.
 */
export function folded(digests: Digests, sources: ReadonlySet<string>, named: string | null): Digests {
  const sorted = byName(digests)
  const deepest = sorted.reduce((most, [name]) => Math.max(most, name.split('/').length), 0)
  let list = sorted
  for (const keeps of [(name: string) => sources.has(name), (name: string) => name === named]) {
    for (let depth = deepest - 1; depth >= 0 && bytesOf(list) > LIST_BYTES_MAX; depth--) list = foldedAt(sorted, depth, keeps)
  }
  return list.map(([name, digest]) => [printableName(name), digest])
}

/** One digest over all names and digests of a list. */
export function listDigest(digests: Digests): string {
  return textDigest(digests.map((entry) => entry.join(' ')).join('\n'))
}

/**
 * Makes a name valid for a manifest. A name with control characters, or one that is too long, is cleaned, cut and suffixed with its digest.
 */
export function printableName(name: string): string {
  const plain = name.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?')
  if (plain === name && name.length <= NAME_CHARACTERS_MAX) return name
  return `${plain.slice(0, NAME_CHARACTERS_MAX - DIGEST_DIGITS - 1).toWellFormed()}~${textDigest(name)}`
}

function foldedAt(digests: Digests, depth: number, keeps: (name: string) => boolean): Digests {
  const groups = Map.groupBy(digests, ([name]) => {
    const parts = name.split('/')
    return keeps(name) || parts.length <= depth ? name : [...parts.slice(0, depth), '*'].join('/')
  })
  return byName([...groups].map(([name, group]) => (group.length === 1 ? group[0]! : [name, listDigest(group)])))
}

function byName(digests: Digests): Digests {
  return digests.toSorted(([a], [b]) => (a < b ? -1 : 1))
}

function bytesOf(digests: Digests): number {
  return new TextEncoder().encode(digests.flat().join('')).length + ENTRY_BYTES * digests.length
}

function textDigest(text: string): string {
  return sha256Hex(new TextEncoder().encode(text)).slice(0, DIGEST_DIGITS)
}
