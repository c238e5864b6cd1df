/**
 * Detects outdated kernels. Each build ends with the SHA-256 of its sources, in a WebAssembly custom section. If the sources have changed
 * since (after git pull, for example), loading fails with a clear error instead of computing wrong results.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { ownFile } from '../../../util/own-files.ts'
import { sha256Hex } from '../../../util/sha256.ts'

const HEX_DIGITS = 64
const SECTION = 'sources'

/** The hex SHA-256 of the folders assembly and native, and of limits.ts. Returns null in the published package, which has no sources. */
export function sourcesDigest(): string | null {
  const folder = fileURLToPath(ownFile('engines/wasm/kernels/'))
  if (!existsSync(`${folder}assembly`)) return null
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    // Normalise the separators, so that the sort order is the same on every system.
    .map((name) => name.replaceAll('\\', '/'))
    .sort()
    .filter((name) => /^(assembly|native)\/.*\.(ts|c|h)$/.test(name))
    .concat('limits.ts')
  return sha256Hex(Buffer.concat(files.map((file) => readFileSync(folder + file))))
}

/** Appends the digest to `wasm` as a custom section. */
export function withSources(wasm: Uint8Array, digest: string): Uint8Array {
  const name = [SECTION.length, ...Buffer.from(SECTION)]
  return Buffer.concat([wasm, Uint8Array.of(0, name.length + HEX_DIGITS, ...name), Buffer.from(digest)])
}

/** Whether a build was made from sources of this digest. */
export function isFrom(wasm: Uint8Array, digest: string): boolean {
  return Buffer.from(wasm.subarray(-HEX_DIGITS)).toString('latin1') === digest
}
