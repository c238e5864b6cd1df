/** One episode of a trained policy as pictures. */

import type { Engine } from '../engines/engine.ts'
import { withAspect } from '../envs/picture.ts'
import { rasterise } from '../envs/raster.ts'
import { findEnvironment, makeEnv } from '../envs/registry.ts'
import type { PolicyFile } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'
import { type ActOptions, type Pass, type Policy, policyOf } from './trained-policy.ts'

export interface PlayOptions {
  readonly deterministic: boolean
  readonly seed: number
  /** Pixels of one picture. */
  readonly width: number
  readonly height: number
  readonly maxFrames: number
}

/** A model of one's own runs on an engine alone. */
function passOf({ facts, parameters }: PolicyFile, engine: Engine): Pass {
  const network = engine.build(facts.network, 1)
  const arena = network.allocate()
  network.write(arena, parameters)
  return {
    run: (observation) => network.forward(arena, observation, 1),
    output: (name) => (network.outputs.some((output) => output.name === name) ? network.output(name) : null),
  }
}

function maskIn({ actionMask }: Readonly<Record<string, unknown>>): Pick<ActOptions, 'actionMask'> {
  return actionMask === undefined ? {} : { actionMask: actionMask as ArrayLike<number> }
}

/** How all agents of an environment act at once: each has a policy of its own to remember what it saw, with the same parameters. */
function actingOf(policies: readonly Policy[]): Policy['act'] {
  const agents = policies.length
  if (agents === 1) return (observation, how) => policies[0]!.act(observation, how)
  return (observations, { actionMask, seed, ...how } = {}) => {
    const own = <T>(values: ArrayLike<T>, i: number): T[] => {
      const width = values.length / agents
      return Array.from({ length: width }, (_, k) => values[i * width + k]!)
    }
    const actions = policies.map((policy, i) =>
      policy.act(own(observations, i), {
        ...how,
        ...(seed === undefined ? {} : { seed: seed + i }),
        ...(actionMask === undefined ? {} : { actionMask: own(actionMask as ArrayLike<number>, i) }),
      }),
    )
    return Float32Array.from(actions.flatMap((action) => (typeof action === 'number' ? [action] : [...action])))
  }
}

/** `engine`: for a model of one's own. RGB bytes [height, width, 3], one for each step and one before the first. Throws `no_picture` where the environment draws none. */
export function* playPictures(
  policy: PolicyFile,
  engine: Engine,
  { deterministic, seed, width, height, maxFrames }: PlayOptions,
): Generator<Uint8Array> {
  const { id, options } = policy.facts.environment
  const environment = makeEnv(id, { ...options, ...findEnvironment(id, options).drawn })
  const policies = Array.from({ length: environment.agents ?? 1 }, () =>
    policyOf(policy, policy.facts.network.own === undefined ? {} : { pass: passOf(policy, engine) }),
  )
  const act = actingOf(policies)
  try {
    if (environment.render === undefined)
      throw new GrapevineError('no_picture', 'local', `Environment ${id} draws no pictures; leave out --gif.`)
    let { observation, info } = environment.reset({ seed })
    let how: ActOptions = { deterministic, seed, ...maskIn(info) }
    const { render } = environment
    const picture = () => rasterise(withAspect(render.call(environment), width / height), width, height)
    yield picture()
    for (let frame = 1; frame < maxFrames; frame++) {
      const step = environment.step(act(observation, how))
      how = { deterministic, ...maskIn(step.info) }
      observation = step.observation
      // An agent that enters begins with no stacked frames and no recurrent state.
      for (const [i, absent] of step.team?.absent.entries() ?? []) if (absent === 1) policies[i]!.reset()
      yield picture()
      if (step.terminated || step.truncated) return
    }
  } finally {
    environment.close()
  }
}
