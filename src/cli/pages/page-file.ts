/** Writes a self-contained page to a file. Errors name the flag that gave the path. */
import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { type GrapevineError, messageOf, usageError } from '../../util/errors.ts'

/** Throws `usage` if the file cannot be written. */
export async function writePage(path: string, flag: '--out' | '--report', page: string | Uint8Array): Promise<void> {
  try {
    await writeFile(path, page)
  } catch (error) {
    throw cannotWrite(path, flag, error)
  }
}

export function cannotWrite(path: string, flag: '--out' | '--report', error: unknown): GrapevineError {
  const reason = messageOf(error)
  return usageError(`Cannot write the report to ${resolve(path)} (${flag}): ${reason}.`)
}
