/**
 * Tracks the virtual address space that `ulimit -v` leaves this process on Linux. Threads and WebAssembly memories reserve far more of it
 * than they use.
 */
import { readFileSync } from 'node:fs'
import { GrapevineError } from '../errors.ts'

/** The address space kept free for heaps and for threads that are still starting. V8 aborts the process if those run out of room. */
const HEADROOM_BYTES = 512 * 1_048_576

const limitBytes = globalThis.process?.platform === 'linux' ? numberIn('limits', /^Max address space +(\d+)/m) : null

/** Bytes that may still be reserved; infinite without a limit. */
export function spareAddressBytes(): number {
  return limitBytes === null
    ? Number.POSITIVE_INFINITY
    : limitBytes - HEADROOM_BYTES - 1_024 * (numberIn('status', /^VmSize:\s+(\d+)/m) ?? 0)
}

/** The error for a failed allocation of `what`, or null if the address space is not limited. */
export function overAddressLimit(what: string): GrapevineError | null {
  if (limitBytes === null) return null
  const message = `The address space is limited by ulimit -v ${limitBytes / 1_024}, which leaves no room for ${what}; raise that limit, or use fewer threads or a smaller network, batch or replay buffer.`
  return new GrapevineError('address_space', 'local', message, { limitBytes })
}

function numberIn(file: string, pattern: RegExp): number | null {
  try {
    const found = pattern.exec(readFileSync(`/proc/self/${file}`, 'utf8'))
    return found === null ? null : Number(found[1])
  } catch {
    return null
  }
}
