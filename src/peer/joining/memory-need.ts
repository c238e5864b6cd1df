/**
 * Estimates the memory that a peer of a run needs, and builds the messages for when `--max-memory` allows less.
 *
 * A `program` is a user's own training loop. `memoryLimitBytes` is that flag's value, or null if it was not given, and `maxMemoryBytes`
 * falls back to the default.
 */

import { layout } from '../../engines/layout/layout.ts'
import { programSlices } from '../../engines/layout/slices.ts'
import { DEFAULT_MAX_MEMORY_BYTES } from '../../settings/limits.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flag } from '../../util/advice.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import { BYTES_OF_TRAVELLING_MOMENTS, BYTES_PER_PARAMETER, BYTES_PER_PROGRAM_PARAMETER, PROCESS_BYTES } from './limits.ts'

const GIB = 1_073_741_824

interface MemoryNeed {
  readonly bytes: number
  /** The need as a clause, such as "its 50000000 parameters need about 4.66 GiB". */
  readonly said: string
  /** A `--max-memory` flag with a sufficient value. It includes the rest of the process, because the flag limits the whole process. */
  readonly enough: string
}

/**
 * A clause that says why the memory limit keeps this peer out of the run, or null if it does not. `stored` is true if the run is already in
 * this peer's data folder.
 */
export function memoryFault(
  manifest: RunManifest,
  { maxMemoryBytes, memoryLimitBytes }: Pick<PeerSettings, 'maxMemoryBytes' | 'memoryLimitBytes'>,
  stored: boolean,
): string | null {
  // The default limit only protects against other peers' manifests. A stored run was already created or accepted on this machine.
  if (stored && memoryLimitBytes === null) return null
  const { bytes, said, enough } = memoryNeed(manifest)
  if (bytes <= maxMemoryBytes) return null
  return `${said}, ${flag('max-memory')} allows ${inGib(maxMemoryBytes)}; if this machine has the memory, give ${enough}`
}

/** A warning about the run's size for its creator, or null if none is needed. `limitBytes` is the creator's `--max-memory`, if given. */
export function memoryWarning(manifest: RunManifest, limitBytes: number | null): string | null {
  const { bytes, said, enough } = memoryNeed(manifest)
  if (limitBytes !== null && bytes > limitBytes)
    return `This run is too large for the memory limit of this peer: ${said}, and it exits above ${inGib(limitBytes)}. Start it and every peer that joins with ${enough}.`
  if (bytes <= DEFAULT_MAX_MEMORY_BYTES) return null
  return `Peers with default settings cannot join this run: ${said}, and the default limit is ${inGib(DEFAULT_MAX_MEMORY_BYTES)}. They must join with ${enough}.`
}

function memoryNeed(manifest: RunManifest): MemoryNeed {
  const slices = manifest.program ? programSlices(manifest.program) : layout(manifest.network).slices
  const parameterCount = slices.reduce((sum, { length }) => sum + length, 0)
  // The optimiser's moments need extra copies if peers send them to each other.
  const travelling = manifest.averaging.moments === 'averaged' ? BYTES_OF_TRAVELLING_MOMENTS : 0
  const bytes = parameterCount * (manifest.program ? BYTES_PER_PROGRAM_PARAMETER : BYTES_PER_PARAMETER + travelling)
  return {
    bytes,
    said: `its ${parameterCount} parameters need about ${inGib(bytes)}`,
    enough: flag('max-memory', `${Math.ceil((bytes + PROCESS_BYTES) / GIB)}GiB`),
  }
}

function inGib(bytes: number): string {
  return `${(bytes / GIB).toFixed(2)} GiB`
}
