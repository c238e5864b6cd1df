/** The side of `evaluate` that runs in the library's worker thread. */

import { namedSource } from '../envs/identity/source.ts'
import { awaitingIfNeeded, loadPlayedModule } from '../envs/loading/own-module.ts'
import { loadRule } from '../envs/loading/own-rule.ts'
import type { BrokenRule } from '../learn/evaluate/broken.ts'
import { withText } from '../observe/evaluation-text.ts'
import type { EvaluationTable } from '../ports/evaluation-table.ts'
import type { PolicyFile } from '../ports/policy.ts'
import { type Entrant, evaluatePlayers, type Situation } from '../saved/evaluate-players.ts'
import { BY_CHECKPOINT, meantRun } from '../saved/meant-run.ts'
import { earlyAssignments, earlyOptions, typedOptions } from '../settings/assignments.ts'
import { savedPolicy } from './saved.ts'

export interface PlayersJob {
  /** Each is a policy, a policy's path, or a rule as `loadRule` takes it. The first is the baseline. */
  readonly players: readonly ({ readonly name: string } & ({ readonly policy: PolicyFile | string } | { readonly rule: string }))[]
  /** The value of `--env`, and for each situation the values of `--set`. */
  readonly env: string | undefined
  readonly situations: readonly { readonly shown: Situation['shown']; readonly set: readonly string[] }[]
  readonly episodes: number
  readonly seed: number
  readonly nEnvs: number | undefined
  readonly broken: BrokenRule
  readonly deterministic: boolean | undefined
}

export async function playersTable(
  { players, env, situations, deterministic, ...how }: PlayersJob,
  warn: (message: string) => void,
): Promise<EvaluationTable> {
  const id = env === undefined || namedSource(env) === null ? env : await loadPlayedModule(env, earlyOptions([situations[0]!.set], env))
  const played = situations.map(({ shown, set }) => ({ shown, choice: { id, options: typedOptions(earlyAssignments([set])) } }))
  const loaded = async (path: string) =>
    savedPolicy({ ...(await meantRun({ path, run: '' }, BY_CHECKPOINT, warn)), choice: played[0]!.choice, warn })
  const entrants: Entrant[] = []
  for (const { name, ...player } of players) {
    if ('rule' in player) entrants.push({ name, rule: await loadRule(player.rule) })
    else if (typeof player.policy !== 'string') entrants.push({ name, policy: player.policy, isStored: true })
    else {
      const policy = await loaded(player.policy)
      entrants.push({ name, policy, isStored: policy.isOfFolder ?? policy.checkpoint !== null })
    }
  }
  return awaitingIfNeeded(() =>
    evaluatePlayers(entrants, played, { ...how, warn, isGreedy: (facts) => deterministic ?? !facts.needsSampling }).then(withText),
  )
}
