/** Applies a daemon's findings (util/findings), and remembers with the run which of them the user has accepted. */
import type { Storage } from '../ports/storage.ts'
import { loadRunAccess, saveRunAccess } from '../store/run-access.ts'
import { applyFinding, type Standing } from '../util/findings/apply.ts'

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

  /** Call this once the run is known, before any finding about it. */
  async enter(run: { readonly id: string; readonly joined: boolean }, storage: Storage): Promise<void> {
    const access = await loadRunAccess(storage, run.id)
    const { accepted: remembered = [] } = access
    const accepted = [...new Set([...remembered, ...this.accepted])]
    ;[this.accepted, this.hasJoined] = [accepted, run.joined]
    if (accepted.length > remembered.length) await saveRunAccess(storage, run.id, { ...access, accepted })
  }
}
