/**
 * Loads, evaluates and exports trained policies for the library. Each such `Job` runs in the program's thread or in the library's worker
 * thread (thread/thread.ts).
 */

import { writeSettings } from '../daemon/results/search-result.ts'
import { infoMetrics } from '../envs/contract/infos/metrics.ts'
import { EVAL_ID_SUFFIX, namedSource } from '../envs/identity/source.ts'
import { awaitingIfNeeded, loadPlayedModule } from '../envs/loading/own-module.ts'
import { playedEpisodes } from '../learn/evaluate/evaluation.ts'
import type { GameResults } from '../learn/evaluate/results.ts'
import { registerSavedNetwork } from '../platform/node/own-network.ts'
import type { EvaluationWarning } from '../ports/evaluator.ts'
import type { InfoMetrics } from '../ports/info.ts'
import type { BackendName } from '../ports/learner-settings.ts'
import type { PlayedEpisodes } from '../ports/played-episodes.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { brokenRuleOf } from '../saved/broken-rule.ts'
import { chosenOpponent } from '../saved/chosen-opponent.ts'
import { engineFor, evaluatePolicy } from '../saved/evaluate-policy.ts'
import { type ExportFormat, exportPolicy, formatOf, type OnnxInputs, onnxInputsOf } from '../saved/export-policy.ts'
import { BY_CHECKPOINT, meantRun } from '../saved/meant-run.ts'
import { type EnvironmentChoice, playedHere } from '../saved/played-environment.ts'
import { type Assigned, ENVIRONMENT_PREFIX, earlyOptions, typedOptions } from '../settings/assignments.ts'
import { evalEnvSet } from '../settings/eval-env.ts'
import { readAssignments } from '../settings/readers.ts'
import { wholeNumber } from '../settings/values.ts'
import { usageError } from '../util/errors.ts'
import type { EnvironmentLike } from './environments.ts'
import { type ReplicaChoice, savedPolicy, warnOfChoice } from './saved.ts'

export interface EvaluationChoice extends ReplicaChoice {
  /** The number of episodes to play (default 100). */
  readonly episodes?: number
  /**
   * The number of environment instances that share the episodes (by default up to 20). With 1, a single instance plays them in order, as a
   * test set needs.
   */
  readonly nEnvs?: number
  /** Whether to take the most probable actions instead of sampling (default false). */
  readonly deterministic?: boolean
  /** The seed for environments and actions (default 1). Equal seeds give equal evaluations. */
  readonly seed?: number
  /** `broken_episodes` counts an episode in which the environment fails with what it had earned. Otherwise that failure is an error. */
  readonly accept?: string | readonly string[]
  /** In a game: `random`, an opponent that the environment provides, or the path of a policy. The default is the run's opponent. */
  readonly opponent?: string
  /** Another environment with the same spaces, in any form. The default is the training environment. */
  readonly env?: EnvironmentLike
  /** Environment options that override those of training, such as `{ 'env.part': 'test' }`. */
  readonly set?: Readonly<Record<string, unknown>> | readonly string[]
}

/** The result of an evaluation. For a game, it also has the fields of GameResults. */
export interface EvaluatedPolicy extends InfoMetrics, PlayedEpisodes, Partial<GameResults> {
  readonly mean: number
  /** The standard deviation of the returns. */
  readonly std: number
  /** The number of updates that produced the policy. */
  readonly version: number
  /** How the environment differed from the training environment. Absent if there was no difference. */
  readonly differences?: readonly string[]
  /** Warnings about episodes that were repeated or cut short, which are also emitted as process warnings. Absent if there are none. */
  readonly warnings?: readonly EvaluationWarning[]
}

export interface SaveOptions {
  /**
   * The inputs of an ONNX model. With `named`, it takes each part of the observation under its name, as the environment gives it, and keeps
   * earlier frames as state. The default is one `flat` input.
   */
  readonly inputs?: OnnxInputs
}

export interface ExportChoice extends ReplicaChoice, SaveOptions {
  /** The file format. The default is `safetensors`, which `loadPolicy` reads, unless the path ends in `.onnx`. */
  readonly format?: ExportFormat
}

/** With `isAsJudged`, a policy that is given no `deterministic` acts greedily unless it needs sampling. */
type Evaluating = EvaluationChoice & { readonly env?: string; readonly isAsJudged?: true }

/**
 * A request to load, evaluate or export a policy of the data folder `folder`. `network` is the module of a custom network. An evaluation
 * plays `policy` if that is given, and otherwise the folder's policy.
 */
export type Job = { readonly folder: string; readonly network: string | null; readonly backend?: BackendName | undefined } & (
  | { readonly kind: 'policy'; readonly choice: ReplicaChoice }
  | { readonly kind: 'evaluate'; readonly choice: Evaluating; readonly policy?: PolicyFile }
  | { readonly kind: 'export'; readonly choice: ExportChoice; readonly path: string }
)

export type JobResult<Asked extends Pick<Job, 'kind'>> = { policy: PolicyFile; evaluate: EvaluatedPolicy; export: undefined }[Asked['kind']]

