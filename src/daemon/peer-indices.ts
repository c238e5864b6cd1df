/** Says which block of `{index}` a daemon holds at each stage of its start (index-claim.ts), and remembers the block in the data folder. */

import type { Options } from '../envs/contract/options/options.ts'
import { declareSingle } from '../envs/host/life/single.ts'
import { firstIndex } from '../envs/host/life/threads.ts'
import { optionsHere } from '../envs/identity/arguments/arguments.ts'
import type { Storage } from '../ports/storage.ts'
import { type Assigned, earlyAssignments, typedOptions } from '../settings/assignments.ts'
import { evalEnvSet } from '../settings/eval-env.ts'
import { Faults } from '../settings/faults.ts'
import { rendezvousOf, type Variables } from '../settings/machines/rendezvous.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadFirstIndex, saveFirstIndex } from '../store/index-block.ts'
import type { Manifest } from '../wire/manifest.ts'
import { withRememberedEvalEnv } from './eval-env/remembered.ts'
import { IndexClaim, indexGroupOf, type Numbered, nameOf, numberedOptions } from './index-claim.ts'
import { storedEnvironment } from './run-environment.ts'

/**
 * What to claim for the checks that come before the settings are resolved. `flags` are not validated yet, and `options` are those with
 * which the environment is tried. `run` is the id of the stored run that the command continues.
 */
export function earlyNumbered(flags: Options, sets: readonly unknown[], options: Options, variables: Variables, run?: string): Numbered {
  const text = (name: string) => (typeof flags[name] === 'string' ? flags[name] : undefined)
  // An invalid address is reported with the other settings.
  const address = text('rendezvous')
  const rendezvous = address === undefined ? null : rendezvousOf({ rendezvous: address, trust: true }, variables, new Faults([]))
  const indexGroup = text('index-group')
  const group = indexGroupOf({
    ...(indexGroup && { indexGroup }),
    ...(rendezvous && { rendezvous }),
    hosts: flags.hosts,
    dataDir: text('data-dir') ?? null,
  })
  return { options: numberedOptions(options, typedOptions(evalEnvSet(earlyAssignments(sets)) as Assigned)), scopes: [run, group] }
}

/** Runs `work`, which creates instances before its process is a peer, on numbers that no running peer uses. */
export async function whileChecking<T>(settings: PeerSettings, work: () => Promise<T>): Promise<T> {
  const { environmentOptions, evalEnvOptions, continues, run, dataDir } = settings
  const typed = numberedOptions(environmentOptions, evalEnvOptions)
  const isStored = 'resume' in run ? settings.hosts !== undefined : continues && Object.keys(typed).length > 0
  const stored = isStored && dataDir !== null ? await storedEnvironment(dataDir, 'resume' in run ? run.runDigits : undefined) : null
  const options = stored === null ? typed : numberedOptions(optionsHere(stored.environment, environmentOptions), evalEnvOptions)
  if (stored?.single) declareSingle(stored.single)
  const claim = new IndexClaim()
  try {
    await claim.forChecks({ options, scopes: [stored?.id, indexGroupOf(settings)] })
    return await work()
  } finally {
    await claim.release()
  }
}

export class PeerIndices {
  readonly claim = new IndexClaim()
  readonly #settings: PeerSettings
  readonly #storage: Storage
  readonly #signal: AbortSignal
  readonly #warn: (code: string, message: string) => void
  /** The first number that the user was last told. */
  #told = 0
  /** The id of the run in whose scope the block was taken. */
  #run: string | null = null

  constructor(settings: PeerSettings, storage: Storage, signal: AbortSignal, warn: (code: string, message: string) => void) {
    this.#warn = warn
    this.#settings = settings
    this.#storage = storage
    this.#signal = signal
  }

  /** Takes a block for a run that this peer may be about to create. */
  async beforeRun(): Promise<void> {
    const { run, environmentOptions, evalEnvOptions } = this.#settings
    if (!('newRun' in run)) return
    const options = numberedOptions(environmentOptions, evalEnvOptions)
    await this.claim.forPeer({ options, scopes: [indexGroupOf(this.#settings)] }, 0, this.#signal)
  }

  /** Takes a block in the run that this peer joins or resumes, if possible the block that it had before. */
  async enter(run: string, manifest: Manifest): Promise<void> {
    if (this.#run === run) return
    const numbered = await this.#numbered(run, manifest)
    const scopes = [run, indexGroupOf(this.#settings)]
    await this.claim.forPeer({ ...numbered, scopes }, await loadFirstIndex(this.#storage, keyOf(numbered)), this.#signal)
    this.#run = run
    this.#tell(numbered)
  }

  /** Keeps the block for the run that this peer has obtained. */
  async settle(run: string, manifest: Manifest): Promise<void> {
    const numbered = await this.#numbered(run, manifest)
    if (Object.keys(numbered.options).length === 0) return
    if (this.#run !== run) await this.claim.extend(numbered)
    await saveFirstIndex(this.#storage, keyOf(numbered), this.claim.first)
    this.#tell(numbered)
  }

  #tell({ options }: Numbered): void {
    if (Object.keys(options).length === 0 || firstIndex() === this.#told) return
    this.#told = firstIndex()
    const why = "to stay apart from the run's other peers on this machine or with this home folder"
    this.#warn('index_moved', `{index} counts from ${this.#told} on this peer, ${why}.`)
  }

  async #numbered(run: string, { environment, algorithm }: Manifest): Promise<Numbered> {
    // A recorded evaluation environment that cannot be used is reported when it is loaded.
    const settings = await withRememberedEvalEnv(this.#settings, this.#storage, run).catch(() => this.#settings)
    return {
      options: numberedOptions(optionsHere(environment, settings.environmentOptions), settings.evalEnvOptions),
      scopes: [run],
      instances: Math.max(1, Number(algorithm.hyperparameters.environments) || 1) * Math.max(1, settings.actors),
    }
  }
}

function keyOf({ options, scopes }: Numbered): string {
  return nameOf([scopes, options])
}
