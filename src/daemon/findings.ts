/** Applies a daemon's findings (util/findings), and remembers with the run which of them the user has accepted. */
import type { Storage } from '../ports/storage.ts'
import { loadRunAccess, saveRunAccess } from '../store/run-access.ts'
import { applyFinding, lasting, type Standing } from '../util/findings/apply.ts'

interface KnownRun {
  readonly id: string
  readonly joined: boolean
}

export class Findings implements Standing {
  accepted: readonly string[]
  hasJoined = false
  readonly #warn: (code: string, message: string) => void

  constructor(accepted: readonly string[], warn: (code: string, message: string) => void) {
    this.accepted = accepted
    this.#warn = warn
  }

  /** Throws if the finding ends this peer. */
  readonly apply = (code: string, message: string): void => applyFinding(code, message, this, this.#warn)

  /** Reports a finding that the user has accepted at an earlier start. */
  remind(code: string, message: string): void {
    this.#warn(code, message)
  }

  /** Adds the codes that the run remembers, and writes nothing. */
  async recall(run: KnownRun, storage: Storage): Promise<void> {
    this.accepted = await acceptedInRun(this.accepted, storage, run.id)
    this.hasJoined = run.joined
  }

  /** Call this once the run is obtained, before any further finding about it. */
  async enter(run: KnownRun, storage: Storage): Promise<void> {
    await this.recall(run, storage)
    const [access, accepted] = [await loadRunAccess(storage, run.id), lasting(this.accepted)]
    if (accepted.some((code) => !access.accepted?.includes(code))) await saveRunAccess(storage, run.id, { ...access, accepted })
  }
}

/** The codes that the user has `given`, with those that the data folder remembers for `run`. */
export async function acceptedInRun(given: readonly string[], storage: Storage, run: string): Promise<string[]> {
  const { accepted: remembered = [] } = await loadRunAccess(storage, run)
  return [...new Set([...lasting(remembered), ...given])]
}