/** The values of `--env`, `--eval-env` and `--set` with which a run trained, so that another thread can load the same environments. */
export interface Loading {
  readonly env?: string | undefined
  readonly evalEnv?: string | undefined
  readonly set?: Assigned
}

type Warn = (message: string) => void

/** Runs a job whose environments are registered in this thread. */
export async function resultOf(job: Job, warn?: Warn): Promise<JobResult<Job>> {
  const { folder, network, backend } = job
  const saved = () => savedPolicy({ path: folder, network, ...(warn && { warn }) }, job.choice.of)
  if (job.kind === 'policy') return policyFileOf(await saved())
  if (job.kind === 'evaluate') return evaluated(async () => job.policy ?? saved(), job.choice, network, backend)
  const { format = formatOf(job.path), of } = job.choice
  const inputs = onnxInputsOf(job.choice.inputs, format)
  const policy = await saved()
  const engine = await registerSavedNetwork(policy.facts.network, network)
  const { lacking } = await exportPolicy(policy, format, job.path, {
    engine,
    inputs,
    inLibrary: true,
    played: of === 'mean' ? policy : null,
  })
  if (lacking !== null && format === 'onnx') process.emitWarning(lacking, 'Grapevine')
  if (policy.manifest !== undefined) await writeSettings(job.path, policy.manifest, policy, { network: network ?? undefined, options: {} })
  return undefined
}

/** Loads the run's environments and any environment that the job names, and then runs the job. */
export async function loadedResult({ env, evalEnv, set = {} }: Loading, job: Job, warn: Warn): Promise<JobResult<Job>> {
  const load = async (flag: string | undefined, sets: readonly unknown[], suffix?: string): Promise<string | undefined> =>
    flag === undefined || namedSource(flag) === null ? flag : loadPlayedModule(flag, earlyOptions(sets, flag), suffix)
  await load(env, [set])
  await load(evalEnv, [evalEnvSet(set)], EVAL_ID_SUFFIX)
  const other = job.kind === 'evaluate' ? await load(job.choice.env, [job.choice.set]) : undefined
  return awaitingIfNeeded(() => resultOf(job.kind === 'evaluate' && other ? { ...job, choice: { ...job.choice, env: other } } : job, warn))
}

/** Copies only the policy itself, without the fields of a saved policy that say where it was loaded from. */
export function policyFileOf({ facts, parameters, critics }: PolicyFile): PolicyFile {
  return { facts, parameters, ...(critics && { critics }) }
}

async function evaluated(
  saved: () => Promise<PolicyFile>,
  { episodes = 100, nEnvs, deterministic, isAsJudged, seed = 1, opponent: named, env, set, accept }: Evaluating,
  network: string | null,
  backend: BackendName | undefined,
): Promise<EvaluatedPolicy> {
  for (const [name, value] of Object.entries({ episodes, nEnvs: nEnvs ?? 1 })) {
    const count = wholeNumber(value, 1, Number.MAX_SAFE_INTEGER)
    if ('fault' in count) throw usageError(`${name} ${count.fault}.`)
  }
  const environment = { id: env, options: optionsOf(set ?? {}) }
  const { played: policy, differences } = playedHere(await saved(), { ...environment, needsArguments: true }, true)
  const engine = await engineFor(policy.facts, network, backend)
  const load = async (path: string, id: string): Promise<PolicyFile> =>
    savedPolicy({ ...(await meantRun({ path, run: '' }, BY_CHECKPOINT, warnOfChoice)), choice: { ...environment, id } })
  const isGreedy = ({ needsSampling }: PolicyFacts): boolean => deterministic ?? (isAsJudged === true && !needsSampling)
  const opponent = named === undefined ? undefined : await chosenOpponent(String(named), policy.facts, load, isGreedy)
  const play = { episodes, deterministic: isGreedy(policy.facts), seed, opponent, nEnvs, broken: brokenRuleOf(accept) }
  const evaluation = evaluatePolicy(policy, engine, play)
  const { mean, deviation, games, warnings } = evaluation
  return {
    ...{ mean, std: deviation },
    ...games,
    ...infoMetrics(evaluation),
    ...playedEpisodes(evaluation),
    version: policy.facts.version,
    ...(differences.length === 0 ? {} : { differences }),
    ...(warnings.length === 0 ? {} : { warnings }),
  }
}

/** Emits the warnings of an evaluation with `process.emitWarning`, and returns the evaluation. */
export function withWarningsEmitted(evaluation: EvaluatedPolicy): EvaluatedPolicy {
  for (const { code, message } of evaluation.warnings ?? []) process.emitWarning(message, { code })
  return evaluation
}

/** Parses `set` into environment options. Throws `usage` for any other kind of setting. */
function optionsOf(set: NonNullable<EvaluationChoice['set']>): NonNullable<EnvironmentChoice['options']> {
  const read = readAssignments(set)
  if ('fault' in read) throw usageError(`set ${read.fault}.`)
  const other = Object.keys(read.value).find((name) => !name.startsWith(ENVIRONMENT_PREFIX))
  if (other === undefined) return typedOptions(read.value)
  throw usageError(`An evaluation can only set options of the environment; write env.${other} for ${other}.`)
}
