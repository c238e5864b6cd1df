/** The policy that `train` or `simulate` returns. */
import { basename, extname, join } from 'node:path'
import { kernelPass } from '../../platform/node/kernel-pass.ts'
import { ownPolicy } from '../../policies/forms/own-policy.ts'
import type { Policy, PolicyOf } from '../../policies/forms/types.ts'
import type { PolicyFile } from '../../ports/policy.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { exportPolicy, formatOf, onnxInputsOf } from '../../saved/export-policy.ts'
import { usageError } from '../../util/errors.ts'
import { nearest } from '../../util/nearest.ts'
import { type EnvironmentLike, type Kwargs, named, unreadKwargs } from '../environments.ts'
import { type EvaluatedPolicy, type EvaluationChoice, type SaveOptions, withWarningsEmitted } from '../results.ts'
import { warnOfChoice } from '../saved.ts'
import { LibraryThread, withNames } from '../thread/thread.ts'
import type { Trained } from '../thread/training.ts'
import { pathOf } from './options.ts'

/** What a run has achieved. It describes the policy that was returned. */
export interface Summary extends Omit<RunSummary, 'last' | 'lines'> {
  /** The summary in sentences, with a suggestion for what to do next. */
  readonly text: string
}

export interface EvaluateOptions extends Pick<EvaluationChoice, 'episodes' | 'nEnvs' | 'seed' | 'env' | 'accept'> {
  /** Whether to take the most probable actions instead of sampling. The default is true, unless the policy needs sampling. */
  readonly deterministic?: boolean
  /** Options of the environment. Without `env`, they override the options that were used in training. */
  readonly envKwargs?: Kwargs
  /**
   * In a game: `random`, an opponent that the environment provides, a policy that `train` returned, or a policy's path. The default is the
   * run's opponent.
   */
  readonly opponent?: string | Pick<Results, 'save'>
}

interface Results {
  /** Evaluates the policy on whole episodes. The same `seed` gives the same episodes. */
  evaluate(options?: EvaluateOptions): Promise<EvaluatedPolicy>
  /** Writes a .safetensors file for `loadPolicy`, or an .onnx model, which includes the normalisation of observations. */
  save(path: string | URL, options?: SaveOptions): Promise<void>
}

/** A policy with `evaluate` and `save`. If the environment's type is unknown, its observations and actions have the type `any`. */
// biome-ignore lint/suspicious/noExplicitAny: the actions of a file's environment must fit its own `step`
export type UsablePolicy<Env = unknown> = (unknown extends Env ? Policy<any, any> : PolicyOf<Env>) & Results

export type TrainedPolicy<Env = unknown> = UsablePolicy<Env> & {
  readonly summary: Summary
  /** The folder with the run's checkpoints. Giving it to `train` again continues the run. */
  readonly dataDir: string
}

interface Training {
  readonly env: EnvironmentLike
  readonly envKwargs: Kwargs | undefined
}

const EVALUATE_OPTIONS: readonly (keyof EvaluateOptions)[] = [
  'episodes',
  'deterministic',
  'seed',
  'env',
  'envKwargs',
  'opponent',
  'nEnvs',
  'accept',
]

const origins = new WeakMap<object, { readonly file: PolicyFile; readonly training: Training }>()

/** The weights and the environment of a policy that `train` or `simulate` returned, or undefined for any other value. */
export function originOfPolicy(policy: unknown): ReturnType<typeof origins.get> {
  return origins.get(policy as object)
}

export function trainedPolicy({ policy, summary, dataDir }: Trained, training: Training): TrainedPolicy {
  const { last: _, lines, ...figures } = summary
  return Object.assign(usablePolicy(policy, training), { summary: { ...figures, text: withNames(lines.join('\n')) }, dataDir })
}

export function usablePolicy(trained: PolicyFile, training: Training): UsablePolicy {
  const policy = ownPolicy(trained, kernelPass(trained))
  const file = { ...trained, facts: policy.facts }
  origins.set(policy, { file, training })
  return Object.assign(policy, {
    evaluate: (options = {}) => evaluate(file, training, options),
    save: (path, options = {}) => save(file, path, options),
  } satisfies Results)
}

/** Throws `usage` unless `options` is an object with only these `names`. */
export function requireOptions(options: object, names: readonly string[], method = 'evaluate', example = '{ episodes: 100 }'): void {
  if (typeof options !== 'object' || options === null) throw usageError(`${method}() takes its options as an object, such as ${example}.`)
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  if (unknown === undefined) return
  const [close] = nearest(unknown, names, 1)
  throw usageError(`${method}() has no option "${unknown}"; ${close ? `did you mean ${close}?` : `it takes ${names.join(', ')}.`}`)
}

async function evaluate(policy: PolicyFile, training: Training, options: EvaluateOptions): Promise<EvaluatedPolicy> {
  requireOptions(options, EVALUATE_OPTIONS)
  const { env, envKwargs, opponent, ...others } = options
  const played = env === undefined ? named(training.env, { ...training.envKwargs, ...envKwargs }) : named(env, envKwargs)
  for (const message of unreadKwargs(env ?? training.env, envKwargs)) throw usageError(message)
  const thread = new LibraryThread('policy.ts', (notice) => 'remark' in notice && warnOfChoice(withNames(notice.remark)))
  try {
    const against = typeof opponent === 'object' ? join(thread.notes, 'opponent.safetensors') : opponent
    if (typeof opponent === 'object') await opponent.save(against!)
    const set = played.options.map((one) => `env.${one}`)
    const choice = {
      ...others,
      isAsJudged: true as const,
      set,
      env: thread.flagOf(played),
      ...(against !== undefined && { opponent: against }),
    }
    const job = { kind: 'evaluate', folder: thread.notes, network: null, policy, choice } as const
    const result = (await thread.call('result', {}, job)) as EvaluatedPolicy
    return withWarningsEmitted(typeof opponent === 'object' ? { ...result, opponent: 'a policy' } : result)
  } finally {
    await thread.end()
  }
}

async function save(policy: PolicyFile, given: string | URL, options: SaveOptions): Promise<void> {
  requireOptions(options, ['inputs'], 'save', "{ inputs: 'named' }")
  const path = typeof given === 'string' || given instanceof URL ? pathOf(given) : ''
  if (!/\.(safetensors|onnx)$/i.test(path)) {
    const stem = basename(path, extname(path)) || 'policy'
    throw usageError(`A policy is saved as .safetensors or .onnx, not as "${basename(path)}"; write "${stem}.safetensors".`)
  }
  const inputs = onnxInputsOf(options.inputs, formatOf(path))
  const { lacking } = await exportPolicy(policy, formatOf(path), path, { engine: null, played: null, inputs, inLibrary: true })
  if (lacking !== null && formatOf(path) === 'onnx') process.emitWarning(lacking, 'Grapevine')
}
