/**
 * How a module without ranges keeps its variant through a trial: the variant is whatever its `reset` draws. A reset that has no seed and follows a step
 * begins the same variant again; any other draws a new one. (Ranges: singles/varying.ts. Python: grapevine_bridge/life/variants.py.)
 *
 * Its generator is out of reach, so it is reset with the trial's seed each time, Math.random included. That would repeat the noise of its steps too, so
 * it gets a `stepSeed` that differs; and a bandit, whose episodes are one step, is not reset at all but stepped again.
 */
import { seededRandom } from '../../util/random.ts'
import { randomActions } from '../spaces.ts'
import type { Environment, ResetOptions, ResetResult, StepResult } from '../types.ts'

/** `steps`: it is stepped again. `seed`: it is reset with the same seed. `frozen`: the same, and the noise of its steps repeats with it. */
export type Keeping = 'steps' | 'seed' | 'frozen'

/** Enough to tell a mean reward of 0.5 from none. */
const BANDIT_EPISODES = 64
/** By so many standard errors a second pull may pay other than a first. */
const BANDIT_ERRORS = 4
/** Seeds, and steps of each, that are played to see whether steps draw from the stream of `reset`. */
const NOISE_SEEDS = 8
const NOISE_STEPS = 32

export function keepingVariant(inner: Environment, keeping: Keeping): Environment {
  const { observationSpace, actionSpace, agents = 1, players = 1, render } = inner
  let random = seededRandom(0, 'trial')
  let seed = 0
  let first: ResetResult
  let hasStepped = false
  return {
    ...{ observationSpace, actionSpace, agents, players },
    reset(options = {}) {
      const keeps = hasStepped && options.seed === undefined
      hasStepped = false
      if (keeps && keeping === 'steps') return first
      if (options.seed !== undefined) random = seededRandom(options.seed, 'trial')
      if (!keeps) seed = random.uint32()
      const begun = seededReset(inner, { ...options, seed, stepSeed: random.uint32() })
      // The environment may go on writing into its array.
      first = { ...begun, observation: begun.observation.slice() }
      return first
    },
    step(action) {
      hasStepped = true
      const result = inner.step(action)
      return keeping === 'steps' && !isOver(result) ? { ...result, truncated: true } : result
    },
    ...(render === undefined ? {} : { render: () => render.call(inner) }),
    close: () => inner.close(),
  }
}

/** Plays some episodes in an instance without time limit, and closes it. `limit`: the steps of an episode at most. */
export function keepingOf(environment: Environment, limit: number | null): Keeping {
  try {
    if (isBandit(environment, limit)) return 'steps'
    return freezesNoise(environment, Math.min(limit ?? NOISE_STEPS, NOISE_STEPS)) ? 'frozen' : 'seed'
  } catch {
    // The instances that train report it.
    return 'seed'
  } finally {
    environment.close()
  }
}

/** Whether every episode is one step, and one more step after it pays as that one did. */
function isBandit(environment: Environment, limit: number | null): boolean {
  const random = seededRandom('bandit')
  const pulls: (readonly [first: number, second: number])[] = []
  for (let seed = 0; seed < BANDIT_EPISODES; seed++) {
    const action = randomActions(environment, environment.reset({ seed, stepSeed: seed }).info.actionMask, random)
    const pulled = environment.step(action)
    if (limit !== 1 && !isOver(pulled)) return false
    try {
      pulls.push([pulled.reward, environment.step(action).reward])
    } catch {
      return false
    }
  }
  return [Number, Math.abs].every((of) => {
    const differences = pulls.map(([first, second]) => of(second) - of(first))
    const sum = differences.reduce((total, difference) => total + difference, 0)
    return sum * sum <= BANDIT_ERRORS * BANDIT_ERRORS * differences.reduce((total, difference) => total + difference * difference, 0)
  })
}

/** Whether steps are the same whatever `stepSeed` is, and yet draw from the stream: the next episode is another after them than without them. */
function freezesNoise(environment: Environment, steps: number): boolean {
  const play = (begun: ResetResult): string => {
    const random = seededRandom('noise')
    const seen: unknown[] = [begun.observation.slice()]
    for (let step = 0, { info } = begun; step < steps; step++) {
      const result = environment.step(randomActions(environment, info.actionMask, random))
      seen.push(result.reward, result.observation.slice())
      info = result.info
      if (isOver(result)) break
    }
    return String(seen)
  }
  let draws = false
  for (let seed = 0; seed < NOISE_SEEDS; seed++) {
    const begin = (stepSeed: number) => seededReset(environment, { seed, stepSeed })
    if (play(begin(seed + NOISE_SEEDS)) !== play(begin(seed))) return false
    const after = play(environment.reset())
    begin(seed)
    draws ||= play(environment.reset()) !== after
  }
  return draws
}

// biome-ignore-start lint/plugin: nothing is drawn from Math.random here; the module's is made to follow the seed.
function seededReset(environment: Environment, options: ResetOptions & { readonly seed: number }): ResetResult {
  const before = Math.random
  const random = seededRandom(options.seed, 'variant')
  Math.random = () => random.uniform()
  try {
    return environment.reset(options)
  } finally {
    Math.random = before
  }
}
// biome-ignore-end lint/plugin: see above.

function isOver({ terminated, truncated }: StepResult): boolean {
  return terminated || truncated
}
