/** Computes the values and log-probabilities of a rollout that older weights collected, with the learner's newest weights. */
import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import type { Actions, PolicyHead } from '../networks/heads/head.ts'
import { forbidChoices } from '../networks/policy-head.ts'
import type { Experience } from './experience.ts'

export interface Rescoring {
  readonly network: EngineNetwork
  /** The policy head, which must accept as many rows as the network. */
  readonly policy: PolicyHead
  readonly parameters: Arena
  /** The final observations of the truncated episodes, in the order of their rows. */
  readonly finals: Float32Array
  /** The rows at which episodes begin. Undefined if the network is not recurrent. */
  readonly begins: Uint8Array | undefined
}

/**
 * Overwrites the rollout's `values`, the `nextValues` of its truncated steps and, if given, `logProbs` [T * B]. Returns the recurrent state
 * after the last step, which is recomputed from the actor's state at the first step.
 */
export function rescore(
  rollout: Experience,
  { network, policy, parameters, finals, begins }: Rescoring,
  logProbs: Float32Array | null,
): Float32Array {
  const { seen, actions, masks, truncated, values, nextValues } = rollout
  const { environments, observationSize: width, memory: units = 0 } = rollout.shape
  const rows = values.length
  const batch = network.maxBatch - (network.maxBatch % environments)
  const states = rollout.memory.slice()
  const every = new Float32Array(batch * units)
  for (let from = 0, final = 0; from < rows; from += batch) {
    const to = Math.min(rows, from + batch)
    const of = <T extends Actions | Uint8Array>(all: T) => all.subarray((all.length / rows) * from, (all.length / rows) * to) as T
    const memory = begins && { states, begins: of(begins), after: states, every: every.subarray(0, (to - from) * units) }
    network.forward(parameters, seen.range(from, to, network), to - from, memory)
    values.set(network.output('value'), from)
    forbidChoices(network, masks && of(masks))
    if (logProbs) policy.evaluate(of(actions), of(logProbs))

    const cut: number[] = []
    for (let row = from; row < to; row++) if (truncated[row] === 1) cut.push(row)
    if (cut.length === 0) continue
    for (const [i, row] of cut.entries()) every.copyWithin(i * units, (row - from) * units, (row - from + 1) * units)
    const ofFinals = begins && { states: every.subarray(0, cut.length * units) }
    network.forward(parameters, finals.subarray(final * width, (final + cut.length) * width), cut.length, ofFinals)
    for (const [i, value] of network.output('value').entries()) nextValues[cut[i]!] = value
    final += cut.length
  }
  return states
}
