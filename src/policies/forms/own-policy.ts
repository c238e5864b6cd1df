/**
 * The policies that users get. They take observations and masks as the environment gives them, and return actions as its `step` takes them
 * (the environment's "own forms"). `facts.forms` decides what an array with the length of a flat observation means:
 *
 * - `own`: the array is read as an observation of the environment's space if it fits that space, and otherwise as a flat observation. Every
 *   action has the environment's form.
 * - `flat`: only flat observations are taken, and every action is flat.
 * - absent: the array is a flat observation and gets a flat action. If `own` would have given another result, the policy warns once.
 *   Any other observation gets an action in the environment's form.
 */
import { isList } from '../../envs/contract/values.ts'
import type { DeclaredSpaces, PolicyFacts, PolicyFile, StoredSpaces } from '../../ports/policy.ts'
import { usageError } from '../../util/errors.ts'
import { product } from '../../util/shapes.ts'
import { batched } from '../inside.ts'
import { choicesIn } from '../observing.ts'
import { type FlatOptions, type FlatPolicy, type Pass, policyOf, warnOnce, whyFlat } from '../trained-policy.ts'
import { type Conversions, conversionsOf, type FlatSizes } from './conversions.ts'
import { isFlat, isNestedLike } from './nesting.ts'
import type { ActOptions, FormsChoice, MeanAndStd, Policy, PolicyOf } from './types.ts'

const AMBIGUOUS =
  "This policy takes arrays as flat observations and returns flat actions, unlike its environment. Load it with { forms: 'own' }, or with { forms: 'flat' } to keep this."

/**
 * A policy that always returns actions in the environment's own form. A file that is saved with the `facts` of this policy behaves the same
 * when it is loaded.
 */
export function ownPolicy<Env = unknown>(file: PolicyFile, pass?: Pass): PolicyOf<Env> {
  return usersPolicy<Env>(file, { forms: 'own' }, pass)
}

/** A registered symbol, because `grapevine-rl/policy` may be bundled apart from the rest. */
const FILE = Symbol.for('grapevine: policy file')

/**
 * Creates the policy that a user gets from a policy file. Throws `usage` for an unknown value of `forms`, and `bad_policy` if the file's
 * spaces are needed and cannot be used. `pass` runs the network in place of plain TypeScript.
 */
export function usersPolicy<Env = unknown>(file: PolicyFile, { forms = file.facts.forms }: FormsChoice = {}, pass?: Pass): PolicyOf<Env> {
  if (forms !== undefined && forms !== 'own' && forms !== 'flat')
    throw usageError(`forms is 'own' or 'flat', not ${JSON.stringify(forms)}.`)
  const facts = forms === undefined ? file.facts : { ...file.facts, forms }
  const flat = policyOf({ ...file, facts }, { subtractsOffsets: true, pass })
  const all = facts.declaredSpaces ?? facts.spaces
  // If the agents' spaces differ, `forAgent` does the conversions.
  const spaces = facts.roles === undefined && all?.length === 1 ? all[0] : undefined
  if (forms === 'own' && !spaces && !facts.roles) warnOnce(flat, `This policy returns flat actions: ${whyFlat(facts)}.`)
  return Object.defineProperty(inOwnForms(flat, spaces, flatSizes(facts)), FILE, { value: file }) as PolicyOf<Env>
}

/** The file of a policy that `usersPolicy` made, or undefined for any other value. */
export function fileOfPolicy(policy: unknown): PolicyFile | undefined {
  return (policy as { readonly [FILE]?: PolicyFile } | null | undefined)?.[FILE]
}

export function flatSizes({ observationShape, action }: PolicyFacts): FlatSizes {
  return { width: product(observationShape), choices: choicesIn(action), continuous: action.kind === 'discrete' ? 0 : action.size }
}

/** Wraps a flat policy so that it takes and returns values structured like `spaces`. Returns `flat` itself if there are no `spaces`. */
export function inOwnForms(
  flat: FlatPolicy,
  spaces: StoredSpaces | DeclaredSpaces | undefined,
  sizes: FlatSizes,
): Policy<unknown, unknown> {
  const { forms } = flat.facts
  if (spaces !== undefined && forms !== 'flat') {
    try {
      return converting(flat, spaces, conversionsOf(flat.facts, spaces, sizes), sizes.width)
    } catch (error) {
      // Flat observations need no spaces, so the policy stays usable unless the caller asked for the environment's forms.
      if (forms === 'own') throw error
    }
  }
  return flat as Policy<unknown, unknown>
}

function converting(
  policy: FlatPolicy,
  spaces: StoredSpaces | DeclaredSpaces,
  convert: Conversions,
  width: number,
): Policy<unknown, unknown> {
  const prefersOwn = policy.facts.forms === 'own'
  const isOwn = (value: unknown) => isNestedLike(spaces.observation, value)

  /**
   * Whether `observation` is read as a flat array. `differs` says whether reading it as a value of the environment's space would change the
   * result.
   */
  const readsFlat = (observation: unknown, differs: boolean): boolean => {
    if (!isFlat(observation, width)) return false
    if (prefersOwn) return !(convert.changesArrays && isOwn(observation))
    if (differs && isOwn(observation)) warnOnce(policy, AMBIGUOUS)
    return true
  }

  const flatArguments = (observation: unknown, options: ActOptions, isGivenFlat: boolean): [ArrayLike<number>, FlatOptions] => {
    const { flat, beyond } = isGivenFlat ? { flat: observation as ArrayLike<number>, beyond: [] } : convert.flatten(observation)
    const mask = options.actionMask === undefined ? convert.maskIn(observation) : options.actionMask
    const isFlatMask = mask === undefined || (isGivenFlat && !prefersOwn && isList(mask))
    return [flat, { ...options, beyond, actionMask: isFlatMask ? (mask as FlatOptions['actionMask']) : convert.flags(mask) }]
  }

  const isBatch = (given: readonly unknown[]): boolean => {
    const isOwnBatch = !isOwn(given) && (given.length === 0 || isOwn(given[0]) || isFlat(given[0], width))
    if (prefersOwn) return isOwnBatch
    const isFlatBatch = isFlat(given[0], width)
    if (!isFlatBatch && !isFlat(given, width)) return isOwnBatch
    if (isFlatBatch !== isOwnBatch) warnOnce(policy, AMBIGUOUS)
    return isFlatBatch
  }

  const converted = <Result>(one: (observation: ArrayLike<number>, options: FlatOptions) => Result) =>
    batched<unknown, Result>(
      (observation, options) => one(...flatArguments(observation, options, readsFlat(observation, convert.changesArrays))),
      isBatch,
    )

  return {
    facts: policy.facts,
    reset: () => policy.reset(),
    act(observation, options = {}) {
      const isGivenFlat = readsFlat(observation, convert.changesArrays || convert.changesActions)
      const action = policy.act(...flatArguments(observation, options, isGivenFlat))
      return isGivenFlat && !prefersOwn ? action : convert.action(action)
    },
    probabilities: converted<Float32Array>(policy.probabilities),
    meanAndStd: converted<MeanAndStd>(policy.meanAndStd),
    value: converted<number>(policy.value),
    qValues: converted<Float32Array>(policy.qValues),
  }
}
