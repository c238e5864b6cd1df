/** A run's environment as the sample needs it on this machine: a way to play it, its listed files, and what could make it differ. */

import { resolve } from 'node:path'
import type { UsedFiles } from '../../envs/files/used.ts'
import { refusal } from '../../envs/grants.ts'
import { asTrained } from '../../envs/module/one-agent.ts'
import { optionsHere, pathOptions } from '../../envs/python/tasks/arguments.ts'
import { COPIES_FOLDER } from '../../envs/role.ts'
import type { RunSample } from '../../envs/sample/format.ts'
import { causesText } from '../../envs/sample/texts.ts'
import type { PlayApart } from '../../envs/sample/trials.ts'
import { sourceOf } from '../../envs/source.ts'
import { listedFolders } from '../../platform/node/modules/listed-folders.ts'
import { likelyVariables } from '../../platform/node/modules/variables.ts'
import { listedDigests, samplePlayer } from '../../platform/node/threads/sample-thread.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { Running } from '../running.ts'

export class SampledEnvironment {
  readonly id: string
  readonly #running: Running
  readonly #stated: Manifest['environment']
  readonly #signal: AbortSignal

  /** `signal` ends every thread that this object has started. */
  constructor(running: Running, { environment }: Manifest, signal: AbortSignal) {
    this.id = environment.id
    this.#running = running
    this.#stated = environment
    this.#signal = signal
  }

  /** A peer that `isAlone` gains less from the sample than it would lose by random episodes in its training's logs, so it adds none. */
  player(isAlone: boolean): PlayApart {
    const { settings, dataDir, files } = this.#running
    const { id } = this
    // A range for domain randomisation is each peer's own choice, so the sample is played with the run's ranges.
    const typed = sourceOf(id).inPython ? settings.environmentOptions : pathOptions(settings.environmentOptions)
    const options = asTrained(this.#stated, optionsHere(this.#stated, typed))
    const use = { role: 'check', yields: isAlone || 'emptying', copies: resolve(dataDir, COPIES_FOLDER) } as const
    const play = samplePlayer(settings.modules, { id, options, use }, this.#signal)
    return async (...given) => {
      const refused = refusal('sample', { options, sharedFile: files.emptied })
      if (refused !== null) throw new Error(refused)
      return files.around(() => play(...given))
    }
  }

  listed(): Promise<RunSample['listed']> {
    return listedDigests(listedFolders(this.#used(), this.#running.settings, this.#stated.files?.excluded), this.#signal)
  }

  /**
   * The warning about `peer`. If differing files are among the `clauses`, they explain the rest, and no further causes are offered. The
   * `forwarded` variables are equal on both sides, so they are no cause.
   */
  differsText(peer: string, clauses: readonly string[], hasFiles: boolean, advice: string, forwarded: readonly string[] = []): string {
    const used = this.#used()
    const sources = used === null ? [] : [used.named, ...used.modules.map(({ path }) => path)]
    const causes = hasFiles ? [] : [causesText(likelyVariables(sources).filter((name) => !forwarded.includes(name)))]
    return [`${this.id} differs on ${peer} from the run's environment: ${clauses.join('; ')}.`, ...causes, advice].join(' ')
  }

  /** The start has already watched an instance with these options, so this creates none. */
  #used(): UsedFiles | null {
    const { peer, settings } = this.#running
    const isNew = 'newRun' in settings.run && !settings.continues
    const options = isNew ? settings.run.newRun.environmentOptions : optionsHere(this.#stated, settings.environmentOptions)
    return peer.run.environment?.files?.used(options) ?? null
  }
}
