/**
 * Domain randomisation: options given as ranges are sampled again for each episode, so that a policy works for all their values. Each
 * episode gets a new instance with the sampled options. The samples follow from the seed of `reset`.
 */

import type { Random } from '../../ports/random.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { withoutResets } from '../module/members.ts'
import type { Options } from '../options.ts'
import { instanceSeed } from '../seeds.ts'
import { seedFor } from '../source.ts'
import { sizeOf } from '../spaces.ts'
import type { Ahead, Environment, ResetOptions, Space, StepResult } from '../types.ts'
import { Wrapper } from './wrapper.ts'

/** A range in place of a numeric option. Both ends are included. */
export interface Range {
  readonly drawnFrom: number
  readonly drawnTo: number
  /** True if only integers are sampled. */
  readonly whole?: boolean
}

const NUMBER = '-?\\d+(?:\\.\\d+)?(?:[eE][+-]?\\d+)?'
const RANGE = new RegExp(`^(${NUMBER})\\.\\.(${NUMBER})$`)

/** Parses text such as "0.4..0.9". The range has only integers if both ends are written as integers. Null if the text is not a range. */
export function readRange(text: string): Range | null {
  const [, from, to] = RANGE.exec(text) ?? []
  if (from === undefined || to === undefined) return null
  const ends = [Number(from), Number(to)]
  const whole = /^-?\d+\.\.-?\d+$/.test(text)
  return { drawnFrom: Math.min(...ends), drawnTo: Math.max(...ends), ...(whole ? { whole } : {}) }
}

export function isRange(value: unknown): value is Range {
  return typeof value === 'object' && value !== null && 'drawnFrom' in value && 'drawnTo' in value
}

export function hasRanges(options: Options): boolean {
  return Object.values(options).some(isRange)
}

/** The options that are ranges. */
export function rangesOf(options: Options): Readonly<Record<string, Range>> {
  return Object.fromEntries(Object.entries(options).filter((entry): entry is [string, Range] => isRange(entry[1])))
}

/**
 * An environment that calls `make` for each episode, with the ranges in `options` sampled. `isWhole` says whether an option takes only
 * integers, or returns undefined if that is unknown. With `keeps`, a reset that has no seed and follows a step keeps the current sample, so
 * that meta-RL can play several episodes with the same options. Throws `option` if a range changes the observation or action space, because
 * no policy could handle that.
 */
export function varied(
  id: string,
  make: (options: Options) => Environment,
  options: Options,
  isWhole: (name: string) => boolean | undefined,
  keeps: boolean,
): Environment {
  const ranges = Object.entries(rangesOf(options))
  const drawn = (share: (name: string) => number): Options => {
    const values = ranges.map(([name, { drawnFrom, drawnTo, whole = false }]) => {
      if (!(isWhole(name) ?? whole)) return [name, drawnFrom + (drawnTo - drawnFrom) * share(name)]
      return [name, Math.min(drawnTo, drawnFrom + Math.floor((drawnTo - drawnFrom + 1) * share(name)))]
    })
    return { ...options, ...Object.fromEntries(values) }
  }
  // Create the instances for the two ends one after the other, because two at once may need the same port.
  const last = make(drawn(() => 1))
  last.close()
  const first = make(drawn(() => 0))
  const same = sizeOf(first.observationSpace) === sizeOf(last.observationSpace) && sameActions(first.actionSpace, last.actionSpace)
  if (!same) {
    first.close()
    const names = ranges.map(([name]) => name).join(' or ')
    throw new GrapevineError(
      'option',
      'local',
      `What can be seen or done changes with ${names}, so it cannot be sampled again for each episode; give one number.`,
    )
  }
  const varying = new Varied(id, (random) => make(drawn(() => random.uniform())), first, keeps)
  return Object.assign(
    varying,
    first.computeRewards && {
      computeRewards: (pairs: Float32Array, infos: readonly Uint8Array[]) => varying.inner.computeRewards!(pairs, infos),
    },
  )
}

function sameActions(a: Space, b: Space): boolean {
  if (a.kind === 'discrete' || b.kind === 'discrete') return a.kind === b.kind && 'n' in a && 'n' in b && a.n === b.n
  return a.kind === b.kind && sizeOf(a) === sizeOf(b)
}

class Varied extends Wrapper implements Environment {
  readonly #id: string
  readonly #draw: (random: Random) => Environment
  readonly #keeps: boolean
  #random = seededRandom(0, 'variation')
  #hasStepped = false

  constructor(id: string, draw: (random: Random) => Environment, first: Environment, keeps: boolean) {
    super(first)
    this.#id = id
    this.#keeps = keeps
    this.#draw = draw
  }

  get ahead(): Ahead | undefined {
    return withoutResets(this.inner.ahead)
  }

  reset({ seed, ...rest }: ResetOptions = {}): ReturnType<Environment['reset']> {
    const isKept = this.#keeps && this.#hasStepped && seed === undefined
    this.#hasStepped = false
    if (isKept) return this.inner.reset(rest)
    if (seed !== undefined) this.#random = seededRandom(seed, 'variation')
    this.inner.close()
    this.inner = this.#draw(this.#random)
    return this.inner.reset({ ...rest, seed: instanceSeed(seedFor(this.#id, this.#random.uint32())) })
  }

  step(action: number | Float32Array): StepResult {
    this.#hasStepped = true
    return this.inner.step(action)
  }
}
