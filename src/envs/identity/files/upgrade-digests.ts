/**
 * The digests that earlier releases computed for the local files of an environment or a network. A stored run or policy holds only digests,
 * so they cannot be converted when it is decoded: upgrade-versions.ts compares them with these once the environment is loaded.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import type { PickleDigests } from '../../contract/used-files.ts'
import { moduleVersion } from '../module-version.ts'
import { BOM, headerOf } from './digest.ts'
import { DIGEST_DIGITS } from './limits.ts'

/** Matches the first three lines of a pickled environment's file (_training/upgrade.py), and captures today's digest and that of 0.2.0. */
const HEADER = /^# grapevine-digest: ([0-9a-f]{64})\s+# contents: \w+\s+# released: ([0-9a-f]{64})/

/** The digests in the header of a file written by `grapevine.train`. Null for any other file, or a missing one. Read errors are thrown. */
export function pickleDigests(path: string): PickleDigests | null {
  const [, current, withoutData] = HEADER.exec(headerOf(path)) ?? []
  return current && withoutData ? { current: current.slice(0, DIGEST_DIGITS), withoutData: withoutData.slice(0, DIGEST_DIGITS) } : null
}

/**
 * Earlier releases hashed a source file's raw bytes. Those bytes depend on the system on which the run was created, so this returns the
 * SHA-256 in hex of each possible form: the file as it is, with LF, with CRLF, and the last two with a byte-order mark. Empty if the file
 * is missing.
 */
export function rawDigests(path: string): readonly string[] {
  if (!existsSync(path)) return []
  const raw = readFileSync(path, 'latin1')
  const lf = (raw.startsWith(BOM) ? raw.slice(BOM.length) : raw).replaceAll('\r\n', '\n')
  const crlf = lf.replaceAll('\n', '\r\n')
  return [raw, lf, crlf, BOM + lf, BOM + crlf].map((text) => createHash('sha256').update(text, 'latin1').digest('hex'))
}

/**
 * The versions that earlier releases may have computed for the same files. Those releases hashed the bytes without normalising them, and
 * used the path separator of the system on which the run was created.
 */
export function rawVersions(file: string, others: readonly string[]): readonly string[] {
  const own = rawDigests(file)
  const imported = others.map((other) => ({ name: relative(dirname(file), other), digests: rawDigests(other) }))
  const lists = ['/', '\\'].flatMap((slash) =>
    own.map((_, form) => imported.map(({ name, digests }) => `${name.replace(/[/\\]/g, slash)} ${digests[form]}`)),
  )
  return own.flatMap((digest) => lists.map((list) => moduleVersion(digest, list)))
}
