/**
 * The learner thread's side of training with agents, which are environment loops in a user's program. It sends them the current policy in a
 * form that they can run themselves, and tells them whether the learner is paused.
 */

import { actingPart, layout } from '../../../engines/layout/layout.ts'
import { findOwnModel } from '../../../engines/own-models.ts'
import { namedSource } from '../../../envs/identity/source.ts'
import { Channel, policiesOf, RESTING, type ToldPolicy } from '../../../envs/loading/program/channel.ts'
import { PUBLISHING_SHARE } from '../../../envs/loading/program/limits.ts'
import { lineOf } from '../../../envs/loading/program/task.ts'
import { algorithmNamed } from '../../../learn/algorithms/registry.ts'
import { resolveHyperparameters } from '../../../learn/hyperparameters.ts'
import type { LearnerCore } from '../../../learn/learner-core.ts'
import { policyFacts } from '../../../policies/policy-facts.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'

export interface LearningSide {
  /** Sends the current policy to the agents before an update, unless that would take more than PUBLISHING_SHARE of the learner's time. */
  publishPolicy(): void
  /** Marks the learner as paused or running. Agents do not wait for a paused learner. */
  setPaused(isPaused: boolean): void
}

/** Returns null unless agents step the environment. Throws `network_layer` for a custom network that cannot run standalone. */
export async function learningSide(settings: LearnerSettings, core: LearnerCore): Promise<LearningSide | null> {
  const { modules, environment, wrappers, algorithm, network, actorSeed } = settings
  const module = modules.find(({ file }) => namedSource(file)?.kind === 'program')
  if (module === undefined) return null
  const connection = lineOf(module.file)
  const channel = new Channel<ToldPolicy>(policiesOf(connection))
  const hyperparameters = resolveHyperparameters(algorithm.id, algorithm.hyperparameters)
  const graph = network.own === undefined ? {} : { graph: (await importModelDescriber())(findOwnModel(network)) }
  const all = new Float32Array(core.description.parameterCount)
  const acting = layout(actingPart(network)).parameterCount
  let nextMs = Number.NEGATIVE_INFINITY
  const publishPolicy = () => {
    const startMs = performance.now()
    if (startMs < nextMs) return
    core.snapshot({ parameters: all, target: null })
    const { version, scheduleSteps: steps } = core
    const replica = { normalisers: core.normalisers().all, run: '', version, steps, returnMean: null }
    const facts = policyFacts({ environment, wrappers, algorithm: algorithm.id, network, ...replica })
    const epsilon = algorithmNamed(algorithm.id).epsilon?.(hyperparameters, actorSeed, steps, algorithm.horizonSteps) ?? 0
    channel.send({ facts: { ...facts, ...graph }, parameters: all.slice(0, acting), epsilon, seed: actorSeed })
    const endMs = performance.now()
    nextMs = endMs + (endMs - startMs) / PUBLISHING_SHARE
  }
  // `words` is an Int32Array that this thread shares with the agents' thread. Its entry RESTING is the learner's pause flag.
  return { publishPolicy, setPaused: (isPaused) => void Atomics.store(connection.words, RESTING, isPaused ? 1 : 0) }
}

/** Imports `describeOwnModel` on demand, because its module loads TensorFlow.js. */
async function importModelDescriber() {
  return (await import('../../../policies/exports/own-graph.ts')).describeOwnModel
}
