/**
 * Stores the port that a peer last listened on, in the data folder's file `port`. The peer reuses the port, so that other peers find it at
 * its known address. The port is only a hint, so a malformed file is ignored.
 */
import type { Storage } from '../ports/storage.ts'

const FILE = 'port'
const MAX_PORT = 65_535

export async function loadPort(storage: Storage): Promise<number | null> {
  const bytes = await storage.read(FILE)
  const port = Number(bytes === null ? 0 : new TextDecoder().decode(bytes))
  return Number.isInteger(port) && port >= 1 && port <= MAX_PORT ? port : null
}

/** Stores the port of `addresses`, the peer's current addresses. Nothing is written if the port has not changed. */
export async function savePort(storage: Storage, addresses: readonly string[]): Promise<void> {
  const own = addresses.find((address) => !address.includes('/p2p-circuit'))
  const port = /\/tcp\/(\d+)/.exec(own ?? '')?.[1]
  if (port === undefined || Number(port) === (await loadPort(storage))) return
  await storage.write(FILE, new TextEncoder().encode(`${port}\n`))
}
