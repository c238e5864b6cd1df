/**
 * Checks that a host's environment behaves as this machine's does, so that no table mixes the runs of different tasks. Each run keeps a
 * sample of its environment. That of a host's first run is played here, once for each combination of the environment's arguments.
 */
import { whileChecking } from '../../daemon/peer-indices.ts'
import { requireSameBehaviour } from '../../daemon/sample/gate.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { environmentKey } from '../../sim/compare/cell.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { PlannedRun } from './planned.ts'
import { withoutPrivate } from './sealed-cell.ts'
import type { Voice } from './voice.ts'

export class HostCheck {
  readonly #voice: Voice
  readonly #objections = new Map<string, Promise<string | null>>()
  /** The checks run one after the other, because a process numbers the instances of only one of them. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(voice: Voice) {
    this.#voice = voice
  }

  /** Why the runs of `host` cannot be used, or null if they can. The folder of `run` has come home from that host. */
  objection(run: PlannedRun, host: string): Promise<string | null> {
    const key = JSON.stringify([host, environmentKey(run.cell)])
    const found = this.#objections.get(key) ?? this.#last.then(() => this.#check(run, host))
    if (!this.#objections.has(key)) this.#last = found
    this.#objections.set(key, found)
    return found
  }

  async #check(run: PlannedRun, host: string): Promise<string | null> {
    const { settings, dataDir } = run
    const { leaving } = this.#voice
    try {
      const { facts } = await loadCheckpoint(folderStorage(dataDir), dataDir)
      await whileChecking(settings, () => requireSameBehaviour(facts.run, settings, dataDir, leaving))
    } catch (error) {
      const message = withoutPrivate(messageOf(error), run)
      if (leaving.aborted) return message
      if (error instanceof GrapevineError && error.code === 'environment_differs') return aboutHost(message)
      this.#voice.warn(`The environment of host ${host} could not be compared with this machine's: ${message}`)
    }
    return null
  }
}

/** Rewords a refusal that speaks of resuming a run. It keeps the evidence, which is its first sentence. */
function aboutHost(refusal: string): string {
  const evidence = refusal.split(/(?<=\.) (?=[A-Z])/)[0]!.replace("on this peer from the run's environment", 'there')
  const causes = "The cause may be a variable, a file that was not copied, or a package's version."
  return `${evidence.replace('when the run was created', 'there')} ${causes} If you mean it, add ${flag('accept', 'environment_differs')}.`
}
