/**
 * Keeps `{index}` unique among the peers of a run that share a machine or a home folder. Each peer holds a block of numbers, and counts its
 * instances from the block's first number. A block is named by the values that its first number gives the options. So peers with other
 * offsets, and peers of other runs, do not move each other.
 *
 * Peers meet in scopes. One scope is the run's id. Before that id is known, the processes of a `--rendezvous` or of `--hosts` meet in their
 * group. A check that a process makes before it becomes a peer borrows a free block, and a peer waits for that check instead of moving on.
 */

import { createHash } from 'node:crypto'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { indexedOptions, withIndex } from '../envs/contract/options/indexed.ts'
import type { Options } from '../envs/contract/options/options.ts'
import { INDICES_MAX } from '../envs/host/life/limits.ts'
import { numberFrom } from '../envs/host/life/threads.ts'
import { homeNames, machineNames, type NameSpace, type Release } from '../platform/node/shared-names.ts'
import type { Clock } from '../ports/clock.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { assignment } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { sortedJson } from '../util/sorted-json.ts'
import { systemClock } from '../util/system-clock.ts'
import { INDEX_BLOCK, INDEX_CHECK_POLL_MS, INDEX_CHECK_WAIT_MS } from './limits.ts'

/** The length of a name in hex digits. */
const NAME_DIGITS = 32

/** What a claim is for. */
export interface Numbered {
  /** The options that contain `{index}`. If there are none, nothing is claimed. */
  readonly options: Options
  /** The ids of the run and of the group, as far as they are known. */
  readonly scopes: readonly (string | undefined)[]
  /** The number of instances that train. The default fits into one block. */
  readonly instances?: number
}

/** The options by which blocks are named: those of training that contain `{index}`, or else those of the evaluation environment. */
export function numberedOptions(training: Options, evaluation: Options = {}): Options {
  const own = indexedOptions(training)
  return Object.keys(own).length > 0 ? own : indexedOptions(evaluation)
}

/** The id of the processes that one `--rendezvous` or one launcher starts, or undefined for a peer that was started by hand. */
export function indexGroupOf(
  settings: Pick<PeerSettings, 'indexGroup' | 'rendezvous' | 'dataDir'> & { readonly hosts?: unknown },
): string | undefined {
  const { indexGroup, rendezvous, hosts, dataDir } = settings
  if (hosts !== undefined && dataDir !== null) return nameOf([hostname(), resolve(dataDir)])
  return indexGroup ?? rendezvous?.address
}

export function nameOf(parts: readonly unknown[]): string {
  return createHash('sha256').update(sortedJson(parts)).digest('hex').slice(0, NAME_DIGITS)
}

/** The claims that hold a block in this thread. The peers of one thread all number from the oldest claim's block. */
const holding = new Set<IndexClaim>()

export class IndexClaim {
  /** The first number of the block that was taken last. */
  first = 0
  readonly #spaces: readonly NameSpace[]
  readonly #clock: Pick<Clock, 'now' | 'sleep'>
  #held: Release[] = []

  constructor(spaces: readonly NameSpace[] = [machineNames, homeNames], clock: Pick<Clock, 'now' | 'sleep'> = systemClock) {
    this.#spaces = spaces
    this.#clock = clock
  }

  /** Borrows the lowest block that is not in use, in place of the block that this claim holds. Throws `option` if there is none. */
  forChecks(numbered: Numbered): Promise<void> {
    return this.#takeFirst(numbered, 0, (first) => this.#take(namesOf('use', numbered, first)))
  }

  /** Takes the block that begins at `wanted`, or else the lowest block that no other peer has. Throws `option` if there is none. */
  forPeer(numbered: Numbered, wanted: number, signal: AbortSignal): Promise<void> {
    return this.#takeFirst(numbered, wanted, async (first) => {
      if (!(await this.#take(namesOf('peer', numbered, first)))) return false
      const untilMs = this.#clock.now() + INDEX_CHECK_WAIT_MS
      while (!(await this.#take(namesOf('use', numbered, first)))) {
        if (this.#clock.now() >= untilMs) return false
        await this.#clock.sleep(INDEX_CHECK_POLL_MS, signal)
      }
      return true
    })
  }

  /** Holds the current block in further scopes too. This is for the creator of a run, whose id no other peer knows yet. */
  async extend(numbered: Numbered): Promise<void> {
    for (const kind of ['peer', 'use'] as const) await this.#take(namesOf(kind, numbered, this.first))
  }

  /** Frees the block. Instances that this thread still creates, as for a last export, keep its numbers. Idempotent. */
  async release(): Promise<void> {
    holding.delete(this)
    renumber()
    await Promise.all(this.#held.splice(0).map((release) => release()))
  }

  async #takeFirst({ options }: Numbered, wanted: number, take: (first: number) => Promise<boolean>): Promise<void> {
    await this.release()
    if (Object.keys(options).length === 0) return
    const firsts = Array.from({ length: Math.floor(INDICES_MAX / INDEX_BLOCK) }, (_, block) => block * INDEX_BLOCK)
    for (const first of firsts.toSorted((a, b) => Number(b === wanted) - Number(a === wanted))) {
      if (await take(first)) {
        this.first = first
        holding.add(this)
        return renumber()
      }
      await this.release()
    }
    const message = `Other peers of this run on this machine or with this home folder have all numbers of {index}; give this peer another offset, as in ${assignment('env.folder', `out/{index+${INDICES_MAX}}`)}.`
    throw new GrapevineError('option', 'local', message)
  }

  /** Takes all of `names` in every name space, or none of them. */
  async #take(names: readonly string[]): Promise<boolean> {
    const taken: Release[] = []
    for (const [space, name] of this.#spaces.flatMap((space) => names.map((name) => [space, name] as const))) {
      const release = await space(name)
      if (release === null) {
        await Promise.all(taken.map((giveBack) => giveBack()))
        return false
      }
      taken.push(release)
    }
    this.#held.push(...taken)
    return true
  }
}

function renumber(): void {
  const [oldest] = holding
  if (oldest !== undefined) numberFrom(oldest.first)
}

/** The names of the blocks from `first` on. Peers and checks hold those of the kind `use`, and only peers hold those of the kind `peer`. */
function namesOf(kind: 'peer' | 'use', { options, scopes, instances = 1 }: Numbered, first: number): string[] {
  const length = Math.ceil(Math.min(instances, INDICES_MAX) / INDEX_BLOCK)
  const values = Array.from({ length }, (_, block) => withIndex(options, first + block * INDEX_BLOCK))
  return scopes.flatMap((scope) => (scope === undefined ? [] : values.map((value) => nameOf([kind, scope, value]))))
}
