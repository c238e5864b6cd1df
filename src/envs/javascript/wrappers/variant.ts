/**
 * Keeps the variant of a custom JavaScript environment (a module) the same through a trial, which is a series of episodes that the policy
 * sees as one (trials.ts). The variant is whatever the module's `reset` draws, such as a maze's layout. A reset that has no seed and
 * follows a step repeats the variant; any other reset draws a new one. (For options that are sampled from ranges see javascript/wrappers/varying.ts,
 * and for Python grapevine_bridge/life/variants.py.)
 *
 * The module's generator is not accessible, so each reset gets the trial's seed, and Math.random is seeded too. That would also repeat the
 * noise of the steps, so the module gets a different `stepSeed` each time. A bandit, whose episodes are one step long, is stepped again
 * without a reset.
 */

import { seededRandom } from '../../../util/random.ts'
import { drawSeed, instanceSeed } from '../../contract/seeds.ts'
import { randomActions } from '../../contract/spaces.ts'
import type { Environment, ResetOptions, ResetResult, StepResult } from '../../contract/types.ts'
import { mayProbe } from '../../host/grants.ts'
import { withoutResets } from '../adapting/members.ts'
import { isPromiseRefusal } from '../adapting/promises.ts'

/**
 * How an environment's variant (what its `reset` draws) is kept through a trial. `steps`: the environment is stepped again without a reset.
 * `seed`: the environment is reset with the same seed. `frozen`: like `seed`, but the environment ignores `stepSeed`, so the noise of its
 * steps repeats too.
 */
export type Keeping = 'steps' | 'seed' | 'frozen'

/** The episodes played to recognise a bandit: enough to tell a mean reward of 0.5 from 0. */
const BANDIT_EPISODES = 64
/** In a bandit, the mean rewards of the first and second pull may differ by at most this many standard errors. */
const BANDIT_ERRORS = 4
/** The seeds, and the steps per seed, that are played to see whether the steps draw from the random stream that `reset` seeds. */
const NOISE_SEEDS = 8
const NOISE_STEPS = 32

/** Wraps `inner` so that a reset that has no seed and follows a step repeats the current variant. */
export function keepingVariant(inner: Environment, keeping: Keeping): Environment {
  const { observationSpace, actionSpace, agents = 1, players = 1, render } = inner
  let random = seededRandom(0, 'trial')
  let seed = 0
  let first: ResetResult
  let hasStepped = false
  return {
    ...{ observationSpace, actionSpace, agents, players, ahead: withoutResets(inner.ahead) },
    reset(options = {}) {
      const keeps = hasStepped && options.seed === undefined
      hasStepped = false
      if (keeps && keeping === 'steps') return first
      if (options.seed !== undefined) random = seededRandom(options.seed, 'trial')
      if (!keeps) seed = instanceSeed(drawSeed(random))
      const begun = seededReset(inner, { ...options, seed, stepSeed: instanceSeed(drawSeed(random)) })
      // Copy the observation, because the environment may keep writing into its array.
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

/**
 * Plays `environment`, which must have no time limit, to find out how its variant can be kept, and then closes the environment. `limit` is
 * the run's time limit in steps.
 */
export function keepingOf(environment: Environment, limit: number | null): Keeping {
  try {
    if (!mayProbe()) return 'seed'
    if (isBandit(environment, limit)) return 'steps'
    return freezesNoise(environment, Math.min(limit ?? NOISE_STEPS, NOISE_STEPS)) ? 'frozen' : 'seed'
  } catch (error) {
    if (isPromiseRefusal(error)) throw error
    // The training instances will report the error.
    return 'seed'
  } finally {
    environment.close()
  }
}

/** Whether every episode is one step long, and a further step without a reset has the same reward distribution. */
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

/**
 * Whether the steps ignore `stepSeed` and yet draw from the seeded stream. Steps that draw advance the stream, so the next unseeded episode
 * differs depending on whether those steps were played.
 */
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

function seededReset(environment: Environment, options: ResetOptions & { readonly seed: number }): ResetResult {
  return withSeededChance(options.seed, () => environment.reset(options))
}

// biome-ignore-start lint/plugin: nothing is drawn from Math.random here; the module's is made to follow the seed.
export function withSeededChance<T>(seed: number, work: () => T): T {
  const before = Math.random
  const random = seededRandom(seed, 'variant')
  Math.random = () => random.uniform()
  try {
    return work()
  } finally {
    Math.random = before
  }
}
// biome-ignore-end lint/plugin: see above.

export function isOver({ terminated, truncated }: StepResult): boolean {
  return terminated || truncated
}
