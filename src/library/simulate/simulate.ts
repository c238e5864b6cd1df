/**
 * The library's `simulate`, which simulates a swarm on any environment that `train` takes, and returns the results with the trained policy.
 */

import { warnOfEnvironment } from '../../daemon/warnings/environment.ts'
import { replicaState } from '../../learn/state.ts'
import type { Run } from '../../peer/run/run.ts'
import type { PolicyFile } from '../../ports/policy.ts'
import { policyOfState } from '../../saved/saved-policy.ts'
import { surveyedSimulation } from '../../session/simulation.ts'
import { DEFAULT_ENVIRONMENT } from '../../settings/new-run.ts'
import { shown } from '../../settings/values.ts'
import { replicaOf } from '../../sim/compare/cell.ts'
import { membersOf } from '../../sim/compare/members.ts'
import type { SimulatedNode } from '../../sim/node.ts'
import type { SimulateSettings } from '../../sim/options.ts'
import { runSimulation, type SimulationHooks, type SimulationResult, type SimulationSummary } from '../../sim/simulate.ts'
import { withVisibleControls } from '../../util/control-characters.ts'
import { usageError } from '../../util/errors.ts'
import { acceptedIn, applyFinding } from '../../util/findings/apply.ts'
import { requireOwn } from '../../wire/manifest.ts'
import type { EnvironmentLike } from '../environments.ts'
import { requireReadKwargs } from '../environments.ts'
import { printable } from '../printable.ts'
import { type UsablePolicy, usablePolicy } from '../train/policy.ts'
import { withEnvironment } from './environment.ts'
import { settingsOf, type TrainingChoices } from './options.ts'

export interface Simulated<Env = unknown> extends SimulationSummary, Omit<SimulationResult, 'summary'> {
  /**
   * The last policy of the first honest peer that is still running, or the best candidate of a search. The property is not enumerable, so
   * that results can be compared and cloned. Reading it throws `usage` if learning was off.
   */
  readonly policy: UsablePolicy<Env>
}

export async function simulateHere<Env>(
  choices: TrainingChoices<Env> & { readonly set?: unknown },
  hooks: SimulationHooks,
): Promise<Simulated<Env>> {
  if (typeof choices !== 'object' || choices === null || Array.isArray(choices))
    throw usageError(
      `A simulation takes an object of settings, such as { env: MyEnv, nodes: 8 }, not ${typeof choices === 'function' ? 'a function' : shown(choices)}.`,
    )
  const { env = DEFAULT_ENVIRONMENT, envKwargs, accept, ...others } = choices
  requireReadKwargs(env, envKwargs, accept)
  const { result, file } = await withEnvironment(env, envKwargs, choices.set, async ({ id, module, set }) => {
    const settings = settingsOf({ ...others, env: choices.env === undefined ? undefined : id }, set)
    return runAndKeepPolicy(await surveyedSimulation(settings, module), [hooks, { signal: choices.signal }], acceptedIn(accept))
  }).catch((error: unknown) => Promise.reject(printable(error)))
  let policy: UsablePolicy | undefined
  const get = (): UsablePolicy => {
    if (file === null) throw usageError("A simulation with learning: 'off' trains no policy; leave that option out.")
    policy ??= usablePolicy(file, { env: env as EnvironmentLike, envKwargs })
    return policy
  }
  const { summary, ...details } = result
  return Object.defineProperty({ ...summary, ...details }, 'policy', { get }) as Simulated<Env>
}

/** Runs the simulation. Its warnings, and those of `train`, are emitted with `process.emitWarning`. It refuses what `train` does. */
async function runAndKeepPolicy(settings: SimulateSettings, hooks: readonly SimulationHooks[], accepted: readonly string[]) {
  const warn = (code: string, message: string): void => process.emitWarning(withVisibleControls(message), { code })
  let run: Run
  let file = null as PolicyFile | null
  const own: SimulationHooks = {
    onSwarm([creator]) {
      run = creator!.run!
      const apply = (code: string, message: string) => applyFinding(code, message, { accepted }, warn)
      warnOfEnvironment(run, { ...settings.peer, deterministic: true }, apply, 'a simulation')
    },
    onEnd(nodes) {
      file = policyOf(
        run,
        nodes.filter(({ honest }) => honest),
        settings.peer.environmentOptions,
      )
    },
  }
  const result = await runSimulation(settings, ...hooks, settings.learning ? own : {})
  for (const { code, message } of result.warnings) warn(code, message)
  return { result, file }
}

function policyOf({ id, manifest }: Run, nodes: readonly SimulatedNode[], options: Readonly<Record<string, unknown>>): PolicyFile {
  const running = nodes.filter(({ peer }) => peer !== null)
  const node = running[0] ?? nodes[0]!
  const [best = replicaOf(node)] = 'search' in manifest ? membersOf(running) : []
  const { steps, returnMean } = node.core!.progress(false, null)
  const facts = { run: id, version: node.core!.version, steps, returnMean }
  return policyOfState(requireOwn(manifest), replicaState({ ...best, ...facts, target: null }), facts, { options })
}
