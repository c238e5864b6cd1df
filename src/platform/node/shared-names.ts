/**
 * Names that only one process at a time may hold, among the processes of a machine or of a home folder. A crash frees a name. Where a name
 * cannot be recorded, as in a read-only home folder, it counts as free.
 */

import { once } from 'node:events'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GrapevineError } from '../../util/errors.ts'
import { homeFolder } from './data-folder.ts'
import { acquireLock } from './lock.ts'

export type Release = () => Promise<void>

/** Takes a name that consists of letters and digits. Resolves with null if another holder has the name. */
export type NameSpace = (name: string) => Promise<Release | null>

/** The length of a Unix socket's address on Linux, in bytes. Versions of Node pad a shorter abstract address in different ways. */
const SOCKET_ADDRESS_BYTES = 108

const NOTHING_HELD: Release = async () => undefined

/** The names of all processes that see `folder`, also on other machines. */
export function namesIn(folder: () => string): NameSpace {
  return async (name) => {
    try {
      const lock = await acquireLock(folder(), name)
      return () => lock.release().catch(() => undefined)
    } catch (error) {
      return error instanceof GrapevineError && error.code === 'data_dir_in_use' ? null : NOTHING_HELD
    }
  }
}

export const homeNames = namesIn(() => join(homeFolder(), '.grapevine', 'locks'))

/**
 * The names of all processes that share this machine's ports, whatever their users, home folders and temporary folders. Linux has abstract
 * sockets for that, and Windows has pipes. On other systems, only the processes of one user see each other.
 */
export const machineNames: NameSpace = async (name) => {
  if (process.platform === 'win32') return listenAt(`\\\\.\\pipe\\grapevine-${name}`)
  if (process.platform === 'linux') return listenAt(`\0grapevine-${name}`.padEnd(SOCKET_ADDRESS_BYTES - 1, '-'))
  return namesIn(() => join(tmpdir(), 'grapevine-locks'))(name)
}

async function listenAt(address: string): Promise<Release | null> {
  const server = createServer((socket) => socket.destroy()).unref()
  try {
    await once(server.listen({ path: address, exclusive: true }), 'listening')
    return () => new Promise((resolve) => server.close(() => resolve()))
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EADDRINUSE' ? null : NOTHING_HELD
  }
}
