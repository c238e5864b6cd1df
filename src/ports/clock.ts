/**
 * The peer's source of time. Durations use monotonic milliseconds. Unix seconds are only for timestamps and for incarnation numbers, which
 * order a peer's restarts.
 */
export interface Clock {
  /** Monotonic milliseconds from an arbitrary origin. Never steps backwards. */
  now(): number
  /** Wall-clock seconds since 1970, rounded down. This clock can jump, so never use it for durations. */
  unixSeconds(): number
  /** Resolves after `ms`; rejects with the signal's reason when it aborts first. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>
  /** Calls `run` once after `ms`; the returned function cancels. */
  after(ms: number, run: () => void): () => void
  /** The CPU time of the calling thread. Absent or null where it is unknown, as on virtual time. */
  cpuMs?(): number | null
}
