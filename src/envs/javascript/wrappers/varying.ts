/**
 * Domain randomisation: options given as ranges are sampled again for each episode, so that a policy works for all their values. Each
 * episode gets a new instance with the sampled options. The samples follow from the seed of `reset`.
 */

import type { Random } from '../../../ports/random.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { seededRandom } from '../../../util/random.ts'
import type { Options } from '../../contract/options/options.ts'
import { rangesOf } from '../../contract/options/ranges.ts'
import { instanceSeed } from '../../contract/seeds.ts'
import { sizeOf } from '../../contract/spaces.ts'
import type { Ahead, Environment, ResetOptions, Space, StepResult } from '../../contract/types.ts'
import { seedFor } from '../../identity/source.ts'
import { withoutResets } from '../adapting/members.ts'
import { Wrapper } from './wrapper.ts'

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
