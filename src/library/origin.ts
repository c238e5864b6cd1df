/** Finds the file that gives the same environment as a class or function of the program (util/class-and-file.ts). */
import { existsSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileDigest } from '../envs/identity/files/digest.ts'
import { DIGEST_DIGITS } from '../envs/identity/files/limits.ts'
import type { Origin } from '../ports/files.ts'
import { definingFile } from './written-source.ts'

/** `held` names the options that `env` gets directly. Returns undefined if there is nothing to say. */
export function originOf(env: unknown, held: readonly string[]): Origin | undefined {
  const path = typeof env === 'function' && /^\w+$/.test(env.name) ? definingFile(env) : null
  const isOfFile = path !== null && existsSync(path) && isMainExport((env as () => unknown).name, readFileSync(path, 'utf8'))
  if (held.length > 0) return { ...(isOfFile && { file: basename(path) }), held }
  return isOfFile ? { file: basename(path), digest: fileDigest(path).slice(0, DIGEST_DIGITS) } : undefined
}

/**
 * Whether a module with this text would be played through its export `name` (envs/loading/register.ts). The module is read and not imported,
 * because it may be the program itself, which is waiting for `train`.
 */
function isMainExport(name: string, text: string): boolean {
  const declaring = '(?:async\\s+)?(?:class|function|const)\\s+'
  const has = (pattern: string): boolean => new RegExp(`\\bexport\\s*${pattern}`).test(text)
  const exports = (one: string): boolean => has(`(?:${declaring}|\\{[^}]*\\b)${one}\\b`)
  if (exports('make')) return name === 'make'
  if (has('default\\b')) return has(`default\\s+(?:${declaring})?${name}\\b`)
  return exports(name) && new RegExp(`\\bclass\\s+${name}\\b`).test(text)
}
