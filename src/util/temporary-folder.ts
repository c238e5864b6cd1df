/** The only module that creates temporary folders. Like Python's `tempfile`, it tries other places if the usual one is unusable. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GrapevineError } from './errors.ts'

/** A container with a read-only root usually still has /dev/shm. */
export const SHARED_TEMPORARY_PLACES = ['/tmp', '/var/tmp', '/dev/shm']

/** Creates a private folder, which the caller removes. Throws `temporary_folder`. `places` is for tests. */
export function temporaryFolder(places = [tmpdir(), ...SHARED_TEMPORARY_PLACES]): string {
  let cause: string | undefined
  for (const place of places) {
    try {
      return mkdtempSync(join(place, 'grapevine-'))
    } catch (error) {
      cause ??= (error as NodeJS.ErrnoException).code
    }
  }
  const message = `No temporary folder can be created in ${places[0]} (${cause}); set ${process.platform === 'win32' ? 'TEMP' : 'TMPDIR'} to a writable folder.`
  throw new GrapevineError('temporary_folder', 'local', message)
}
