/** A run's environment as the sample needs it on this machine: a way to play it, its listed files, and what could make it differ. */

import { resolve } from 'node:path'
import type { EnvironmentSpec } from '../../envs/contract/types.ts'
import type { UsedFiles } from '../../envs/contract/used-files.ts'
import { optionsHere, pathOptions } from '../../envs/identity/arguments/arguments.ts'
import { COPIES_FOLDER } from '../../envs/identity/role.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { readsDate } from '../../envs/loading/dated.ts'
import { lackedFolders, listedFolders } from '../../envs/loading/listed-folders.ts'
import { likelyVariables } from '../../envs/loading/variables.ts'
import { asTrained } from '../../envs/rehearsal/fit/upgrade-players.ts'
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import type { PlayApart } from '../../envs/rehearsal/sample/trials.ts'
import { listedDigests, samplePlayer } from '../../platform/node/preflight/sample-thread.ts'
import type { InstanceUse, StatedEnvironment } from '../../ports/files.ts'
import type { PeerSettings } from '../../settings/settings.ts'

interface Place {
  readonly settings: PeerSettings
  readonly dataDir: string
  /** Ends every thread that has been started for the sample. */
  readonly signal: AbortSignal
}

/** Whether peers compare the environment `id`. They do unless it is built in, or the user's own program steps it. */
export function isSampled(id: string): boolean {
  const { kind } = sourceOf(id)
  return kind !== 'builtin' && kind !== 'program'
}

export class SampledEnvironment {
  readonly id: string
  readonly #place: Place
  readonly #stated: StatedEnvironment
  readonly #spec: EnvironmentSpec

  constructor(place: Place, stated: StatedEnvironment, spec: EnvironmentSpec) {
    this.id = stated.id
    this.#place = place
    this.#stated = stated
    this.#spec = spec
  }

  /** Once training has opened its files, `yields` says when the instance stops in order to spare them. */
  player(yields: NonNullable<InstanceUse['yields']> = false): PlayApart {
    const { settings, dataDir, signal } = this.#place
    const { id } = this
    // A range for domain randomisation is each peer's own choice, so the sample is played with the run's ranges.
    const typed = sourceOf(id).inPython ? settings.environmentOptions : pathOptions(settings.environmentOptions)
    const options = asTrained(this.#stated, optionsHere(this.#stated, typed))
    return samplePlayer(settings.modules, { id, options, use: { role: 'check', yields, copies: resolve(dataDir, COPIES_FOLDER) } }, signal)
  }

  listed(): Promise<RunSample['listed']> {
    const { settings, signal } = this.#place
    return listedDigests(listedFolders(this.#used(), settings, this.#stated.files?.excluded), signal)
  }

  /** On a host, the folders that the environment needs and that its launcher has not copied. */
  lacked(): string[] {
    return lackedFolders(() => this.#used())
  }

  /** The variables that the source seems to read. The `forwarded` ones are equal on both sides, and are left out. */
  variables(forwarded: readonly string[]): string[] {
    return likelyVariables(this.#sources()).filter((name) => !forwarded.includes(name))
  }

  get readsDate(): boolean {
    return readsDate(this.#sources())
  }

  #sources(): string[] {
    const used = this.#used()
    return used === null ? [] : [used.named, ...used.modules.map(({ path }) => path)]
  }

  /** The start watches an instance with these options anyway, so this creates no further one. */
  #used(): UsedFiles | null {
    const { settings } = this.#place
    const isNew = 'newRun' in settings.run && !settings.continues
    const options = isNew ? settings.run.newRun.environmentOptions : optionsHere(this.#stated, settings.environmentOptions)
    return this.#spec.files?.used(options) ?? null
  }
}
