/**
 * Reads the source given to `--demonstrations` as the bytes of an .npz file. Python converts a local Minari dataset (given by folder or id)
 * or a folder written by the `imitation` library.
 */
import { execFile } from 'node:child_process'
import { rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { defaultPython } from '../envs/python/command.ts'
import { SCRIPT } from '../envs/python/files.ts'
import { MAX_FILE_BYTES } from '../learn/demonstrations/limits.ts'
import { readBounded } from '../platform/node/bounded-file.ts'
import { temporaryFolder } from '../util/temporary-folder.ts'

/** Matches a Minari dataset id, such as "D4RL/door/human-v2". */
const MINARI_ID = /^[\w-]+(\/[\w-]+)*-v\d+$/

/**
 * Returns the demonstrations as the bytes of an .npz file. `python` is the interpreter that the user chose, if any. Throws Errors whose
 * messages complete the sentence "Cannot learn from ...: ".
 */
export async function readDemonstrations(source: string, python: unknown, signal: AbortSignal): Promise<Uint8Array> {
  const found = await stat(source).catch(() => null)
  if (found !== null && /\.(pkl|pickle)$/.test(source))
    throw new Error('files are never unpickled; load this one yourself, and give the trajectories or the replay buffer to grapevine.train')
  if (found?.isDirectory() === false) return readBounded(source, MAX_FILE_BYTES)
  if (found === null && !MINARI_ID.test(source))
    throw new Error(`there is no file ${source}; give an .npz file, or the folder or id of a local Minari dataset`)
  const folder = temporaryFolder()
  const [command, out] = [String(python ?? defaultPython()), join(folder, 'minari.npz')]
  try {
    await promisify(execFile)(command, [join(dirname(SCRIPT), 'from_dataset.py'), source, out], { signal, windowsHide: true }).catch(
      ({ stderr = '', code }: { stderr?: string; code?: unknown }) => {
        throw new Error(
          stderr.trim().split('\n').at(-1) ||
            `a dataset is read by Python, and ${command} failed (${code}); install Python with the dataset's library`,
        )
      },
    )
    return await readBounded(out, MAX_FILE_BYTES)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
