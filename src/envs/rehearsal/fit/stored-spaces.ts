/**
 * Converts the declared spaces of a JavaScript environment to JSON for a policy file, in the format in which Python stores Gymnasium's
 * spaces. Bounds are left out, because an image's bounds would be large, and the policy stores the action bounds with its action
 * post-processing.
 */

import type { DeclaredSpaces, StoredSpace } from '../../../ports/policy.ts'
import { type ChoicesLeaf, type DeclaredSpace, leavesOf, type NumbersLeaf } from '../../contract/declared.ts'
import type { Environment } from '../../contract/types.ts'
import { sourceOf } from '../../identity/source.ts'
import { type Declaration, declarationOf } from '../../javascript/adapting/declarations.ts'
import { pictureOf } from '../../javascript/adapting/observing.ts'
import { findEnvironment, lookedOnce, makeEnv } from '../../registry.ts'

type FlatSpaces = Pick<Environment, 'observationSpace' | 'actionSpace'>

const singles = new WeakMap()

/**
 * Returns one entry, or one entry for each group of agents with the same spaces. `flat` has the spaces of the unwrapped vector environment.
 * Returns undefined for a Python environment, whose spaces Python itself describes.
 */
export function declaredSpacesOf(id: string, options: Readonly<Record<string, unknown>>, flat: FlatSpaces): DeclaredSpaces[] | undefined {
  const { kind, inPython } = sourceOf(id)
  if (inPython) return undefined
  if (kind === 'builtin') return entriesOf(flat.observationSpace, flat.actionSpace)
  // A user's own `makeVector` has only flat spaces, so a single instance is created to get the declared spaces.
  const ofSingle = () => lookedOnce(singles, findEnvironment(id, options), options, () => closed(makeEnv(id, options)))
  const { observationSpace, actionSpace } = declarationOf(flat.observationSpace) === undefined ? ofSingle() : flat
  const [observed, acted] = [declarationOf(observationSpace), declarationOf(actionSpace)]
  return observed && acted && entriesOf(observed, acted)
}

function closed(environment: Environment): FlatSpaces {
  const { observationSpace, actionSpace } = environment
  environment.close()
  return { observationSpace, actionSpace }
}

function entriesOf(observed: Declaration, acted: Declaration): DeclaredSpaces[] {
  const [observations, actions] = [[observed].flat(), [acted].flat()]
  const ofAgents = Array.from({ length: Math.max(observations.length, actions.length) }, (_, agent) => {
    const action = actions[agent] ?? actions[0]!
    return { observation: stored(observations[agent] ?? observations[0]!), action: action.kind === 'composite' ? null : stored(action) }
  })
  const groups = [...Map.groupBy(ofAgents.keys(), (agent) => JSON.stringify(ofAgents[agent])).values()]
  return groups.map((agents) => ({ ...ofAgents[agents[0]!]!, ...(groups.length > 1 && { agents: agents.map(String) }) }))
}

function stored(space: DeclaredSpace): StoredSpace {
  if (space.kind === 'dict') return { kind: 'Dict', keys: Object.keys(space.spaces), parts: Object.values(space.spaces).map(stored) }
  if (space.kind === 'tuple')
    return { kind: 'Tuple', parts: Array.from(space.spaces, (part) => (part ? stored(part) : { kind: 'Box', shape: [0] })) }
  if (space.kind === 'sequence') return { kind: 'Sequence', parts: [stored(space.space)] }
  const leaf = leavesOf(space, 'space')[0]!
  if (leaf.kind === 'numbers') return { kind: 'Box', shape: leaf.shape, image: isImage(leaf) }
  const { form, counts, starts } = leaf as ChoicesLeaf
  if (form === 'bits') return { kind: 'MultiBinary', shape: [counts.length] }
  return form === 'one' ? { kind: 'Discrete', n: counts[0]!, start: starts[0]! } : { kind: 'MultiDiscrete', n: counts, start: starts }
}

/**
 * The number of axes is tested first, because `pictureOf` throws for a wrong number. An action Box may have `picture` set with any shape,
 * since actions are never validated as images.
 */
function isImage(leaf: NumbersLeaf): boolean {
  return [2, 3].includes(leaf.shape.length) && pictureOf(leaf) !== null
}
