/** Small environments whose true returns are known, and untrained policies that play them. */
import { createEngine } from '../../src/engines/create.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { playedEpisodes } from '../../src/learn/evaluate/evaluation.ts'
import { evaluatedInstances } from '../../src/learn/evaluate/instances.ts'
import { playedVector } from '../../src/learn/evaluate/match.ts'
import type { EvaluationOptions } from '../../src/learn/evaluate/options.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import type { PolicyFile } from '../../src/ports/policy.ts'
import { evaluatePolicy, type PolicyPlay } from '../../src/saved/evaluate-policy.ts'
import { type SeededRandom, seededRandom } from '../../src/util/random.ts'

const engine = await createEngine('wasm', { deterministic: true })
/** Stands for the operating system's entropy, which no seed of an episode reaches. */
export const entropy = seededRandom('entropy')
/** The instances made and the steps taken, since a test has cleared them. */
export const counts = { made: 0, stepped: 0 }

interface Step {
  readonly reward: number
  readonly seen?: number
  readonly goesOn?: boolean
}

/** `instance` is the constructor. It returns the reset, which returns the step. */
export type Task = () => (seed: number | undefined) => (step: number, action: number) => Step

let tasks = 0
export function policyIn(instance: Task, instances = 20): PolicyFile {
  const id = `Toy/Figures-v${tasks++}`
  registerEnv(id, () => {
    const reset = instance()
    let [step, steps]: [ReturnType<typeof reset> | undefined, number] = [undefined, 0]
    counts.made++
    return {
      observationSpace: { kind: 'box', shape: [1], low: -1e6, high: 1e6 },
      actionSpace: { kind: 'discrete', n: 2 },
      reset({ seed }: { seed?: number } = {}) {
        ;[step, steps] = [reset(seed), 0]
        return { observation: [0] }
      },
      step(action: number) {
        counts.stepped++
        const { reward, seen = 0, goesOn = false } = step!(++steps, action)
        return { observation: [seen], reward, terminated: !goesOn, truncated: false, info: { is_success: !goesOn } }
      },
    }
  })
  const { observationSpace, actionSpace } = makeEnv(id)
  const network = actorCriticNetwork({ torso: [], head: [] }, observationSpace, actionSpace)
  const untrained = { wrappers: [], normalisers: [], algorithm: 'ppo', run: '', version: 0, steps: 0, returnMean: null }
  const facts = policyFacts({ ...untrained, environment: { id, options: {} }, network })
  return { facts: { ...facts, instances }, parameters: new Float32Array(layout(network).parameterCount) }
}

export function evaluated(policy: PolicyFile, how: Partial<PolicyPlay> = {}) {
  const evaluation = evaluatePolicy(policy, engine, { episodes: 100, deterministic: true, seed: 1, ...how })
  return {
    ...playedEpisodes(evaluation),
    mean: evaluation.mean,
    successRate: evaluation.successRate,
    said: evaluation.warnings.map(({ message }) => message).join(),
  }
}

/** An evaluator as a run has it, with a function that plays one evaluation. */
export function inRun({ facts, parameters }: PolicyFile, copies: number) {
  const evaluator = Evaluator.growing(facts, () => playedVector(facts, evaluatedInstances(facts.environment, {}, { copies })), engine)
  return (how: Partial<EvaluationOptions>) =>
    evaluator.evaluate({ parameters, normalisers: [] }, { episodes: 20, deterministic: true, seed: 1, ...how })
}

/** A task whose episodes follow from a good generator that `reset` seeds. */
export const seeded =
  (episode: (random: SeededRandom) => ReturnType<ReturnType<Task>>): Task =>
  () => {
    let random = seededRandom(0)
    return (seed) => {
      if (seed !== undefined) random = seededRandom(seed)
      return episode(random)
    }
  }
export const paying = (draw: (random: SeededRandom) => number): Task =>
  seeded((random) => {
    const reward = draw(random)
    return () => ({ reward })
  })

/** The generator of the README. */
export const weak: Task = () => {
  let chance = 0
  return (seed) => {
    chance = ((seed ?? chance) * 75 + 74) % 65537
    return () => ({ reward: chance / 65537 })
  }
}

export const oneDay =
  (noise = 0): Task =>
  () => {
    const day = entropy.uniform()
    return () => (_, action) => ({ reward: day + noise * (entropy.uniform() + action - 1) })
  }
